package bench

import (
	"strings"
	"testing"
)

// A payment appears in the exports of both its banks, and payments differ from month to month.
func TestExportsAgree(t *testing.T) {
	o := &Options{Banks: 3, Accounts: 300, Transactions: 900, Seed: 1}
	rows := func(bank, month int) string {
		var file strings.Builder
		if err := o.writeExport(&file, bank, month); err != nil {
			t.Fatal(err)
		}
		_, rows, _ := strings.Cut(file.String(), "\n")
		return strings.ReplaceAll(rows, monthName(month), "")
	}
	own, shared := strings.CutSuffix(rows(0, 12), rows(1, 12)+rows(2, 12))
	if count := strings.Count(own, "\n"); !shared || count != o.Transactions {
		t.Errorf("has the payments of its peers: %t; and %d others", shared, count)
	}
	if !strings.Contains(own, "\n-31,") {
		t.Error("January ends early: days without payments raise an alarm")
	}
	if rows(0, 12) == rows(0, 13) {
		t.Error("two months are the same")
	}
}

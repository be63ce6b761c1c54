package inputs

import (
	"strings"
	"testing"

	"riskprop/party/ledger"
)

func TestMangledReports(t *testing.T) {
	expand := func(ids string) []string { return strings.Fields(strings.ReplaceAll(ids, "#", "48170000000010")) }
	var accounts []ledger.Account
	for _, id := range expand("001 002 003 004 005 5 #10 #11 #12 #13 #14 #21 A B C D") {
		accounts = append(accounts, ledger.Account{ID: id})
	}
	for ids, want := range map[string]int{
		"1 2 3 4 5":             4,
		"1 A B C D":             1,
		"#10 #10 #10 #10 #10":   4,
		"#20 #11 #12 #13 #14":   1,
		"#10 #10 #10 5 A":       2,
		"5 5 A B C":             0,
		"1 2 3 4":               0,
		"1 1 1 A B":             0,
		"#10 #10 #11 #12 #13":   0,
		"001 002 003 004 005":   0,
		"gone also gone 1 A B ": 0,
	} {
		var reports []ledger.Event
		for _, id := range expand(ids) {
			reports = append(reports, ledger.Event{ID: id})
		}
		if got := mangledReports(reports, accounts); got != want {
			t.Errorf("%s: %d, want %d", ids, got, want)
		}
	}
}

package config

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"riskprop/party/store"
)

const wholeTransactions = "id_source,bank_source,id_destination,bank_destination,amount,kind\n" +
	",,1,alice,600.25,total\n1,alice,,,500,withdrawal\n1,alice,2,bob,400.5,wire\n"

// preparedFolder returns a folder with the given transactions and the totals of wholeTransactions.
func preparedFolder(t *testing.T, transactions string) string {
	dir := t.TempDir()
	totals := fmt.Sprintf(`{"version":1,"written":{"bytes":%d,"money":1000.7500}}`, len(wholeTransactions))
	for name, text := range map[string]string{store.TransactionsFile: transactions, store.TotalsFile: totals} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestTruncatedFolder(t *testing.T) {
	// Every cut that loses money is detected, unless it leaves the ledger without a column.
	header := strings.Index(wholeTransactions, ",kind")
	for size := range strings.Index(wholeTransactions, ",wire") {
		if size > 0 && size < header {
			continue
		}
		dir := preparedFolder(t, wholeTransactions[:size])
		if err := CheckComplete(dir); err == nil || len(FolderWarnings(dir)) != 1 {
			t.Errorf("%q: %v, warnings %q", wholeTransactions[:size], err, FolderWarnings(dir))
		}
		if err := os.Remove(filepath.Join(dir, store.TotalsFile)); err != nil {
			t.Fatal(err)
		}
		if err := CheckComplete(dir); err != nil {
			t.Errorf("without totals: %v", err)
		}
	}
}

func TestCompleteFolder(t *testing.T) {
	for name, text := range map[string]string{
		"unchanged":        wholeTransactions,
		"CRLF and BOM":     "\ufeff" + strings.ReplaceAll(wholeTransactions, "\n", "\r\n"),
		"no final newline": strings.TrimSpace(wholeTransactions),
		"semicolons":       strings.NewReplacer(",", ";", ".", ",").Replace(wholeTransactions) + "\n",
		"other order":      "amount,id_destination,id_source\n400.5,2,1\n500,,1\n600.25,1,\n",
		"rounded":          strings.Replace(wholeTransactions, "400.5", "400.4999", 1),
		"another row":      wholeTransactions + "1,alice,2,bob,7,wire\n",
		"invalid row":      strings.Replace(wholeTransactions, "600.25", "x", 1), // the ledger names the line
	} {
		dir := preparedFolder(t, text)
		if err := CheckComplete(dir); err != nil || FolderWarnings(dir) != nil {
			t.Errorf("%s: %v, warnings %q", name, err, FolderWarnings(dir))
		}
	}
}

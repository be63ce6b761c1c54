package config

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"

	"riskprop/party/bank/store"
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

// Releases up to 0.10.0 recorded only the size of the transactions.
func TestFolderWithoutHashes(t *testing.T) {
	for size := range len(wholeTransactions) + 1 {
		dir := preparedFolder(t, wholeTransactions[:size])
		isWhole := size >= len(wholeTransactions)-1 // the last line feed may be missing
		if err := CheckComplete(dir); (err == nil) != isWhole || (FolderWarnings(dir) == nil) != isWhole {
			t.Errorf("%q: %v, warnings %q", wholeTransactions[:size], err, FolderWarnings(dir))
		}
		if err := errors.Join(store.Seal(dir), CheckComplete(dir)); err != nil {
			t.Errorf("once adopted: %v", err)
		}
	}
}

func TestLineEndsHideNoCut(t *testing.T) {
	rows := strings.Repeat("1\n", len(wholeTransactions)/2-1)
	if CheckComplete(preparedFolder(t, strings.ReplaceAll(rows, "\n", "\r\n"))) == nil {
		t.Error("a shortened file with CRLF is accepted")
	}
}

func TestDamagedTotals(t *testing.T) {
	dir := preparedFolder(t, wholeTransactions)
	totals := filepath.Join(dir, store.TotalsFile)
	if err := os.Truncate(totals, 20); err != nil || CheckComplete(dir) == nil {
		t.Errorf("a cut totals file is accepted: %v", err)
	}
	if err := errors.Join(os.Remove(totals), CheckComplete(dir)); err != nil {
		t.Errorf("without totals: %v", err)
	}
}

func TestSealedFolder(t *testing.T) {
	crlf := strings.ReplaceAll(wholeTransactions, "\n", "\r\n")
	utf16, _ := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(crlf) // the text is valid
	for text, isSame := range map[string]bool{
		wholeTransactions: true,
		"\ufeff" + crlf:   true,
		utf16:             true,
		strings.ReplaceAll(wholeTransactions, "\n", "\r"):       true,
		strings.TrimSpace(wholeTransactions):                    true,
		strings.TrimSpace(crlf):                                 true,
		strings.Replace(wholeTransactions, "400.5", "400.6", 1): false,
		wholeTransactions + "1,alice,2,bob,400.5,wire\n":        false,
		wholeTransactions[:len(wholeTransactions)-2]:            false,
		"": false,
	} {
		dir := preparedFolder(t, wholeTransactions)
		err := errors.Join(store.Seal(dir),
			os.WriteFile(filepath.Join(dir, store.TransactionsFile), []byte(text), 0o600))
		if err != nil {
			t.Fatal(err)
		}
		if err := CheckComplete(dir); (err == nil) != isSame {
			t.Errorf("%q: %v", text, err)
		}
	}
}

package config

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"riskprop/party/bank/store"
	"riskprop/party/ledger/ledgertest"
)

// A bank's files are read in several passes, so reading must fail if a file changes between them.
func TestFileChangesBetweenPasses(t *testing.T) {
	const payments = "id_source,bank_source,id_destination,bank_destination,amount\nb,bob,a,alice,5\n"
	write := func(path, text string) {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for name, change := range map[string]func(path string) error{
		"appended": func(path string) error { write(path, payments+"c,bob,a,alice,7\n"); return nil },
		"removed":  os.Remove,
		"replaced": func(path string) error { write(path+".new", payments); return os.Rename(path+".new", path) },
	} {
		dir := t.TempDir()
		write(filepath.Join(dir, store.AccountsFile), "id,risk_score\na,0.5\n")
		write(filepath.Join(dir, store.TransactionsFile), payments)
		files, err := ReadBank(dir)
		if err != nil {
			t.Fatal(err)
		}
		if l, err := files.Read(ledgertest.Rules(), "alice", []string{"alice", "bob"}); err != nil || l.Len() != 1 {
			t.Fatalf("%+v, %v", l, err)
		}
		if err := change(filepath.Join(dir, store.TransactionsFile)); err != nil {
			t.Fatal(err)
		}
		if l, err := files.Read(ledgertest.Rules(), "alice", []string{"alice", "bob"}); err == nil {
			t.Errorf("%s: read as %+v", name, l)
		}
	}
}

// Read errors must be sticky: protocol 4 falls back to a second parser after an error, and that
// parser must not succeed if the cause was an I/O failure.
func TestReadErrorsAreSticky(t *testing.T) {
	path := filepath.Join(t.TempDir(), store.AccountsFile)
	if err := os.WriteFile(path, []byte("id,risk_score\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	file, err := readBankFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for _, move := range [][2]string{{path, path + ".away"}, {path + ".away", path}} {
		if err := os.Rename(move[0], move[1]); err != nil {
			t.Fatal(err)
		}
		_, content := file.Open()
		if _, err := io.ReadAll(content); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("at %s: %v", move[1], err)
		}
	}
}

package config

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"riskprop/party/ledger"
)

// The files of a bank's folder.
const (
	AccountsFile     = "accounts.csv"
	TransactionsFile = "transactions.csv"
	MarginFile       = "margin.csv" // optional: payments booked just outside the period
	ScoresFile       = "scores.csv"
	LabelsFile       = "labels.csv" // not needed: the known launderers, and who is reported already
)

// maxBankFile is the largest size of a file that is read, in bytes: some 800 million payments.
const maxBankFile = 1 << 36

// ReadBank reads the files of a bank's folder.
func ReadBank(dir string) (f ledger.Files, err error) {
	if f.Accounts, err = readBankFile(filepath.Join(dir, AccountsFile)); err != nil {
		return f, err
	}
	if f.Transactions, err = readBankFile(filepath.Join(dir, TransactionsFile)); err != nil {
		return f, err
	}
	margin := filepath.Join(dir, MarginFile)
	if _, err := os.Lstat(margin); errors.Is(err, fs.ErrNotExist) {
		return f, nil
	}
	f.Margin, err = readBankFile(margin)
	return f, err
}

// readBankFile reads a file of a bank's folder.
func readBankFile(path string) (ledger.File, error) {
	info, err := os.Stat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return ledger.File{}, fmt.Errorf("%s is missing: the folder of a bank holds %s and %s", path, AccountsFile, TransactionsFile)
	case err != nil:
		return ledger.File{}, err
	case !info.Mode().IsRegular():
		return ledger.File{}, fmt.Errorf("%s is not a regular file", path)
	case info.Size() > maxBankFile:
		return ledger.File{}, fmt.Errorf("%s has %d bytes: at most %d are read", path, info.Size(), maxBankFile)
	}
	data, err := os.ReadFile(path)
	return ledger.File{Name: path, Data: data}, err
}

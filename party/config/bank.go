package config

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"

	"riskprop/party/internal/store"
	"riskprop/party/ledger"
)

// The files of a bank's folder.
const (
	AccountsFile     = "accounts.csv"
	TransactionsFile = "transactions.csv"
	MarginFile       = "margin.csv" // optional: payments booked just outside the period
	ScoresFile       = "scores.csv"
	LabelsFile       = "labels.csv"  // not needed: the known launderers, and who is reported already
	ReasonsFile      = "reasons.csv" // optional: why a model gave the initial scores
)

// ScoresAdvice is the remedy in messages about data without initial scores.
// It is exported for riskprop's own commands.
const ScoresAdvice = "list the kinds of cash deposits under cash.in in the mapping, map your own scores as " +
	"accounts.score, or give known bad accounts a risk_score of 1 in accounts.csv (docs/data.md#initial-scores)"

// maxBankFile is the largest size of a file that is read, in bytes: some 800 million payments.
const maxBankFile = 1 << 36

// ReadBank returns the files of a bank's folder. They are read when they are used, and that fails
// if they have changed by then.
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

// IgnoredFiles warns of each file in a bank's folder that seems to be meant as a missing margin.csv
// or labels.csv, such as Labels.csv or margin.csv.txt.
// It is exported for riskprop's own commands.
func IgnoredFiles(dir string) (warnings []string) {
	entries, _ := os.ReadDir(dir) // ReadBank needs no right to list the folder
	warnings = LabelsOf(dir).Ignored(dir)
	for _, entry := range entries {
		if entry.Name() == LabelFormatFile || slices.Contains(labelFiles(dir), filepath.Join(dir, entry.Name())) {
			continue
		}
		for stem, name := range map[string]string{"margin": MarginFile, "label": LabelsFile} {
			if strings.Contains(strings.ToLower(entry.Name()), stem) && !store.Exists(filepath.Join(dir, name)) {
				warnings = append(warnings,
					fmt.Sprintf("%q in %s is not read: if it should be, save it as %s", entry.Name(), dir, name))
			}
		}
	}
	return warnings
}

// readBankFile returns a file of a bank's folder.
func readBankFile(path string) (ledger.Input, error) {
	info, err := os.Stat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, fmt.Errorf("%s is missing: a bank's data folder must contain %s and %s",
			path, AccountsFile, TransactionsFile)
	case err != nil:
		return nil, err
	case !info.Mode().IsRegular():
		return nil, fmt.Errorf("%s is not a regular file", path)
	case info.Size() > maxBankFile:
		return nil, fmt.Errorf("%s is too large: %d bytes, limit %d", path, info.Size(), maxBankFile)
	}
	f := &unchanged{path: path, info: info}
	if _, err := f.ReadAt(nil, 0); err != nil {
		return nil, err
	}
	return f, nil
}

// unchanged reads a file as long as it stays as it was. It opens it for each read, so that nothing
// has to be closed.
type unchanged struct {
	path    string
	info    fs.FileInfo
	failure atomic.Pointer[error] // the first, which is final
}

// Open implements [ledger.Input].
func (u *unchanged) Open() (string, *io.SectionReader) {
	return u.path, io.NewSectionReader(u, 0, u.info.Size())
}

// ReadAt implements [io.ReaderAt].
func (u *unchanged) ReadAt(p []byte, offset int64) (int, error) {
	if failure := u.failure.Load(); failure != nil {
		return 0, *failure
	}
	n, err := u.read(p, offset)
	if err != nil && err != io.EOF {
		u.failure.CompareAndSwap(nil, &err)
	}
	return n, err
}

func (u *unchanged) read(p []byte, offset int64) (int, error) {
	file, err := os.Open(u.path)
	if err != nil {
		return 0, err
	}
	defer file.Close()
	n, readErr := file.ReadAt(p, offset)
	now, err := file.Stat()
	if err != nil {
		return 0, err
	}
	if !os.SameFile(now, u.info) || now.Size() != u.info.Size() || !now.ModTime().Equal(u.info.ModTime()) {
		return 0, errors.New("the file changed while it was being read: wait until it is complete and try again")
	}
	return n, readErr
}

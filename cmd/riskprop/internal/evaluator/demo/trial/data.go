package trial

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"riskprop/bus/disk"
	"riskprop/cmd/riskprop/internal/cli/folders"
	"riskprop/exampledata"
	"riskprop/party/bank/store"
	"riskprop/party/dates"
	"riskprop/party/human"
	"riskprop/party/ledger"
)

// bankData holds the validated data of all banks, and the data files to write to their folders.
type bankData struct {
	*folders.Input
	month string // month that the data cover; empty if unknown
	files []disk.File
}

// dataPath returns the path of one of a bank's data files in a trial.
func dataPath(bank, file string) string { return filepath.Join(bank, "data", bank, file) }

// readData reads the banks' folders in dir. If dir is "", it generates data for last month.
func readData(dir string, rules ledger.Rules) (*bankData, error) {
	if dir == "" {
		return generate(dates.LastMonth(time.Now()), rules)
	}
	_, banks, err := folders.Find(dir)
	if err != nil {
		return nil, err
	}
	data := &bankData{Input: &folders.Input{Name: "a copy of the data in " + dir}}
	names := slices.Sorted(maps.Keys(banks))
	for _, bank := range names {
		l, err := banks[bank].Read(rules, bank, names)
		if err == nil {
			err = l.CheckPeriods()
		}
		if err != nil {
			return nil, err
		}
		data.Ledgers = append(data.Ledgers, l)
		for _, name := range append([]string{store.AccountsFile, store.TransactionsFile, store.MarginFile,
			store.LabelFormatFile, store.ReasonsFile, store.WeakModelFile}, store.LabelFiles...) {
			source := filepath.Join(dir, bank, name)
			if _, err := os.Stat(source); !errors.Is(err, fs.ErrNotExist) {
				data.files = append(data.files, disk.File{Path: dataPath(bank, name), Text: copyOf(source)})
			}
		}
	}
	return data, nil
}

func copyOf(path string) func(io.Writer) error {
	return func(w io.Writer) error {
		if err := disk.CheckRegular(path); err != nil {
			return err
		}
		file, err := os.Open(path)
		if err != nil {
			return err
		}
		defer file.Close() // read-only, so a close error loses no data
		_, err = io.Copy(w, file)
		return err
	}
}

func generate(month string, rules ledger.Rules) (*bankData, error) {
	banks := exampledata.TrialMonth(month).Folders
	in, err := folders.New("", "", banks, rules)
	if err != nil {
		return nil, err
	}
	in.Name = fmt.Sprintf("%s and their generated payments for %s", human.Count(in.Accounts(), "account"), month)
	data := &bankData{Input: in, month: month}
	for _, f := range banks {
		data.files = append(data.files,
			disk.File{Path: dataPath(f.Bank, store.AccountsFile), Data: f.Accounts},
			disk.File{Path: dataPath(f.Bank, store.TransactionsFile), Data: f.Transactions})
	}
	return data, nil
}

// Package folders reads and writes the banks' folders of accounts and transactions.
package folders

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"riskprop/bus/disk"
	"riskprop/cmd/riskprop/internal/ui"
	"riskprop/exampledata"
	"riskprop/party/analysis"
	"riskprop/party/config"
	"riskprop/party/ledger"
	"riskprop/party/plain"
	"riskprop/schema"
)

// Input is the data of all banks in a run.
type Input struct {
	Name    string           // what people call the data
	Ledgers []*ledger.Ledger // sorted by bank
}

// Read reads the banks' folders in dir, or the built-in example if dir is empty.
func Read(dir string, rules ledger.Rules) (*Input, error) {
	if dir == "" {
		return New("the built-in example", "exampledata", exampledata.Folders(), rules)
	}
	folders, err := readFolders(dir)
	if err != nil {
		return nil, err
	}
	return parse(dir, folders, rules)
}

// New returns the input for some folders. Errors name files in root.
func New(name, root string, folders []exampledata.Folder, rules ledger.Rules) (*Input, error) {
	byBank := make(map[string]ledger.Files)
	for _, f := range folders {
		byBank[f.Bank] = ledger.Files{
			Accounts:     ledger.File{Name: filepath.Join(root, f.Bank, config.AccountsFile), Data: f.Accounts},
			Transactions: ledger.File{Name: filepath.Join(root, f.Bank, config.TransactionsFile), Data: f.Transactions},
		}
	}
	return parse(name, byBank, rules)
}

// parse reads the files of every bank.
func parse(name string, folders map[string]ledger.Files, rules ledger.Rules) (*Input, error) {
	banks := slices.Sorted(maps.Keys(folders))
	if len(banks) < schema.MinMembers || len(banks) > schema.MaxMembers {
		return nil, fmt.Errorf("%s holds %d banks (%s), but a consortium has %d to %d: with fewer, every bank could subtract its own scores; give every bank a folder with %s and %s",
			name, len(banks), cmp.Or(strings.Join(banks, ", "), "no folder"), schema.MinMembers, schema.MaxMembers, config.AccountsFile, config.TransactionsFile)
	}
	in := &Input{Name: name}
	for _, bank := range banks {
		l, err := folders[bank].Read(rules, bank, banks)
		if err != nil {
			return nil, err
		}
		in.Ledgers = append(in.Ledgers, l)
	}
	return in, nil
}

// readFolders reads the folder of every bank in dir. It ignores hidden folders and files.
func readFolders(dir string) (map[string]ledger.Files, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, fmt.Errorf("read the data folder: %w", err)
	}
	folders := make(map[string]ledger.Files)
	for _, entry := range entries {
		bank := entry.Name()
		path := filepath.Join(dir, bank)
		info, err := os.Stat(path) // follows a symbolic link
		if strings.HasPrefix(bank, ".") || errors.Is(err, fs.ErrNotExist) || err == nil && !info.IsDir() {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("read the data folder: %w", err)
		}
		if _, err := Name(path); err != nil {
			return nil, err
		}
		if folders[bank], err = config.ReadBank(path); err != nil {
			return nil, err
		}
	}
	return folders, nil
}

// Name returns the name of the bank that a folder belongs to.
func Name(dir string) (string, error) {
	path, err := filepath.Abs(dir) // "." has a name, too
	if err != nil {
		return "", err
	}
	if err := schema.ValidateName(filepath.Base(path)); err != nil {
		return "", fmt.Errorf("%s: a folder is named after its bank: %w", dir, err)
	}
	return filepath.Base(path), nil
}

// Named returns a bank and all others that its transactions name and that could take part, sorted.
func Named(bank string, files ledger.Files) ([]string, error) {
	banks, err := ledger.Banks(bank, files.Transactions)
	return slices.DeleteFunc(banks, func(name string) bool { return name == config.OutsideBank }), err
}

// Banks returns the names of the banks, sorted.
func (in *Input) Banks() []string {
	banks := make([]string, len(in.Ledgers))
	for i, l := range in.Ledgers {
		banks[i] = l.Bank
	}
	return banks
}

// Periods returns the number of periods: that of the bank with the most.
func (in *Input) Periods() int {
	most := 0
	for _, l := range in.Ledgers {
		most = max(most, l.Periods())
	}
	return most
}

// Accounts returns the number of accounts of all banks.
func (in *Input) Accounts() int {
	n := 0
	for _, l := range in.Ledgers {
		n += len(l.Accounts)
	}
	return n
}

// Edges returns the number of edges between the accounts of all banks. An edge that two banks list
// counts once.
func (in *Input) Edges() int {
	type place struct {
		period              int
		source, destination ledger.Endpoint
	}
	distinct := make(map[place]struct{})
	for _, l := range in.Ledgers {
		for _, e := range l.Edges {
			distinct[place{e.Period, e.Source, e.Destination}] = struct{}{}
		}
	}
	return len(distinct)
}

// Warn shows the warnings of every bank.
func (in *Input) Warn(u *ui.UI) {
	for _, l := range in.Ledgers {
		for _, w := range l.Warnings {
			u.Warn("%s: %s", l.Bank, w)
		}
	}
}

// Matches summarizes the matchings of ledgers, by bank.
func Matches(ledgers []*ledger.Ledger, matched []ledger.Matching) map[string][]analysis.Match {
	byBank := make(map[string][]analysis.Match)
	for i, l := range ledgers {
		byBank[l.Bank] = analysis.Matches(l.Rules, matched[i])
	}
	return byBank
}

// LargestError returns the largest difference between the final scores of a run and those of the
// plain computation. Results are sorted by bank, and their scores by account.
func (in *Input) LargestError(delta []float64, results []plain.Result) float64 {
	largest := 0.0
	for i, want := range plain.Propagate(in.Ledgers, delta, in.Periods()) {
		for k, s := range want.Scores {
			largest = max(largest, math.Abs(s.Final-results[i].Scores[k].Final))
		}
	}
	return largest
}

// Unused returns an error if a folder is not empty.
func Unused(dir string) error {
	entries, err := os.ReadDir(dir)
	switch {
	case len(entries) > 0:
		return fmt.Errorf("%s is not empty, and nothing in it is overwritten: choose a new folder, or empty it", dir)
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("cannot write into %s: %w", dir, err)
	}
	return nil
}

// Write writes the banks' folders into dir.
func Write(dir string, folders []exampledata.Folder) error {
	var list []disk.File
	for _, f := range folders {
		list = append(list, disk.File{Path: filepath.Join(f.Bank, config.AccountsFile), Data: f.Accounts},
			disk.File{Path: filepath.Join(f.Bank, config.TransactionsFile), Data: f.Transactions})
		if f.Labels != nil {
			list = append(list, disk.File{Path: filepath.Join(f.Bank, config.LabelsFile), Data: f.Labels})
		}
	}
	return disk.Output{Dir: dir}.Write(list...)
}

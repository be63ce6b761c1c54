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
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/exampledata"
	"riskprop/party/analysis"
	"riskprop/party/bank/store"
	"riskprop/party/config"
	"riskprop/party/human"
	"riskprop/party/ledger"
	"riskprop/party/propagate/plain"
	"riskprop/party/riskprop"
	"riskprop/schema"
)

// Input is the data of all banks in a run.
type Input struct {
	Name    string           // display name of the data set
	Ledgers []*ledger.Ledger // one ledger per bank, sorted by bank name
}

// Banks maps each bank's name to its data source, which has not been read yet.
type Banks map[string]riskprop.Data

// Find returns a display name for dir and the bank folders in it, ignoring files and hidden
// folders. If dir is "", it returns the built-in example.
func Find(dir string) (string, Banks, error) {
	if dir == "" {
		return "the built-in example", inMemoryBanks("exampledata", exampledata.Folders()), nil
	}
	if info, err := os.Stat(dir); err == nil && !info.IsDir() && info.Name() != store.AccountsFile {
		return "", nil, fmt.Errorf("%s is a file, not a folder: to convert a table of payments, "+
			"start with riskprop prepare --suggest %s", dir, human.ShellWord(dir))
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return "", nil, fmt.Errorf("read the data folder: %w", err)
	}
	banks := make(Banks)
	for _, entry := range entries {
		path := filepath.Join(dir, entry.Name())
		info, err := os.Stat(path) // follows a symbolic link
		if strings.HasPrefix(entry.Name(), ".") || errors.Is(err, fs.ErrNotExist) || (err == nil && !info.IsDir()) {
			continue
		}
		if err != nil {
			return "", nil, fmt.Errorf("read the data folder: %w", err)
		}
		if _, err := Name(path); err != nil {
			return "", nil, err
		}
		banks[entry.Name()] = riskprop.Dir(path)
	}
	own := singleBank(dir, banks)
	if own == dir {
		return "", nil, fmt.Errorf("%s is one bank's folder: for a joint run, pass the folder that contains all "+
			"the banks; to rank this bank by itself, run riskprop alone --data %s", dir, human.ShellWord(own))
	}
	if own != "" {
		return "", nil, fmt.Errorf("%s contains 1 bank, but a joint run needs at least %d: to split a pooled file "+
			"among banks, run riskprop prepare without --bank, and omit the bank columns if they name only one bank "+
			"(docs/data.md#from-one-file-to-a-report); to rank this bank by itself, run riskprop alone --data %s",
			dir, schema.MinMembers, human.ShellWord(own))
	}
	if len(banks) == 0 {
		return "", nil, fmt.Errorf("%s contains no bank folders: each bank needs a folder with %s and %s, "+
			"which riskprop prepare creates from your tables", dir, store.AccountsFile, store.TransactionsFile)
	}
	if n := len(banks); n < schema.MinMembers || n > schema.MaxMembers {
		advice := ""
		if n < schema.MinMembers {
			advice = ", since two banks could infer each other's scores: add a bank's folder, split a pooled file " +
				"with riskprop prepare (docs/data.md#from-one-file-to-a-report), or rank one bank with riskprop alone"
		}
		return "", nil, fmt.Errorf("%s contains %d banks (%s), but a joint run needs %d to %d%s",
			dir, n, strings.Join(slices.Sorted(maps.Keys(banks)), ", "), schema.MinMembers, schema.MaxMembers, advice)
	}
	return dir, banks, nil
}

// singleBank returns dir if dir is itself a bank's folder. If dir contains exactly one bank folder,
// it returns that folder. Otherwise it returns "".
func singleBank(dir string, banks Banks) string {
	if _, err := os.Stat(filepath.Join(dir, store.AccountsFile)); err == nil && len(banks) < schema.MinMembers {
		return dir
	}
	if names := slices.Collect(maps.Keys(banks)); len(names) == 1 {
		return filepath.Join(dir, names[0])
	}
	return ""
}

// New parses in-memory bank folders into an Input. Errors report file paths as if the folders were
// in root.
func New(name, root string, folders []exampledata.Folder, rules ledger.Rules) (*Input, error) {
	data := inMemoryBanks(root, folders)
	in, banks := &Input{Name: name}, slices.Sorted(maps.Keys(data))
	for _, bank := range banks {
		l, err := data[bank].Read(rules, bank, banks)
		if err != nil {
			return nil, err
		}
		in.Ledgers = append(in.Ledgers, l)
	}
	return in, nil
}

func inMemoryBanks(root string, folders []exampledata.Folder) Banks {
	banks := make(Banks)
	for _, f := range folders {
		banks[f.Bank] = ledger.Files{
			Accounts:     ledger.File{Name: filepath.Join(root, f.Bank, store.AccountsFile), Data: f.Accounts},
			Transactions: ledger.File{Name: filepath.Join(root, f.Bank, store.TransactionsFile), Data: f.Transactions},
		}
	}
	return banks
}

// Name returns the base name of dir, which must be a valid bank name.
func Name(dir string) (string, error) {
	path, err := filepath.Abs(dir) // resolves "." to the folder's real name
	if err != nil {
		return "", err
	}
	if err := schema.ValidateName(filepath.Base(path)); err != nil {
		return "", fmt.Errorf("%s: the folder must be named after its bank: %w", dir, err)
	}
	return filepath.Base(path), nil
}

// Named returns a sorted list of the given bank and the banks that its transactions mention. It
// omits the placeholder [config.OutsideBank].
func Named(bank string, files ledger.Files) ([]string, error) {
	banks, err := files.Banks(bank)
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

// Periods returns the largest number of periods in any bank's ledger.
func (in *Input) Periods() int {
	most := 0
	for _, l := range in.Ledgers {
		most = max(most, l.Periods())
	}
	return most
}

// Accounts returns the total number of accounts across all banks.
func (in *Input) Accounts() int {
	n := 0
	for _, l := range in.Ledgers {
		n += len(l.Accounts)
	}
	return n
}

// Edges returns the total number of edges across all banks. An edge that appears in two ledgers is
// counted once.
func (in *Input) Edges() (count int) {
	banks := in.Banks()
	for i, l := range in.Ledgers {
		count += l.Len()
		// next[j] is the next edge to compare in ledger j. One pass suffices because all ledgers
		// sort their edges the same way.
		next := make([]int, i)
		for _, e := range l.All() {
			peer := slices.Index(banks[:i], l.Peer(e))
			for ; peer >= 0 && next[peer] < in.Ledgers[peer].Len(); next[peer]++ {
				o := in.Ledgers[peer].Entry(next[peer])
				order := cmp.Or(o.Period-e.Period, o.Destination.Compare(e.Destination), o.Source.Compare(e.Source))
				if order > 0 {
					break
				}
				if order == 0 {
					count--
				}
			}
		}
	}
	return count
}

// Warn prints the warnings about each bank's ledger.
func (in *Input) Warn(u *ui.UI) {
	for _, l := range in.Ledgers {
		for _, w := range append(l.SessionWarnings("").Texts(), l.Warnings...) {
			u.Warn("%s: %s", l.Bank, w)
		}
	}
}

// Matches returns, by bank name, a summary of how well each ledger agrees with the others.
// matched[i] holds the matching results for ledgers[i].
func Matches(ledgers []*ledger.Ledger, matched []ledger.Matching) map[string][]analysis.Match {
	byBank := make(map[string][]analysis.Match)
	for i, l := range ledgers {
		byBank[l.Bank] = analysis.Matches(l.Rules, matched[i])
	}
	return byBank
}

// LargestError compares results with a plaintext computation over all periods, and returns the
// largest absolute difference in a final score or neighbourhood risk (G). results must be sorted by
// bank, and each bank's scores by account.
//
// With alert_share, nearly equal scores are ordered at random, so the two computations may release
// the scores of different accounts. Those scores are compared by rank instead of by account. A
// reported account can win a tie for the lowest score too, and then has no joint score.
func (in *Input) LargestError(o plain.Options, results []plain.Result) float64 {
	o.Periods = in.Periods()
	largest := 0.0
	for i, want := range plain.Join(in.Ledgers).Run(o) {
		reported := 0
		for k, s := range want.Scores {
			if s.Initial == 1 {
				reported++
			}
			if got := results[i].Scores[k]; got.Local == s.Local {
				largest = max(largest, math.Abs(s.Final-got.Final), math.Abs(s.G-got.G))
			}
		}
		got, wanted := jointScores(results[i].Scores), jointScores(want.Scores)
		lowest := cmp.Or(wanted...) // the first that is not 0
		for k, score := range wanted {
			if score > 0 && got[k] == 0 && reported > 0 {
				got[k] = lowest
				reported--
			}
			largest = max(largest, math.Abs(score-got[k]))
		}
	}
	return largest
}

// jointScores returns the final scores in ascending order, using 0 where the joint score was not
// released.
func jointScores(scores []ledger.Score) []float64 {
	list := make([]float64, len(scores))
	for i, s := range scores {
		if !s.Local {
			list[i] = s.Final
		}
	}
	slices.Sort(list)
	return list
}

// Unused returns an error unless dir is empty or does not exist.
func Unused(dir string) error {
	entries, err := os.ReadDir(dir)
	switch {
	case len(entries) > 0:
		return fmt.Errorf("%s is not empty: choose a new or empty folder", dir)
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("cannot write into %s: %w", dir, err)
	}
	return nil
}

// Write writes the banks' folders into dir.
func Write(dir string, folders []exampledata.Folder) error {
	return disk.Output{Dir: dir}.Write(files("", folders)...)
}

// LaunderersFile is the file, next to the monthly folders, that lists each month's laundering
// accounts.
const LaunderersFile = "launderers.csv"

// WriteMonths writes one folder per month and the [LaunderersFile] into dir.
func WriteMonths(dir string, months []exampledata.Month) error {
	var list []disk.File
	launderers := []byte("month,bank,id\n")
	for _, m := range months {
		list = append(list, files(m.Name, m.Folders)...)
		for _, f := range m.Folders {
			for _, id := range m.Launderers[f.Bank] {
				launderers = fmt.Appendf(launderers, "%s,%s,%s\n", m.Name, f.Bank, id)
			}
		}
	}
	return disk.Output{Dir: dir}.Write(append(list, disk.File{Path: LaunderersFile, Data: launderers})...)
}

func files(parent string, folders []exampledata.Folder) (list []disk.File) {
	for _, f := range folders {
		list = append(list, disk.File{Path: filepath.Join(parent, f.Bank, store.AccountsFile), Data: f.Accounts},
			disk.File{Path: filepath.Join(parent, f.Bank, store.TransactionsFile), Data: f.Transactions})
		if f.Labels != nil {
			list = append(list, disk.File{Path: filepath.Join(parent, f.Bank, store.LabelsFile), Data: f.Labels})
		}
	}
	return list
}

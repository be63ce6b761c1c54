package evaluate

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"riskprop/cmd/riskprop/internal/cli/folders"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/exampledata"
	"riskprop/party/bank/store"
	"riskprop/party/config"
	"riskprop/party/human"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

// data is a payment network with labelled launderers. All slices are in order of bank name.
type data struct {
	folders.Input // ledgers read with the default rules
	banks         []string
	files         []ledger.Files
	labels        []labels
	words         []map[string]string // original label text, by account ID
	marked        bool                // if set, [data.read] gives reported accounts a score of 1
}

// read parses every bank's ledger using the rules r.
func (d *data) read(r ledger.Rules) ([]*ledger.Ledger, error) {
	var ledgers []*ledger.Ledger
	for i, bank := range d.banks {
		l, err := d.files[i].Read(r, bank, d.banks)
		if err != nil {
			return nil, err
		}
		ledgers = append(ledgers, l)
	}
	if d.marked {
		d.mark(ledgers)
	}
	return ledgers, nil
}

// mark gives the reported accounts a score of 1.
func (d *data) mark(ledgers []*ledger.Ledger) {
	for bank, l := range ledgers {
		for i, a := range l.Accounts {
			if d.labels[bank][a.ID] == ledger.Reported {
				l.Accounts[i].Score = 1
			}
		}
	}
}

// hasScores reports whether any account has a positive initial score.
func (d *data) hasScores() bool {
	return slices.ContainsFunc(d.Ledgers, func(l *ledger.Ledger) bool {
		return slices.ContainsFunc(l.Accounts, func(a ledger.Account) bool { return a.Score > 0 })
	})
}

// export converts a generated network into ledgers and labels.
func export(n *exampledata.Network, layout exampledata.Layout) (*data, error) {
	list, err := n.Export(layout)
	if err != nil {
		return nil, err
	}
	slices.SortFunc(list, func(a, b exampledata.Folder) int { return strings.Compare(a.Bank, b.Bank) })
	d := new(data)
	for _, f := range list {
		own, err := ledger.ParseLabels(ledger.File{Data: f.Labels})
		if err != nil {
			return nil, err
		}
		d.banks, d.labels = append(d.banks, f.Bank), append(d.labels, own)
		d.files = append(d.files, filesOf(f))
	}
	d.Ledgers, err = d.read(rules(ownFunds))
	return d, err
}

func filesOf(f exampledata.Folder) ledger.Files {
	return ledger.Files{Accounts: ledger.File{Data: f.Accounts}, Transactions: ledger.File{Data: f.Transactions}}
}

// readFiles returns the files of the banks' folders in dir, by bank.
func readFiles(dir string) (map[string]ledger.Files, error) {
	_, found, err := folders.Find(dir)
	if err != nil {
		return nil, err
	}
	files := make(map[string]ledger.Files)
	for _, bank := range slices.Sorted(maps.Keys(found)) {
		folder := filepath.Join(dir, bank)
		files[bank], err = config.ReadBank(folder)
		if err := cmp.Or(err, config.CheckComplete(folder)); err != nil {
			return nil, err
		}
	}
	return files, nil
}

// readBanks reads the banks' folders in dir, with their labels.
func readBanks(u *ui.UI, dir string) (*data, error) {
	files, err := readFiles(dir)
	if err != nil {
		return nil, err
	}
	d := &data{banks: slices.Sorted(maps.Keys(files))}
	for _, bank := range d.banks {
		d.files = append(d.files, files[bank])
	}
	if d.Ledgers, err = d.read(rules(ownFunds)); err != nil {
		return nil, err
	}
	d.Warn(u)
	for _, l := range d.Ledgers {
		u.WarnEach(config.FolderWarnings(filepath.Join(dir, l.Bank)))
		own, err := readLabels(u, l, config.LabelsOf(filepath.Join(dir, l.Bank)))
		if err != nil {
			return nil, err
		}
		d.labels = append(d.labels, own.ByID)
		d.words = append(d.words, own.Words)
	}
	return d, nil
}

func (d *data) hasTargets() bool {
	return slices.ContainsFunc(d.labels, func(own labels) bool { return own.unreported() > 0 })
}

// useFilingsAsTargets gives the evaluation something to detect in data that have no unreported
// launderers. It treats an account as an unreported launderer if its label indicates laundering but
// is not literally "reported". Examples are "mule" and "SAR" (suspicious activity report).
func (d *data) useFilingsAsTargets(u *ui.UI) {
	filings := make(map[string]int)
	for bank, own := range d.labels {
		for id, word := range d.words[bank] {
			launders := own[id] != "" || tabular.ClassifyLabel(word) == tabular.Positive
			if launders && tabular.Fold(word) != ledger.Reported {
				own[id] = word
				filings[word]++
			}
		}
	}
	if len(filings) > 0 {
		u.Warn("no other launderers are labelled, so these labels are the detection targets: %s; "+
			"results are optimistic if the initial scores already reflect them", ledger.QuoteCounts(filings))
	}
}

// drawShare shuffles ids in place and returns the given fraction of them.
func drawShare(random *rand.Rand, ids []string, share float64) []string {
	random.Shuffle(len(ids), func(i, j int) { ids[i], ids[j] = ids[j], ids[i] })
	return ids[:int(math.Round(share*float64(len(ids))))]
}

// drawReports marks a random fraction o.Reported of each bank's launderers as reported, and gives
// them a score of 1. It does nothing unless --reported was set explicitly. If d already has
// reports, the initial scores may depend on them, so drawReports only prints a warning. dir is d's
// folder, for use in messages.
func (o Options) drawReports(u *ui.UI, d *data, dir string) {
	if !o.reportedGiven {
		return
	}
	if slices.ContainsFunc(d.labels, func(own labels) bool { return own.unreported() < len(own) }) {
		u.Warn("--reported has no effect on %s, whose labels already say which accounts are reported", dir)
		return
	}
	random := rand.New(rand.NewPCG(o.Seed, 4))
	drawn, launderers := 0, 0
	for _, own := range d.labels {
		launderers += len(own)
		for _, id := range drawShare(random, slices.Sorted(maps.Keys(own)), o.Reported) {
			own[id] = ledger.Reported
			drawn++
		}
	}
	d.marked = true
	d.mark(d.Ledgers)
	u.Note("randomly marked %d of the %d launderers in %s as reported, with a score of 1 (seed %d)",
		drawn, launderers, dir, o.Seed)
}

// readData reads the month in --data, and ensures that it has launderers to detect and scores to
// propagate.
func (o Options) readData(u *ui.UI) (*data, error) {
	dir := string(o.Data)
	d, err := readBanks(u, dir)
	if err != nil {
		return nil, err
	}
	if !d.hasTargets() {
		d.useFilingsAsTargets(u)
	}
	o.drawReports(u, d, dir)
	if !d.hasTargets() {
		return nil, fmt.Errorf("no %s in %s lists an unreported launderer: there is nothing to measure",
			store.LabelsFile, dir)
	}
	if !d.hasScores() {
		d.marked = true
		d.mark(d.Ledgers)
		if !d.hasScores() {
			return nil, fmt.Errorf(
				"all initial scores in %s are 0, so there is nothing to propagate: "+
					"add scores to %s, or use --reported 0.33 to give some launderers a score of 1",
				dir, store.AccountsFile)
		}
		u.Note("all initial scores are 0, so reported accounts start with a score of 1")
	}
	return d, nil
}

func readLabels(u *ui.UI, l *ledger.Ledger, source config.LabelSource) (own ledger.Labels, err error) {
	if _, err := os.Stat(source.Path); err != nil {
		return own, fmt.Errorf("cannot read the labels of %s: %w", l.Bank, err)
	}
	journal, err := source.Load()
	if err != nil || journal == nil {
		return own, err
	}
	own = journal.Labels(l)
	for _, id := range slices.Sorted(maps.Keys(own.ByID)) {
		switch _, known := l.Index(id); {
		case known:
		case journal.Format.OutcomesOnly: // a file of outcomes may list accounts from other months
			delete(own.ByID, id)
		default:
			return own, fmt.Errorf("%s: account %s is not in %s: fix the id, or remove the line",
				source.Path, human.Printable(id), store.AccountsFile)
		}
	}
	maps.DeleteFunc(own.Words, func(id, _ string) bool {
		_, known := l.Index(id)
		return !known || own.Outcomes[id] == ledger.Cleared
	})
	u.Labels(own)
	return own, nil
}

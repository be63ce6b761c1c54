package evaluate

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"riskprop/cmd/riskprop/internal/folders"
	"riskprop/cmd/riskprop/internal/ui"
	"riskprop/party/config"
	"riskprop/party/human"
	"riskprop/party/ledger"
)

// readData reads the banks' folders in dir, with their labels.
func readData(u *ui.UI, dir string) (*experiment, error) {
	e := &experiment{periods: 1}
	in, err := e.load(func(r ledger.Rules) (*folders.Input, error) { return folders.Read(dir, r) })
	if err != nil {
		return nil, err
	}
	in.Warn(u)
	e.all = in.Periods()
	launderers, risky := 0, false
	for _, l := range in.Ledgers {
		risky = risky || slices.ContainsFunc(l.Accounts, func(a ledger.Account) bool { return a.Score > 0 })
		path := filepath.Join(dir, l.Bank, config.LabelsFile)
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, fmt.Errorf("the launderers of %s are not known: %w", l.Bank, err)
		}
		own, err := l.ReadLabels(ledger.File{Name: path, Data: text})
		if err != nil {
			return nil, err
		}
		for _, id := range slices.Sorted(maps.Keys(own.ByID)) {
			if _, known := l.Index(id); !known {
				return nil, fmt.Errorf("%s: no account %s is in %s: fix the id, or remove the line", path, human.Printable(id), config.AccountsFile)
			}
		}
		u.Labels(own)
		e.labels = append(e.labels, own.ByID)
		launderers += labels(own.ByID).sought()
	}
	if launderers == 0 {
		return nil, fmt.Errorf("no %s in %s has a launderer who is not reported already: there is nothing to measure", config.LabelsFile, dir)
	}
	if !risky {
		return nil, fmt.Errorf("all initial scores in %s are 0, so there is nothing to propagate: put scores into %s", dir, config.AccountsFile)
	}
	return e, nil
}

// report measures the data of a user. Cases of one period stand for all periods of the data.
func (e *experiment) report(name string) (*report, error) {
	result, err := e.run(slices.DeleteFunc(cases(base()), func(c Case) bool { return c.Periods > 1 }))
	if err != nil {
		return nil, err
	}
	r := &report{Data: name, Banks: len(e.ledgers), periods: e.all, samples: make(map[Case][]Quality)}
	for _, l := range e.ledgers {
		r.Accounts += len(l.Accounts)
	}
	for _, own := range e.labels {
		r.layers = r.layers || own.layers(maps.Keys(own)) > 0
	}
	for c, q := range result {
		r.samples[c] = []Quality{q}
	}
	r.Matching = folders.Matches(e.ledgers, ledger.Match(e.ledgers))
	r.list()
	return r, nil
}

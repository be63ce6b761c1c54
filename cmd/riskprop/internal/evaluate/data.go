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
	"riskprop/party/plain"
)

// readData reads the banks' folders in dir, with their labels.
func readData(u *ui.UI, dir string) (*experiment, error) {
	in, err := folders.Read(dir, rules(ownFunds))
	if err != nil {
		return nil, err
	}
	wageless, err := folders.Read(dir, rules(noWages))
	if err != nil {
		return nil, err
	}
	in.Warn(u)
	e := &experiment{periods: 1, all: in.Periods(), ledgers: in.Ledgers, wageless: wageless.Ledgers, joined: make(map[joinedKey][]*plain.Network)}
	launderers, risky := 0, false
	for _, l := range in.Ledgers {
		risky = risky || slices.ContainsFunc(l.Accounts, func(a ledger.Account) bool { return a.Score > 0 })
		path := filepath.Join(dir, l.Bank, config.LabelsFile)
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, fmt.Errorf("the launderers of %s are not known: %w", l.Bank, err)
		}
		own, err := parseLabels(u, path, text, l)
		if err != nil {
			return nil, err
		}
		e.labels = append(e.labels, own)
		launderers += own.sought()
	}
	if launderers == 0 {
		return nil, fmt.Errorf("no %s in %s has a launderer who is not reported already: there is nothing to measure", config.LabelsFile, dir)
	}
	if !risky {
		return nil, fmt.Errorf("all initial scores in %s are 0, so there is nothing to propagate: put scores into %s", dir, config.AccountsFile)
	}
	return e, nil
}

// parseLabels parses the file that lists the launderers among the accounts of a bank.
func parseLabels(u *ui.UI, name string, text []byte, l *ledger.Ledger) (labels, error) {
	own, err := l.ReadLabels(ledger.File{Name: name, Data: text})
	if err != nil {
		return nil, err
	}
	known := make(map[string]bool, len(l.Accounts))
	for _, a := range l.Accounts {
		known[a.ID] = true
	}
	for _, id := range slices.Sorted(maps.Keys(own.ByID)) {
		if !known[id] {
			return nil, fmt.Errorf("%s: no account %s is in %s: correct the id, or remove the line", name, human.Printable(id), config.AccountsFile)
		}
	}
	u.Note("%s", own.Summary)
	for _, w := range own.Warnings {
		u.Warn("%s", w)
	}
	return own.ByID, nil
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
		for id := range own {
			r.layers = r.layers || own.layer(id)
		}
	}
	for c, q := range result {
		r.samples[c] = []Quality{q}
	}
	r.Matching = folders.Matches(e.ledgers, ledger.Match(e.ledgers))
	r.list()
	return r, nil
}

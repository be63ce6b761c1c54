package analysis

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"riskprop/party/config"
	"riskprop/party/human"
	"riskprop/party/ledger"
)

// ReadLabels reads the labels of a bank's folder, from [config.LabelsPath]: the known launderers,
// by which a ranking is judged. If the folder has none, ByID is nil. The warnings may name accounts.
func ReadLabels(dir string, l *ledger.Ledger) (ledger.Labels, error) {
	path := config.LabelsPath(dir)
	optional := path == filepath.Join(dir, config.LabelsFile)
	if _, err := os.Lstat(path); optional && errors.Is(err, fs.ErrNotExist) { // a dangling link is an error
		return ledger.Labels{}, nil
	}
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) && !optional {
		err = fmt.Errorf("%w: restore the labels or, if %s is a copy, remove its monthly.json, which names them",
			err, dir)
	}
	if err != nil {
		return ledger.Labels{}, err
	}
	labels, err := l.ReadLabels(ledger.File{Name: path, Data: text})
	ids := slices.AppendSeq(slices.Collect(maps.Keys(labels.ByID)), maps.Keys(labels.Outcomes))
	slices.Sort(ids)
	unknown := slices.DeleteFunc(slices.Compact(ids), func(id string) bool {
		_, known := l.Index(id)
		return known
	})
	const most = 20
	for _, id := range unknown[:min(most, len(unknown))] {
		labels.Warnings = append(labels.Warnings, fmt.Sprintf("%s has no account %s, which is in %s: fix the id",
			config.AccountsFile, human.Printable(id), config.LabelsFile))
	}
	if len(unknown) > most {
		labels.Warnings = append(labels.Warnings,
			fmt.Sprintf("%s has %d more unknown accounts", path, len(unknown)-most))
	}
	return labels, err
}

// Quality says how well a ranking finds the labelled accounts.
type Quality struct {
	Curve ledger.Curve // the precision at each of them; empty if there are none
	Found []string     // those among the first 100 accounts, a list that analysts can work through
}

// Judge ranks accounts by their final scores, then by id, and compares that with the labels.
// Accounts labelled [ledger.Reported] are neither true nor false positives.
func Judge(scores []ledger.Score, labels map[string]string) Quality {
	scores = slices.Clone(scores)
	slices.SortFunc(scores, func(a, b ledger.Score) int {
		return cmp.Or(cmp.Compare(b.Final, a.Final), strings.Compare(a.ID, b.ID))
	})
	ranking := make([]string, len(scores))
	for i, s := range scores {
		ranking[i] = s.ID
	}
	ranking = ledger.Unreported(ranking, labels)
	q := Quality{Curve: ledger.NewCurve(ranking, labels)}
	for _, id := range ranking[:min(100, len(ranking))] {
		if _, labelled := labels[id]; labelled {
			q.Found = append(q.Found, id)
		}
	}
	return q
}

// judged is a ranking on the page, with its quality.
type judged struct {
	Name string
	Quality
}

// quality judges the rankings by the initial, the local and the joint scores. It is empty without
// labels.
func (r *Result) quality() (list []judged) {
	if len(r.Labels.ByID) == 0 {
		return nil
	}
	add := func(name string, score func(Account) float64) {
		scores := make([]ledger.Score, len(r.Accounts))
		for i, a := range r.Accounts {
			scores[i] = ledger.Score{ID: a.ID, Final: score(a)}
		}
		if q := Judge(scores, r.Labels.ByID); len(q.Curve) > 0 {
			list = append(list, judged{name, q})
		}
	}
	add("initial score", func(a Account) float64 { return a.Initial })
	add("local baseline", func(a Account) float64 { return -float64(a.RankAlone) })
	if r.Run.Session != "" {
		add("joint score", Account.working)
	}
	return list
}

// ReadLabels sets the labels of a result from [Read] to those beside its data.
func (r *Result) ReadLabels() (err error) {
	r.Labels, err = ReadLabels(r.Folder, r.ledger)
	return err
}

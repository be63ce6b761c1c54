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

// ReadLabels reads labels.csv in a bank's folder: the known launderers, by which a ranking is
// judged. Without that file, ByID is nil. The warnings may name accounts.
func ReadLabels(dir string, l *ledger.Ledger) (ledger.Labels, error) {
	path := filepath.Join(dir, config.LabelsFile)
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return ledger.Labels{}, nil
	}
	if err != nil {
		return ledger.Labels{}, err
	}
	labels, err := l.ReadLabels(ledger.File{Name: path, Data: text})
	unknown := slices.DeleteFunc(slices.Sorted(maps.Keys(labels.ByID)), func(id string) bool {
		_, known := l.Index(id)
		return known
	})
	const most = 20
	for _, id := range unknown[:min(most, len(unknown))] {
		labels.Warnings = append(labels.Warnings, fmt.Sprintf("%s has no account %s, which is in %s: fix the id",
			config.AccountsFile, human.Printable(id), config.LabelsFile))
	}
	if len(unknown) > most {
		labels.Warnings = append(labels.Warnings, fmt.Sprintf("%s has %d more unknown accounts", path, len(unknown)-most))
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
	Name, Class string
	Quality
}

// quality judges the rankings by the initial, the local and the joint scores. It is empty without
// labels.
func (r *Result) quality() (list []judged) {
	if len(r.Labels) == 0 {
		return nil
	}
	add := func(name, class string, score func(Account) float64) {
		scores := make([]ledger.Score, len(r.Accounts))
		for i, a := range r.Accounts {
			scores[i] = ledger.Score{ID: a.ID, Final: score(a)}
		}
		if q := Judge(scores, r.Labels); len(q.Curve) > 0 {
			list = append(list, judged{name, class, q})
		}
	}
	add("initial score", "initial", func(a Account) float64 { return a.Initial })
	add("local baseline", "known", func(a Account) float64 { return -float64(a.RankAlone) })
	if r.Run.Session != "" {
		add("joint score", "new", func(a Account) float64 {
			if a.Withheld {
				return a.Alone()
			}
			return a.Final
		})
	}
	return list
}

// curveChart shows the precision of each ranking against its recall.
func (r *Result) curveChart() chart {
	c := chart{Name: "Precision against recall: a higher curve means fewer false positives.", X: "recall", Y: "precision"}
	x := func(share float64) float64 { return left + (right-margin-left)*share }
	y := func(share float64) float64 { return bottom - (bottom-top)*share }
	for _, share := range []float64{0, 0.5, 1} {
		c.XTicks, c.YTicks = append(c.XTicks, tick{x(share), percent(share)}), append(c.YTicks, tick{y(share), percent(share)})
	}
	for i, j := range r.quality() {
		path := new(strings.Builder)
		for n, precision := range j.Curve {
			command := "L"
			if n == 0 {
				command = "M"
			}
			fmt.Fprintf(path, "%s%.1f %.1f", command, x(float64(n+1)/float64(len(j.Curve))), y(precision))
		}
		at := top + 10 + 18*float64(i)
		c.Lines = append(c.Lines, mark{Path: path.String(), Class: j.Class})
		c.Dots = append(c.Dots, mark{X: right - margin + 14, Y: at - 4, Class: j.Class, Label: j.Name, TextY: at})
	}
	return c
}

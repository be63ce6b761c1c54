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
	unknown := maps.Clone(labels.ByID)
	for _, a := range l.Accounts {
		delete(unknown, a.ID)
	}
	const most = 20
	for _, id := range slices.Sorted(maps.Keys(unknown))[:min(most, len(unknown))] {
		labels.Warnings = append(labels.Warnings, fmt.Sprintf("%s has no account %s, which is in %s: correct the id",
			config.AccountsFile, human.Printable(id), config.LabelsFile))
	}
	if len(unknown) > most {
		labels.Warnings = append(labels.Warnings, fmt.Sprintf("%s has %d more unknown accounts", path, len(unknown)-most))
	}
	return labels, err
}

// judged is a ranking, judged by the labels.
type judged struct {
	Name      string
	Class     string
	Precision float64 // of the shortest list that has a fifth of the labelled accounts
	Average   float64 // mean of the precision at each of them
	First     int     // of them among the first hundred accounts
	curve     ledger.Curve
}

// Labelled returns the number of labelled accounts.
func (j judged) Labelled() int { return len(j.curve) }

// quality judges the rankings by the initial scores, alone, and with the others. It is empty
// without labels.
func (r *Result) quality() []judged {
	labelled := 0
	for _, a := range r.Accounts {
		if label := r.Labels[a.ID]; label != "" && label != ledger.Reported {
			labelled++
		}
	}
	if labelled == 0 {
		return nil
	}
	list := []judged{r.judge("initial score", "initial", func(a Account) float64 { return -a.Initial }),
		r.judge("this bank alone", "known", func(a Account) float64 { return float64(a.RankAlone) })}
	if r.Run.Session != "" {
		list = append(list, r.judge("with the others", "new", func(a Account) float64 {
			if a.Withheld {
				return -a.Alone()
			}
			return -a.Final
		}))
	}
	return list
}

// judge judges the ranking by a key; the first accounts have the lowest.
func (r *Result) judge(name, class string, key func(Account) float64) judged {
	sorted := slices.Clone(r.Accounts)
	slices.SortFunc(sorted, func(a, b Account) int {
		return cmp.Or(cmp.Compare(key(a), key(b)), strings.Compare(a.ID, b.ID))
	})
	ranking := make([]string, len(sorted))
	for i, a := range sorted {
		ranking[i] = a.ID
	}
	ranking = ledger.Unreported(ranking, r.Labels)
	curve := ledger.NewCurve(ranking, r.Labels)
	return judged{Name: name, Class: class, Precision: curve.AtFifth(), Average: curve.Average(),
		First: len(ledger.NewCurve(ranking[:min(100, len(ranking))], r.Labels)), curve: curve}
}

// curveChart shows the precision of each ranking against its recall.
func (r *Result) curveChart() chart {
	c := chart{Name: "The higher a line, the fewer accounts an analyst opens in vain.", X: "recall", Y: "precision"}
	x := func(share float64) float64 { return left + (right-margin-left)*share }
	y := func(share float64) float64 { return bottom - (bottom-top)*share }
	for _, share := range []float64{0, 0.5, 1} {
		c.XTicks, c.YTicks = append(c.XTicks, tick{x(share), percent(share)}), append(c.YTicks, tick{y(share), percent(share)})
	}
	for i, j := range r.quality() {
		path := new(strings.Builder)
		for n, precision := range j.curve {
			command := "L"
			if n == 0 {
				command = "M"
			}
			fmt.Fprintf(path, "%s%.1f %.1f", command, x(float64(n+1)/float64(len(j.curve))), y(precision))
		}
		at := top + 10 + 18*float64(i)
		c.Lines = append(c.Lines, mark{Path: path.String(), Class: j.Class})
		c.Dots = append(c.Dots, mark{X: right - margin + 14, Y: at - 4, Class: j.Class, Label: j.Name, TextY: at})
	}
	return c
}

package analysis

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"riskprop/party/config"
	"riskprop/party/ledger"
	"riskprop/party/ledger/warning"
)

// ReadLabels reads the labels for the data folder dir; see [config.LabelsOf]. Labels record alert
// outcomes, and the known launderers used to evaluate a ranking. If there are no labels, the
// result's ByID is nil. Its Warnings may contain account ids.
func ReadLabels(dir string, l *ledger.Ledger) (ledger.Labels, error) {
	journal, err := config.LabelsOf(dir).Load()
	if journal == nil {
		return ledger.Labels{}, err
	}
	labels := journal.Labels(l)
	if err := journal.DateErr(); err != nil {
		labels.Warnings = append(labels.Warnings, warning.New(warning.Label, "%v", err))
		labels.Notices = append(labels.Notices, err.Error())
	}
	warnings, notices := journal.Doubts(l, labels, time.Now().Format(time.DateOnly))
	labels.Warnings = append(labels.Warnings, warnings...)
	labels.Notices = append(labels.Notices, notices...)
	return labels, err
}

// Quality measures how well a ranking finds the labelled accounts.
type Quality struct {
	Curve ledger.Curve // precision at each labelled account; empty if there are none
	Found []string     // labelled accounts in the top 100, a realistic workload for analysts
}

// Judge ranks accounts by final score, then by id, and evaluates the ranking against the labels.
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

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

// ReadLabels loads r.Labels for r's data folder. r must come from [Read].
func (r *Result) ReadLabels() (err error) {
	r.Labels, err = ReadLabels(r.Folder, r.ledger)
	return err
}

// SetLabels sets r.Labels by calling read with r's ledger. r must come from [Read].
func (r *Result) SetLabels(read func(*ledger.Ledger) ledger.Labels) { r.Labels = read(r.ledger) }

// Concerns returns a function that reports whether an account's labels can affect r. That is the
// case if the account is in the data or was an alert in a run loaded by [Result.ReadHistory].
func (r *Result) Concerns() func(id string) bool {
	alerts := make(map[string]bool)
	for _, run := range r.history {
		for id := range run.listedBy() {
			alerts[ledger.NormalizeID(id)] = true
		}
	}
	return func(id string) bool {
		_, own := r.ledger.Index(id)
		return own || alerts[ledger.NormalizeID(id)]
	}
}

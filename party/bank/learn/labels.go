package learn

import (
	"maps"
	"slices"
	"strings"

	"riskprop/party/ledger"
)

// Selection records which of a bank's labels are used for training and which are held back.
type Selection struct {
	Reported          []string       // sorted ids of the selected accounts, for [Model.Score]
	Trained, HeldBack map[string]int // number of accounts per label
	Unused            []string       // requested labels that match no account
}

// Select chooses the accounts to train on as reported: those labelled [ledger.Reported] or,
// ignoring case, with one of the additional labels in more. Accounts with other labels are held
// back, which means that training treats them as unlabelled. The labels map is keyed by account id,
// like [ledger.Labels.ByID]; unknown ids are skipped.
func (f *Features) Select(labels map[string]string, more ...string) Selection {
	s := Selection{Trained: make(map[string]int), HeldBack: make(map[string]int), Unused: slices.Clone(more)}
	for _, id := range slices.Sorted(maps.Keys(labels)) {
		if _, found := f.Ledger.Index(id); !found {
			continue
		}
		label := labels[id]
		if isTrainingLabel(label, more) {
			s.Unused = slices.DeleteFunc(s.Unused, matchesLabel(label))
			s.Reported = append(s.Reported, id)
			s.Trained[label]++
		} else {
			s.HeldBack[label]++
		}
	}
	return s
}

func isTrainingLabel(label string, more []string) bool {
	return label == ledger.Reported || slices.ContainsFunc(more, matchesLabel(label))
}

// matchesLabel returns a function that reports whether word equals label, ignoring case and spaces
// around word.
func matchesLabel(label string) func(word string) bool {
	return func(word string) bool { return strings.EqualFold(label, strings.TrimSpace(word)) }
}

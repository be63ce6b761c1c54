package outcomes

import (
	"errors"
	"fmt"
	"slices"

	"riskprop/party/human"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

// problemKind classifies an error in a labels file.
type problemKind int

const (
	badRow problemKind = iota // malformed fields or quotes, or an unreadable file
	longRow
	badEncoding
	badValue // invalid account ID or column name
	badDate
)

// problem is an error in a labels file.
type problem struct {
	kind    problemKind
	place   string // location without field values, safe to log
	message string
}

// problemsOf returns the first few line errors in j, followed by the first few date errors.
func problemsOf(j *ledger.Journal) (problems []problem) {
	for i, err := range slices.Concat(j.BadLines.First, j.BadDates.First) {
		p := problem{kind: badRow, place: err.Error(), message: err.Error()}
		value, isValue := errors.AsType[*ledger.ValueError](err)
		if isValue {
			p.place = value.Where
		}
		switch {
		case i >= len(j.BadLines.First):
			p.kind = badDate
		case isValue:
			p.kind = badValue
		case errors.Is(err, tabular.ErrEncoding):
			p.kind = badEncoding
		case errors.Is(err, tabular.ErrLong):
			p.kind = longRow
		}
		problems = append(problems, p)
	}
	return problems
}

// eachKindFirst returns the problems' messages, with the first problem of each kind moved to the
// front. A report shows only a few messages, and a mistake that repeats on many lines must not hide
// the other kinds.
func eachKindFirst(problems []problem) []string {
	var first, repeats []string
	seen := make(map[problemKind]bool)
	for _, p := range problems {
		if seen[p.kind] {
			repeats = append(repeats, p.message)
		} else {
			first = append(first, p.message)
		}
		seen[p.kind] = true
	}
	return append(first, repeats...)
}

// describeProblems records the errors found in the labels file in o.State.Problems and o.notices.
func (o *Snapshot) describeProblems() {
	const listed, shown = 20, 5
	problems := problemsOf(o.Journal)
	o.notices = append(o.notices, fmt.Sprintf("%s has %s. Its readable lines count, beside the outcomes that were "+
		"last read from it", o.Journal.Name, human.Count(o.State.Unreadable, "problem")))
	for _, p := range problems[:min(listed, len(problems))] {
		o.State.Problems = append(o.State.Problems, p.place)
	}
	o.notices = append(o.notices, eachKindFirst(problems)[:min(shown, len(problems))]...)
}

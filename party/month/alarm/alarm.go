// Package alarm represents anomalies in a bank's inputs or attempts that block the monthly run
// until a person accepts them.
//
// An alarm is a kind and its facts. Accepting an alarm approves only those exact facts. It is shown
// and stored as the text of [Alarm.String], which only [Alarm.UnmarshalText] reads.
package alarm

import (
	"slices"
	"strconv"
)

// Kind says what an alarm is about.
type Kind int

// The kinds of alarms.
const (
	Unknown  Kind = iota // a stored alarm that this release cannot interpret; treated like a Change
	Change               // a figure of the export differs from the previous month's
	Doubling             // two files of the export have the same payments
	Fall                 // the number of accounts labelled as reported fell sharply
	Mangled              // there is no model, and a spreadsheet appears to have changed the ids of reports
	Key                  // an attempt has abandoned its key
	Doubt                // another finding in the export, which "riskprop prepare" would refuse
	Words                // the labels have more lines with unknown words than reports
)

// Alarm describes one anomaly. Alarms can be compared with ==.
type Alarm struct {
	Kind Kind

	// Before and Now are the figures of a Change or a Fall, rounded as they are shown. For Mangled,
	// Now is the number of lost reports.
	Before, Now string

	// Figure is what a Change has measured, such as "days covered", or a Doubt's name under
	// "dismiss". It is empty for a Doubt about the values of a column, which has no such name.
	Figure string
	Cause  string // the likely cause of a Change, or the description of a Doubt
	Abort  Abort  // how the attempt of a Key alarm ended

	reason string // the abort's reason, quoted; empty if release 0.7.0 stored the alarm
	text   string // the stored text of an Unknown alarm
}

// Abort describes the end of an attempt whose key generation had begun.
type Abort struct {
	By      string // the sender of the abort
	Session string
	Round   int
	Unfit   bool // whether a bank reports that the key failed verification
}

// NewFall returns the alarm about a fall in the number of reported accounts.
func NewFall(from, to int) Alarm {
	return Alarm{Kind: Fall, Before: strconv.Itoa(from), Now: strconv.Itoa(to)}
}

// NewMangled returns the alarm about reports that are lost for training.
func NewMangled(reports int) Alarm { return Alarm{Kind: Mangled, Now: strconv.Itoa(reports)} }

// NewKey returns the alarm about an attempt that has abandoned its key. The reason is that of the
// abort, and may name the bank that is at fault.
func NewKey(abort Abort, reason string) Alarm {
	return Alarm{Kind: Key, Abort: abort, reason: strconv.Quote(reason)}
}

// SameSubject reports whether a and b are equal apart from their figures and causes.
func (a Alarm) SameSubject(b Alarm) bool {
	return a.Kind == b.Kind && a.Figure == b.Figure && a.Abort == b.Abort && a.text == b.text
}

// List holds a month's alarms. It is nil if there are none.
type List []Alarm

// Contains reports whether l contains a. An alarm that release 0.7.0 stored without the abort's
// reason matches any reason.
func (l List) Contains(a Alarm) bool {
	withoutReason := a
	withoutReason.reason = ""
	return slices.Contains(l, a) || slices.Contains(l, withoutReason)
}

// OfKind returns the alarms whose kind is in kinds.
func (l List) OfKind(kinds ...Kind) (found List) {
	for _, a := range l {
		if slices.Contains(kinds, a.Kind) {
			found = append(found, a)
		}
	}
	return found
}

// OfExport returns the alarms that converting the export has raised.
func (l List) OfExport() List { return l.OfKind(Unknown, Change, Doubling, Doubt) }

// Texts returns the text of each alarm.
func (l List) Texts() (texts []string) {
	for _, a := range l {
		texts = append(texts, a.String())
	}
	return texts
}

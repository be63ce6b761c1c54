// Package alarm represents anomalies in a bank's inputs or attempts that block the monthly run
// until a person accepts them.
//
// An alarm is stored in monthly.json as its message, "SUBJECT: DETAILS", so that earlier releases
// can read it. Accepting an alarm approves only that exact message. Other packages should use the
// fields of [Alarm] rather than parse messages.
package alarm

import (
	"fmt"
	"slices"
	"strings"
)

// Kind says whether an alarm concerns the export, the labels or an attempt.
type Kind int

// The kinds of alarms.
const (
	Export  Kind = iota // the export looks wrong, usually compared with the previous month
	Fall                // the number of accounts labelled as reported fell sharply
	Key                 // an attempt has abandoned its key
	Mangled             // there is no model, and a spreadsheet appears to have changed the ids of reports
)

// Alarm describes one anomaly. Two alarms are equal if they have the same message.
type Alarm struct {
	Kind    Kind
	Subject string // what was measured, without the figures; a prefix of Message
	Message string // full human-readable text
}

// fallSubject is the prefix that identifies a stored message as a [Fall] alarm. It must not change,
// since earlier releases also rely on it.
const fallSubject = "the reported accounts in the labels fell"

// NewFall returns the alarm about a fall in the number of reported accounts.
func NewFall(from, to int) Alarm {
	message := fmt.Sprintf("%s from %d to %d: lines are missing, or the word for a report has changed",
		fallSubject, from, to)
	return Alarm{Kind: Fall, Subject: fallSubject, Message: message}
}

// mangledSubject is the prefix that identifies a stored message as a [Mangled] alarm.
const mangledSubject = "the labels train no model"

// NewMangled returns the alarm about reports that are lost for training.
func NewMangled(reports int) Alarm {
	message := fmt.Sprintf("%s: a spreadsheet seems to have dropped leading zeros or rounded the id in %d of the "+
		"reports. Restore the ids as text", mangledSubject, reports)
	return Alarm{Kind: Mangled, Subject: mangledSubject, Message: message}
}

// keySubject is the prefix that identifies a stored message as a [Key] alarm.
const keySubject = "a key was abandoned"

// NewKey returns the alarm about an attempt that has abandoned its key, as described by details.
// The reason is that of the abort, and may name the bank that is at fault.
func NewKey(details, reason string) Alarm {
	message := fmt.Sprintf("%s: %s. The abort gave the reason %q", keySubject, details, reason)
	return Alarm{Kind: Key, Subject: keySubject, Message: message}
}

// HasKey reports whether l contains the [Key] alarm a. Release 0.7.0 stored it without the reason.
func (l List) HasKey(a Alarm) bool {
	return slices.ContainsFunc(l.OfKind(Key), func(old Alarm) bool { return strings.HasPrefix(a.Message, old.Message) })
}

// NewExport builds an alarm from a message sent by the child process that converts exports.
func NewExport(message string) Alarm {
	subject, _, _ := strings.Cut(message, ": ")
	return Alarm{Kind: Export, Subject: subject, Message: message}
}

// IsDoubling reports whether a is the [Export] alarm about two files with the same payments.
func (a Alarm) IsDoubling() bool {
	return strings.HasPrefix(a.Message, "a quarter or more of the rows repeat")
}

// MarshalText encodes the alarm as its message.
func (a Alarm) MarshalText() ([]byte, error) { return []byte(a.Message), nil }

// UnmarshalText reconstructs an alarm from a message stored by any release.
func (a *Alarm) UnmarshalText(text []byte) error {
	if message := string(text); strings.HasPrefix(message, fallSubject) {
		*a = Alarm{Kind: Fall, Subject: fallSubject, Message: message}
	} else {
		*a = NewExport(message)
	}
	switch a.Subject {
	case keySubject:
		a.Kind = Key
	case mangledSubject:
		a.Kind = Mangled
	}
	return nil
}

// List holds a month's alarms. It is nil if there are none.
type List []Alarm

// OfKind returns the alarms of one kind.
func (l List) OfKind(kind Kind) (found List) {
	for _, a := range l {
		if a.Kind == kind {
			found = append(found, a)
		}
	}
	return found
}

// Messages returns the message of each alarm.
func (l List) Messages() (messages []string) {
	for _, a := range l {
		messages = append(messages, a.Message)
	}
	return messages
}

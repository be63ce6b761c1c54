// Package alarm describes the doubts about a bank's inputs that stop a month until a person accepts
// them.
//
// An alarm is stored in monthly.json as its message, "SUBJECT: DETAILS". Every release reads that
// form, and an acceptance holds for those very words. Only this package takes a message apart; all
// others use the fields of [Alarm].
package alarm

import (
	"fmt"
	"strings"
)

// Kind says which input an alarm doubts.
type Kind int

// The kinds of alarms.
const (
	Export Kind = iota // the export looks wrong, mostly in comparison with the month before
	Fall               // the labels have lost many of their reports
)

// Alarm is one doubt. Two alarms are equal if they have the same message.
type Alarm struct {
	Kind    Kind
	Subject string // what was measured, without the figures
	Message string // for people
}

// fallSubject identifies a [Fall] in stored records, also for earlier releases. It must not change.
const fallSubject = "the reported accounts in the labels fell"

// NewFall returns the alarm about a fall in the number of reported accounts.
func NewFall(from, to int) Alarm {
	message := fmt.Sprintf("%s from %d to %d: lines are missing, or the word for a report has changed",
		fallSubject, from, to)
	return Alarm{Kind: Fall, Subject: fallSubject, Message: message}
}

// NewExport returns the alarm for a message of the child process that prepares an export.
func NewExport(message string) Alarm {
	subject, _, _ := strings.Cut(message, ": ")
	return Alarm{Kind: Export, Subject: subject, Message: message}
}

// MarshalText returns the stored form.
func (a Alarm) MarshalText() ([]byte, error) { return []byte(a.Message), nil }

// UnmarshalText reads the stored form of any release.
func (a *Alarm) UnmarshalText(text []byte) error {
	if message := string(text); strings.HasPrefix(message, fallSubject) {
		*a = Alarm{Kind: Fall, Subject: fallSubject, Message: message}
	} else {
		*a = NewExport(message)
	}
	return nil
}

// List has the alarms of a month. It is nil if there are none.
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

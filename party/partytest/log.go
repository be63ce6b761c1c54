package partytest

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"riskprop/party"
	"riskprop/schema"
)

// Log is a log in memory. It behaves as package bus requires.
type Log struct {
	Heads   []string          // subjects of the heads and their pages, in order
	Order   []string          // subjects of all records, in order
	Records map[string][]byte // by subject
	roster  *schema.Roster
	opened  *sync.Map // by subject: the schema.Event of a verified head

	// Started, if not nil, is called with every new reader of the log, unless it is a [Cheat]'s.
	Started func(*Reader)
}

// NewLog returns an empty log.
func NewLog(roster *schema.Roster) *Log {
	return &Log{Records: make(map[string][]byte), roster: roster, opened: new(sync.Map)}
}

// ErrTaken is returned by Append for a subject that holds other bytes.
var ErrTaken = errors.New("taken by other bytes")

// Put stores a record. A subject can be written again with the same bytes only.
func (l *Log) Put(subject string, data []byte) error {
	if stored, taken := l.Records[subject]; taken {
		if !bytes.Equal(stored, data) {
			return fmt.Errorf("%s: %w", subject, ErrTaken)
		}
		return nil
	}
	l.Records[subject] = data
	l.Order = append(l.Order, subject)
	if slot, err := schema.ParseSubject(subject); err == nil && slot.Part == schema.HeadPart {
		l.Heads = append(l.Heads, subject)
	}
	return nil
}

// Append performs an effect of kind Append.
func (l *Log) Append(effect party.Effect) error { return l.Put(effect.Slot.Subject(), effect.Data) }

// Event opens the record under a subject. It verifies a head once for all readers.
func (l *Log) Event(subject string) (schema.Event, error) {
	raw := l.Records[subject]
	stored, _ := l.opened.Load(subject)
	event, known := stored.(schema.Event)
	if !known || !bytes.Equal(event.Raw, raw) { // a test may change a record
		var err error
		event, err = schema.Open(subject, raw, l.roster)
		if err != nil || event.Head == nil {
			return event, err
		}
		event.Raw = slices.Clone(raw)
		l.opened.Store(subject, event)
	}
	head := *event.Head
	head.Parts = slices.Clone(head.Parts)
	event.Head = &head
	event.Raw = raw
	return event, nil
}

// Equal reports whether two logs hold the same records under the same subjects, in any order.
func (l *Log) Equal(other *Log) bool {
	return maps.EqualFunc(l.Records, other.Records, bytes.Equal)
}

// withoutVotes returns a copy of the log without votes.
func (l *Log) withoutVotes() *Log {
	copied := NewLog(l.roster)
	for _, subject := range l.Order {
		if event, err := l.Event(subject); err != nil || event.Head == nil || event.Head.Kind != schema.Vote {
			_ = copied.Put(subject, l.Records[subject]) // it cannot fail: the subject is free
		}
	}
	return copied
}

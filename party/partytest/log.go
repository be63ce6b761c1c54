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

// Log is an in-memory log with the semantics that package bus requires.
type Log struct {
	Heads    []string          // subjects of the heads, pages, votes and aborts, in order
	Order    []string          // subjects of all records, in order
	Records  map[string][]byte // record contents, keyed by subject
	roster   *schema.Roster
	verified *sync.Map // cache of verified heads, from subject to schema.Event

	// Started, if not nil, is called with each new reader of the log, except readers that run a
	// [Cheat].
	Started func(*Reader)
}

// NewLog returns an empty log.
func NewLog(roster *schema.Roster) *Log {
	return &Log{Records: make(map[string][]byte), roster: roster, verified: new(sync.Map)}
}

// ErrTaken is wrapped by Put and Append when the subject already holds different data.
var ErrTaken = errors.New("taken by other bytes")

// Put stores data under subject. Rewriting a subject succeeds only if the data is identical.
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

// Append stores the record carried by a [party.Append] effect.
func (l *Log) Append(effect party.Effect) error { return l.Put(effect.Slot.Subject(), effect.Data) }

// Event decodes the record stored under subject. Verified heads are cached for all readers.
func (l *Log) Event(subject string) (schema.Event, error) {
	raw := l.Records[subject]
	stored, _ := l.verified.Load(subject)
	event, known := stored.(schema.Event)
	if !known || !bytes.Equal(event.Raw, raw) { // a test may change a record
		var err error
		event, err = schema.Open(subject, raw, l.roster)
		if err != nil || event.Head == nil {
			return event, err
		}
		event.Raw = slices.Clone(raw)
		l.verified.Store(subject, event)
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
			_ = copied.Put(subject, l.Records[subject]) // cannot fail: each subject is written once
		}
	}
	return copied
}

// Package mem implements [bus.Log] in memory, for tests and for sessions whose parties share one
// process.
//
// A [Store] holds the records. Every party opens its own handle with [Store.Open]. A handle may
// have a [Hook], which is called before and after every operation and can make it fail. Tests can
// thus simulate both kinds of write failure: one that stores nothing, and one that stores the
// record but reports an error.
//
// The package has no clock of its own. Appending a head wakes any waiting Tail, and heads are
// ordered by when Append acquired the store's lock. Parts also consume sequence numbers, so the
// heads' numbers have gaps, as bus.Log permits.
//
// This package is exported for riskprop's own commands. Programs should use
// [riskprop/party/riskprop].
package mem

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"sort"
	"sync"
	"time"

	"riskprop/bus"
)

// errDiscarded is the error for accessing a discarded part. It does not wrap bus.ErrNone, because a
// reader would then wait for the part or blame its sender.
var errDiscarded = errors.New("the in-memory log has discarded this part")

// Store holds the records of one log. Create it with NewStore. It is safe for concurrent use.
type Store struct {
	// Now, if set before the first Append, supplies the Time of each head.
	Now func() time.Time

	mu      sync.Mutex
	records []bus.Record   // all records, in write order; Data is nil once discarded
	index   map[string]int // maps a subject to its index in records
	heads   []bus.Record   // head records in sequence order; append-only
	grown   chan struct{}  // closed and replaced when a head is added
}

// NewStore returns an empty store.
func NewStore() *Store {
	return &Store{index: make(map[string]int), grown: make(chan struct{})}
}

// Open returns a new handle. hook may be nil.
func (s *Store) Open(hook Hook) *Log {
	if hook == nil {
		hook = func(Step) error { return nil }
	}
	return &Log{store: s, hook: hook, closed: make(chan struct{})}
}

// Records returns a copy of all records, in the order in which they were written. A discarded part
// has no Data. Records is for tests.
func (s *Store) Records() []bus.Record {
	s.mu.Lock()
	defer s.mu.Unlock()
	out := make([]bus.Record, len(s.records))
	for i, r := range s.records {
		out[i] = cloneRecord(r)
	}
	return out
}

// Discard frees the part under subject, if there is one. Unlike a durable log, the store then fails
// any Get or Append of that subject. Heads are never discarded.
func (s *Store) Discard(subject string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if i, ok := s.index[subject]; ok && s.records[i].Seq == 0 {
		s.records[i].Data = nil
	}
}

// put stores data under subject, unless the subject is taken.
func (s *Store) put(subject string, data []byte) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if i, ok := s.index[subject]; ok {
		if s.records[i].Data == nil {
			return fmt.Errorf("append %s: %w", subject, errDiscarded)
		}
		if bytes.Equal(s.records[i].Data, data) {
			return nil
		}
		return fmt.Errorf("append %s: %w", subject, bus.ErrTaken)
	}
	r := bus.Record{Subject: subject, Data: bytes.Clone(data)}
	if bus.Match(bus.Heads, subject) {
		r.Seq = uint64(len(s.records)) + 1
		if s.Now != nil {
			r.Time = s.Now().UTC()
		}
		s.heads = append(s.heads, r)
		close(s.grown)
		s.grown = make(chan struct{})
	}
	s.index[subject] = len(s.records)
	s.records = append(s.records, r)
	return nil
}

func (s *Store) get(subject string) ([]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	i, ok := s.index[subject]
	if !ok {
		return nil, fmt.Errorf("get %s: %w", subject, bus.ErrNone)
	}
	if s.records[i].Data == nil {
		return nil, fmt.Errorf("get %s: %w", subject, errDiscarded)
	}
	return bytes.Clone(s.records[i].Data), nil
}

// headsAfter returns the heads with Seq > after, and a channel that is closed when the next head is
// added.
func (s *Store) headsAfter(after uint64) ([]bus.Record, <-chan struct{}) {
	s.mu.Lock()
	defer s.mu.Unlock()
	first := sort.Search(len(s.heads), func(i int) bool { return s.heads[i].Seq > after })
	return s.heads[first:], s.grown
}

// last returns the sequence number of the last head, or 0 if there is none.
func (s *Store) last() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.heads) == 0 {
		return 0
	}
	return s.heads[len(s.heads)-1].Seq
}

// cloneRecord returns r with a copy of its data.
func cloneRecord(r bus.Record) bus.Record {
	r.Data = bytes.Clone(r.Data)
	return r
}

// Log is a handle on a Store. It is safe for concurrent use.
type Log struct {
	store  *Store
	hook   Hook
	closed chan struct{}
	once   sync.Once
}

var _ bus.Log = (*Log)(nil)

// Close closes the handle, as if the party's process had died. Running Tails and all later calls
// return an error that wraps bus.ErrClosed. The store is not affected.
func (l *Log) Close() {
	l.once.Do(func() { close(l.closed) })
}

// Append implements bus.Log.
func (l *Log) Append(ctx context.Context, subject string, data []byte) error {
	if err := bus.CheckRecord(subject, data); err != nil {
		return err
	}
	if err := l.checkUsable(ctx); err != nil {
		return fmt.Errorf("append %s: %w", subject, err)
	}
	return l.withHook(Append, subject, func() error { return l.store.put(subject, data) })
}

// Get implements bus.Log.
func (l *Log) Get(ctx context.Context, subject string) (data []byte, err error) {
	if err := bus.CheckSubject(subject); err != nil {
		return nil, err
	}
	if err := l.checkUsable(ctx); err != nil {
		return nil, fmt.Errorf("get %s: %w", subject, err)
	}
	err = l.withHook(Get, subject, func() (err error) {
		data, err = l.store.get(subject)
		return err
	})
	if err != nil {
		return nil, err
	}
	return data, nil
}

// Tail implements bus.Log.
func (l *Log) Tail(ctx context.Context, after uint64, filter string,
	record func(bus.Record) error, caughtUp func() error,
) error {
	if err := bus.CheckFilter(filter); err != nil {
		return err
	}
	if last := l.store.last(); after > last {
		return fmt.Errorf("tail %s after head %d, but the log ends at %d: %w", filter, after, last, bus.ErrRollback)
	}
	for {
		heads, grown := l.store.headsAfter(after)
		for _, r := range heads {
			if err := l.checkUsable(ctx); err != nil {
				return err
			}
			after = r.Seq
			if !bus.Match(filter, r.Subject) {
				continue
			}
			if err := l.withHook(Deliver, r.Subject, func() error { return record(cloneRecord(r)) }); err != nil {
				return err
			}
		}
		if len(heads) > 0 {
			continue // heads may have been added in the meantime
		}
		if err := l.checkUsable(ctx); err != nil {
			return err
		}
		if err := caughtUp(); err != nil {
			return err
		}
		select {
		case <-grown:
		case <-l.closed:
			return fmt.Errorf("tail %s: %w", filter, bus.ErrClosed)
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// checkUsable returns bus.ErrClosed if the handle is closed, and ctx.Err() otherwise.
func (l *Log) checkUsable(ctx context.Context) error {
	select {
	case <-l.closed:
		return bus.ErrClosed
	default:
		return ctx.Err()
	}
}

package evidence

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/schema"
)

// Reader reads sessions from a log.
type Reader struct {
	Log  bus.Log
	Name string // of the party that reads; see [MayRead]. Empty: only what is for all is read

	// Patience is how long to look for parts that are not there, as replicas may lag behind. It is
	// for all parts together, since any member can list parts that do not exist.
	Patience time.Duration

	// Terms are what the party knows of the session's month, for [Write]. They may be nil.
	Terms *Terms

	// Missing is called for each listed part that was looked for in vain. It may be nil.
	Missing func(subject string)
}

// Store takes what a Reader finds.
type Store interface {
	Has(subject string) bool
	Add(bus.Record) error
}

// MayRead reports whether a party may read a part: what is for all or for the party itself, and
// what it has sent.
func MayRead(slot schema.Slot, reader string) bool {
	return slot.To == schema.All || slot.To == reader || slot.From == reader
}

// Read reads the heads of some sessions of one consortium, and adds them to a store in the log's
// order. Before each head it adds the parts that the head lists, unless the store has them.
func (r *Reader) Read(ctx context.Context, sessions []party.Session, out Store) error {
	filter := bus.Heads
	if len(sessions) == 1 { // of a log that can have many more
		filter = schema.HeadFilter(sessions[0].ID, sessions[0].Proto)
	}
	return bus.ReadAll(ctx, r.Log, 0, filter, func(head bus.Record) error {
		of := func(s party.Session) bool { return strings.HasPrefix(head.Subject, schema.Prefix(s.ID, s.Proto)) }
		if !slices.ContainsFunc(sessions, of) {
			return nil
		}
		if event, err := schema.Open(head.Subject, head.Data, sessions[0].Roster); err == nil {
			if err := r.readParts(ctx, event, out); err != nil {
				return err
			}
		}
		return out.Add(head)
	})
}

// mostMissing is how many parts for one recipient are looked for in vain, one after another. An
// honest member writes them in order. But any member can sign a head that lists thousands that do
// not exist.
const mostMissing = 10

// readParts adds the parts that a head lists.
func (r *Reader) readParts(ctx context.Context, head schema.Event, out Store) error {
	missing := make(map[string]int) // by recipient
	slots := func(yield func(schema.Slot) bool) {
		for slot := range head.Listed() {
			switch {
			case !MayRead(slot, r.Name) || missing[slot.To] >= mostMissing:
			case out.Has(slot.Subject()):
				missing[slot.To] = 0
			case !yield(slot):
				return
			}
		}
	}
	return bus.GetEach(ctx, r.Log, slots, func(slot schema.Slot, data []byte, err error) error {
		subject := slot.Subject()
		if missing[slot.To] >= mostMissing {
			return nil // the result must not depend on how far the log was read ahead
		}
		if errors.Is(err, bus.ErrNone) {
			data, err = r.await(ctx, subject)
		}
		if errors.Is(err, bus.ErrNone) {
			missing[slot.To]++
			if r.Missing != nil {
				r.Missing(subject)
			}
			return nil
		}
		if err != nil {
			return fmt.Errorf("reading %s: %w", subject, err)
		}
		missing[slot.To] = 0
		return out.Add(bus.Record{Subject: subject, Data: data})
	})
}

// await looks for a missing part again as long as there is patience.
func (r *Reader) await(ctx context.Context, subject string) ([]byte, error) {
	const pause = 50 * time.Millisecond
	for r.Patience > 0 {
		r.Patience -= pause
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return nil, ctx.Err()
		}
		if data, err := r.Log.Get(ctx, subject); !errors.Is(err, bus.ErrNone) {
			return data, err
		}
	}
	return nil, bus.ErrNone
}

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
	Name string // name of the reading party (see [MayRead]); if empty, only broadcast parts are read

	// Timeout is the total time left to wait for missing parts, which a lagging replica may not
	// have yet. All parts share this budget, because any member can list parts that do not exist.
	Timeout time.Duration

	// Terms, if non-nil, are the terms of the session's month, which [Write] includes in the file.
	Terms *Terms

	// Missing, if non-nil, is called for each listed part that was requested but not found.
	Missing func(subject string)
}

// Store receives the records that a Reader reads.
type Store interface {
	Has(subject string) bool
	Add(bus.Record) error
}

// MayRead reports whether reader may read the part in slot: it must be a broadcast, or sent to or
// by reader.
func MayRead(slot schema.Slot, reader string) bool {
	return slot.To == schema.All || slot.To == reader || slot.From == reader
}

// Read adds the heads of the given sessions to out, in log order. Before each head, it adds the
// parts that the head lists, if r.Name may read them and out does not have them yet. The sessions
// must belong to one consortium.
func (r *Reader) Read(ctx context.Context, sessions []party.Session, out Store) error {
	filter := bus.Heads
	if len(sessions) == 1 { // avoid scanning the log's other sessions
		filter = schema.HeadFilter(sessions[0].ID, sessions[0].Proto)
	}
	return bus.ReadAll(ctx, r.Log, 0, filter, func(head bus.Record) error {
		ownsHead := func(s party.Session) bool { return strings.HasPrefix(head.Subject, schema.Prefix(s.ID, s.Proto)) }
		if !slices.ContainsFunc(sessions, ownsHead) {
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

// maxMissing is the number of consecutive missing parts for one recipient after which readParts
// skips that recipient's remaining parts. Honest members write parts in order, but any member can
// sign a head that lists thousands of nonexistent parts.
const maxMissing = 10

// readParts adds the readable parts listed by head to out.
func (r *Reader) readParts(ctx context.Context, head schema.Event, out Store) error {
	missing := make(map[string]int) // consecutive missing parts per recipient
	slots := func(yield func(schema.Slot) bool) {
		for slot := range head.Listed() {
			switch {
			case !MayRead(slot, r.Name) || missing[slot.To] >= maxMissing:
			case out.Has(slot.Subject()):
				missing[slot.To] = 0
			case !yield(slot):
				return
			}
		}
	}
	return bus.GetEach(ctx, r.Log, slots, func(slot schema.Slot, data []byte, err error) error {
		subject := slot.Subject()
		if missing[slot.To] >= maxMissing {
			return nil // ignore a prefetched part, so that prefetching cannot change the output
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

// await polls for a missing part until it appears or r.Timeout is used up.
func (r *Reader) await(ctx context.Context, subject string) ([]byte, error) {
	const pause = 50 * time.Millisecond
	for r.Timeout > 0 {
		r.Timeout -= pause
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

package audit

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/party/node"
	"riskprop/schema"
)

// witness is a log on which a party is replayed. The party runs as always, and computes everything
// that it sends. What it writes is not stored: it is compared with what the log has.
//
// In the first round everything is compared before the replay ends, and what the party sends itself
// is kept, since that tells which of its data have changed.
//
// A vote or an abort depends on the time as well, so it is not compared.
type witness struct {
	bus.Log
	machine    *party.Machine
	keyless    bool // there is no share of the key, so the party cannot decrypt anything again
	firstRound bool // the replay ends after the first round

	mu         sync.Mutex
	records    int
	bytes      int64
	difference string       // the first one
	missing    string       // a record of the party that the log has lost
	own        []bus.Record // what the party sends itself in the first round
}

// errReplayed ends a replay at the end of the log, or of the first round.
var errReplayed = errors.New("everything was replayed")

// errLost ends a replay on a log that lacks a record of the party.
var errLost = errors.New("a record is missing from the log")

// errDiffers ends a replay whose party has sent something else than it must have.
var errDiffers = errors.New("the replay differs")

// Tail delivers the heads as the party has read them: before a head of its own the party has to
// write the same.
func (w *witness) Tail(ctx context.Context, after uint64, filter string,
	record func(bus.Record) error, caughtUp func() error) error {
	return w.Log.Tail(ctx, after, filter, func(r bus.Record) error {
		if w.firstRound && w.machine.Number() > 0 {
			return errReplayed
		}
		if w.precedes(r) {
			if err := caughtUp(); err != nil {
				return err
			}
		}
		return record(r)
	}, func() error { return errReplayed })
}

// precedes reports whether the party has to compute what it sent before a record. The rounds that
// majorities decide are those in which it needs its share of the key.
func (w *witness) precedes(r bus.Record) bool {
	event, err := schema.Open(r.Subject, r.Data, w.machine.Session().Roster)
	return err == nil && event.Slot.From == w.machine.Self() && event.Slot.Round == w.machine.Number() &&
		w.machine.MustSend() && event.Head.Kind != schema.Vote && event.Head.Abort == nil &&
		!(w.keyless && w.machine.Majority())
}

// Get reads a record. If a withheld part is not there, it will not come. The party finds its later
// heads only while it awaits such parts, so the replay skips no round.
func (w *witness) Get(ctx context.Context, subject string) ([]byte, error) {
	slot, invalid := schema.ParseSubject(subject)
	if invalid == nil && slot.Part == schema.HeadPart && len(w.machine.Waiting()) == 0 &&
		slot.From == w.machine.Self() && slot.Round > w.machine.Number() {
		return nil, bus.ErrNone
	}
	data, err := w.Log.Get(ctx, subject)
	if errors.Is(err, bus.ErrNone) && invalid == nil && slot.Part != schema.HeadPart &&
		w.machine.HeadsComplete() && slices.Contains(w.machine.Waiting(), slot.From) {
		return nil, errReplayed
	}
	return data, err
}

// lost reports whether the party's head lists a part that is not there, exactly as the replay has
// made it.
func (w *witness) lost(ctx context.Context, part schema.Slot, data []byte) bool {
	head := part
	head.To, head.Part = schema.All, schema.HeadPart
	event, err := node.ReadHead(ctx, w.Log, w.machine.Session().Roster, head)
	if err != nil || w.machine.HeadsComplete() { // then it is a withheld part
		return false
	}
	for slot, ref := range event.Listed() {
		if slot == part {
			return ref.Verify(data) == nil
		}
	}
	return false
}

// Append compares a record with the log.
func (w *witness) Append(ctx context.Context, subject string, data []byte) error {
	slot, err := schema.ParseSubject(subject)
	if err != nil {
		return err
	}
	head := slot.Part == schema.HeadPart
	if head {
		said, err := schema.DecodeHead(data)
		if err != nil || said.Kind == schema.Vote || said.Abort != nil {
			return err
		}
	}
	there, err := w.Log.Get(ctx, subject)
	if err != nil && !errors.Is(err, bus.ErrNone) {
		return err
	}
	lost := err != nil && w.lost(ctx, slot, data)
	same := bytes.Equal(there, data) || (head && schema.SameHead(there, data))
	w.mu.Lock()
	defer w.mu.Unlock()
	if lost {
		w.missing = subject
		return errLost
	}
	if slot.Round == 0 && slot.To == slot.From {
		w.own = append(w.own, bus.Record{Subject: subject, Data: slices.Clone(data)})
	}
	switch {
	case same:
		w.records++
		w.bytes += int64(len(data))
		return nil
	case err != nil && w.machine.HeadsComplete():
		return nil // a withheld part that the party had no time to publish; everybody sees that it is missing
	case w.difference == "" && err != nil:
		w.difference = subject + ", which is not on the log,"
	case w.difference == "":
		w.difference = subject
	}
	if slot.Round == 0 && !head {
		return nil
	}
	return fmt.Errorf("%w: %s", errDiffers, w.difference)
}

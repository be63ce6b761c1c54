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

// witness wraps a log in order to replay a party. The party runs normally and recomputes its
// messages, but its writes are compared with the log instead of being stored.
//
// In the first round, the replay continues after a part differs from the log. This lets the witness
// collect the party's messages to itself, which show which of its input data changed.
//
// Votes and aborts depend on timing, so they are not compared.
type witness struct {
	bus.Log
	machine    *party.Machine
	keyless    bool // no key share is available, so decryption cannot be replayed
	firstRound bool // the replay ends after the first round

	mu         sync.Mutex
	records    int
	bytes      int64
	difference string       // description of the first record that differs from the log
	missing    string       // subject of a part that the party signed but the log lost
	own        []bus.Record // the party's first-round messages to itself
}

// errReplayed stops a replay at the end of the log or, if firstRound is set, after the first round.
var errReplayed = errors.New("everything was replayed")

// errLost stops a replay when one of the party's records is missing from the log.
var errLost = errors.New("a record is missing from the log")

// errDiffers stops a replay when a recomputed record does not match the log.
var errDiffers = errors.New("the replay differs")

// Tail delivers the heads in log order. Before one of the party's own heads, it calls caughtUp so
// that the party recomputes and writes that head.
func (w *witness) Tail(ctx context.Context, after uint64, filter string,
	record func(bus.Record) error, caughtUp func() error) error {
	return w.Log.Tail(ctx, after, filter, func(r bus.Record) error {
		if w.firstRound && w.machine.Number() > 0 {
			return errReplayed
		}
		if w.mustSendBefore(r) {
			if err := caughtUp(); err != nil {
				return err
			}
		}
		return record(r)
	}, func() error { return errReplayed })
}

// mustSendBefore reports whether r is the party's own head for the current round. The party must
// recompute that head before r is delivered. If w.keyless is set, the result is false in rounds
// decided by majority vote, because those rounds require the key share.
func (w *witness) mustSendBefore(r bus.Record) bool {
	event, err := schema.Open(r.Subject, r.Data, w.machine.Session().Roster)
	return err == nil && event.Slot.From == w.machine.Self() && event.Slot.Round == w.machine.Number() &&
		w.machine.MustSend() && event.Head.Kind != schema.Vote && event.Head.Abort == nil &&
		!(w.keyless && w.machine.UsesVotes())
}

// Get reads a record. It ends the replay if a withheld part is missing, since that part will never
// arrive. (A withheld part is published after all the round's heads.)
//
// So that no round is skipped, Get hides the party's own heads of later rounds, unless the party is
// waiting for other members.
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

// isSigned reports whether the party's signed head lists part with the digest of data.
func (w *witness) isSigned(ctx context.Context, part schema.Slot, data []byte) bool {
	head := part
	head.To, head.Part = schema.All, schema.HeadPart
	event, err := node.ReadHead(ctx, w.Log, w.machine.Session().Roster, head)
	if err != nil {
		return false
	}
	for slot, ref := range event.Listed() {
		if slot == part {
			return ref.Verify(data) == nil
		}
	}
	return false
}

// Append compares data with the log's record for subject. It writes nothing. A withheld part that
// was never published is not a mismatch, since every reader can see that it is missing.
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
	stored, err := w.Log.Get(ctx, subject)
	if err != nil && !errors.Is(err, bus.ErrNone) {
		return err
	}
	same := bytes.Equal(stored, data) || (head && schema.SameHead(stored, data))
	signed := !same && w.isSigned(ctx, slot, data)
	// Once all heads are in, the party writes only withheld parts, which it may never have
	// published.
	lost := signed && err != nil && !w.machine.HeadsComplete()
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
	case signed:
		return nil // not a mismatch: the party signed these bytes, and others can change a part
	case err != nil && w.machine.HeadsComplete():
		return nil // not a mismatch: the party stopped before publishing this withheld part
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

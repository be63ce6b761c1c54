package node

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/schema"
)

// foundPart is a part that this party wrote to a remote log before a restart, or has read ahead.
type foundPart struct {
	digest [sha256.Size]byte // so that it is not uploaded again; zero if it was read ahead
	data   []byte            // so that it is not downloaded again; may be nil
}

// skip completes a round without its parts if the party had gone beyond it before this run.
func (n *node) skip() bool {
	return !n.ReadOnly && n.sentRound < 0 && n.Machine.Skip(func(slot schema.Slot) []byte {
		head, _ := n.Log.Get(n.ctx, slot.Subject()) // without it the parts are read, which reports a failing log
		return head
	})
}

// lookup restores what this party wrote before a restart: a part, and from a remote log the rest
// of its message.
func (n *node) lookup(first schema.Slot) error {
	ahead, _ := bus.Window(n.Log)
	remote, whole := ahead > 0, true
	slots := func(yield func(schema.Slot) bool) {
		for slot := first; whole && slot.Part <= schema.MaxPart; slot.Part++ {
			if _, found := n.found[slot]; found || !yield(slot) || !remote {
				return
			}
		}
	}
	return bus.GetEach(n.ctx, n.Log, slots, func(slot schema.Slot, data []byte, err error) error {
		if err != nil && !errors.Is(err, bus.ErrNone) {
			return readError(slot, err)
		}
		whole = whole && err == nil && n.Machine.Restore(slot, data)
		if remote && err == nil {
			part := foundPart{digest: sha256.Sum256(data)}
			// The machine holds the restored part as well, so a long message is left to readAhead.
			if (slot.To == slot.From || slot.To == schema.All) && slot.Part < leastAhead {
				part.data = data
			}
			n.found[slot] = part
		}
		return nil
	})
}

// getEach is getFound for parts that each applies. It has them unsealed in batches, which grow with
// the download, so that a short one does not wait for them to fill.
func (n *node) getEach(slots iter.Seq[schema.Slot], each func(schema.Slot, []byte, error) error) error {
	var batch []schema.Event
	flush := func() error {
		defer func() { batch = nil }()
		if len(batch) > 1 {
			n.Machine.Unseal(batch)
		}
		for _, part := range batch {
			if err := each(part.Slot, part.Raw, nil); err != nil {
				return err
			}
		}
		return nil
	}
	read := 0
	err := n.getFound(slots, func(slot schema.Slot, data []byte, err error) error {
		if err != nil {
			if failure := flush(); failure != nil {
				return failure
			}
			return each(slot, nil, err)
		}
		read++
		batch = append(batch, schema.Event{Slot: slot, Raw: data})
		if len(batch) < min(read/16, 8) {
			return nil
		}
		return flush()
	})
	if err != nil {
		return err
	}
	return flush()
}

// getFound is bus.GetEach, except that it takes the parts that were found before from memory. It
// keeps the order, which decides who is blamed if several parts are wrong.
func (n *node) getFound(slots iter.Seq[schema.Slot], each func(schema.Slot, []byte, error) error) error {
	var failure error
	var queue []schema.Event // without a record while it is being downloaded
	drain := func() {
		for failure == nil && len(queue) > 0 && queue[0].Raw != nil {
			failure = each(queue[0].Slot, queue[0].Raw, nil)
			queue[0].Raw = nil
			queue = queue[1:]
		}
	}
	missing := func(yield func(schema.Slot) bool) {
		for slot := range slots {
			data := n.found[slot].data
			delete(n.found, slot)
			queue = append(queue, schema.Event{Slot: slot, Raw: data})
			drain()
			if failure != nil || (data == nil && !yield(slot)) {
				return
			}
		}
	}
	err := bus.GetEach(n.ctx, n.Log, missing, func(slot schema.Slot, data []byte, err error) error {
		queue = queue[1:]
		failure = each(slot, data, err)
		drain()
		return failure
	})
	return cmp.Or(err, failure)
}

// fetch applies the parts that heads list. Unless a part is withheld, it was written before its
// head, so it must be there.
func (n *node) fetch(slots []schema.Slot, withheld map[schema.Slot]bool) error {
	return n.getEach(slices.Values(slots), func(slot schema.Slot, data []byte, err error) error {
		if errors.Is(err, bus.ErrNone) && withheld[slot] {
			n.withheld = true
			return nil
		}
		if errors.Is(err, bus.ErrNone) {
			data, err = n.get(slot)
		}
		var event schema.Event
		switch {
		case errors.Is(err, bus.ErrNone):
			err = fmt.Errorf("%w: %s of %s is not there", party.ErrMissing, slot.Subject(), slot.From)
		case err != nil:
			return readError(slot, err)
		default:
			event, err = n.applyPart(slot, data)
		}
		if errors.Is(err, schema.ErrUntrusted) {
			err = fmt.Errorf("%w: %s of %s has other bytes: %w", party.ErrMissing, slot.Subject(), slot.From, err)
		}
		n.reportApplied(bus.Record{Subject: slot.Subject(), Data: data}, event, err)
		return n.settle(err)
	})
}

// A signed part is absent for this long and this often before a warning, since replicas may lag.
const (
	replicaLag  = 5 * time.Second
	lagAttempts = 10
)

// failedPart is a signed part that was absent or invalid.
type failedPart struct {
	attempts int
	since    time.Time
}

// noteFailure counts a failed attempt to read a part. It warns once a round if parts stay absent,
// which is how NATS reports damaged ones.
func (n *node) noteFailure(slot schema.Slot, err error) {
	part := n.failures[slot]
	part.attempts++
	if part.attempts == 1 {
		part.since = time.Now()
	}
	n.failures[slot] = part
	lasting := part.attempts >= lagAttempts && time.Since(part.since) >= replicaLag
	if errors.Is(err, bus.ErrNone) && lasting && n.warnedAbsent <= slot.Round {
		n.warnedAbsent = slot.Round + 1
		n.Logger.Warn().Str("subject", slot.Subject()).Msg("the log does not return a signed part (damaged store, " +
			"or never written by its sender): ask the operator to run riskprop log check")
	}
}

func (n *node) applyPart(slot schema.Slot, data []byte) (schema.Event, error) {
	event, err := schema.Open(slot.Subject(), data, n.Roster)
	if err != nil {
		return event, err
	}
	return event, n.Machine.Apply(event)
}

// prefetchFor is how long prefetch runs at a time. The clock waits meanwhile.
const prefetchFor = 3 * time.Second

// prefetch fetches parts of a round that is not complete. Absent and invalid parts are tried again
// only if this party's vote depends on them, and last, or they could starve the others.
func (n *node) prefetch() error {
	attempts := func(slot schema.Slot) int { return n.failures[slot].attempts }
	due := slices.DeleteFunc(n.Machine.Prefetch(), func(slot schema.Slot) bool {
		return attempts(slot) > 0 && !n.Machine.Majority()
	})
	slices.SortStableFunc(due, func(a, b schema.Slot) int { return cmp.Compare(attempts(a), attempts(b)) })
	begun, incomplete := time.Now(), ""
	var unfinished, untried, progress bool
	slots := func(yield func(schema.Slot) bool) {
		for _, slot := range due {
			if slot.From == incomplete {
				continue
			}
			if time.Since(begun) > prefetchFor {
				unfinished, untried = true, attempts(slot) == 0
				return
			}
			if !yield(slot) {
				return
			}
		}
	}
	err := n.getEach(slots, func(slot schema.Slot, data []byte, err error) error {
		if errors.Is(err, bus.ErrNone) {
			n.noteFailure(slot, err)
			incomplete = slot.From
			return nil
		}
		if err != nil {
			return readError(slot, err)
		}
		event, err := n.applyPart(slot, data)
		if err != nil {
			n.noteFailure(slot, err)
			n.Logger.Debug().Str("subject", slot.Subject()).Err(err).
				Msg("to be fetched again when the round is complete")
			return nil
		}
		n.reportApplied(bus.Record{Subject: slot.Subject(), Data: data}, event, nil)
		progress = true
		return nil
	})
	n.backlog = unfinished && (untried || progress)
	return err
}

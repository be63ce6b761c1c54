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

// cachedPart is a part that was downloaded before it was needed, or one that this party wrote
// before a restart and has found on a remote log.
type cachedPart struct {
	digest [sha256.Size]byte // record hash, to avoid a second upload; zero if not this party's
	data   []byte            // record contents, to avoid a second download; may be nil
}

// skip tries to complete the round without reading its parts, and reports whether it did. This
// requires that the party had already passed the round before a restart.
func (n *node) skip() bool {
	return !n.ReadOnly && n.sentRound < 0 && n.Machine.Skip(func(slot schema.Slot) []byte {
		// An error just prevents skipping. If the log is failing, fetch will report it.
		head, _ := n.Log.Get(n.ctx, slot.Subject())
		return head
	})
}

// lookup passes the part in the given slot to the machine, if this party wrote it before a restart.
// On a remote log, it also restores the subsequent parts of the same message.
func (n *node) lookup(first schema.Slot) error {
	ahead, _ := bus.Window(n.Log)
	remote, contiguous := ahead > 0, true
	slots := func(yield func(schema.Slot) bool) {
		for slot := first; contiguous && slot.Part <= schema.MaxPart; slot.Part++ {
			if _, found := n.cache[slot]; found || !yield(slot) || !remote {
				return
			}
		}
	}
	return bus.GetEach(n.ctx, n.Log, slots, func(slot schema.Slot, data []byte, err error) error {
		if err != nil && !errors.Is(err, bus.ErrNone) {
			return readError(slot, err)
		}
		contiguous = contiguous && err == nil && n.Machine.Restore(slot, data)
		if remote && err == nil {
			part := cachedPart{digest: sha256.Sum256(data)}
			// Cache the contents of parts that this party will read back. The machine also keeps a
			// copy, so to save memory, cache only the start of a long message and let readAhead
			// fetch the rest.
			if (slot.To == slot.From || slot.To == schema.All) && slot.Part < MinReadAheadParts {
				part.data = data
			}
			n.cache[slot] = part
		}
		return nil
	})
}

// getEach is like getCached, but first has the machine verify and decrypt the parts in batches.
// Batches start small and grow, so that a short download does not wait for a full batch.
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
	err := n.getCached(slots, func(slot schema.Slot, data []byte, err error) error {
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

// getCached is like [bus.GetEach], but takes parts from n.cache or n.ahead where possible and
// evicts them. It preserves the order of slots, which determines who is blamed if several parts are
// invalid.
func (n *node) getCached(slots iter.Seq[schema.Slot], each func(schema.Slot, []byte, error) error) error {
	var failure error
	var queue []schema.Event // parts awaiting delivery; Raw is nil for those still downloading
	drain := func() {
		for failure == nil && len(queue) > 0 && queue[0].Raw != nil {
			failure = each(queue[0].Slot, queue[0].Raw, nil)
			queue[0].Raw = nil
			queue = queue[1:]
		}
	}
	missing := func(yield func(schema.Slot) bool) {
		for slot := range slots {
			data := n.cache[slot].data
			delete(n.cache, slot)
			queue = append(queue, schema.Event{Slot: slot, Raw: data})
			drain()
			if failure != nil || (data == nil && !yield(slot)) {
				return
			}
		}
	}
	log := n.Log
	if n.ahead != nil {
		log = n.ahead
	}
	err := bus.GetEach(n.ctx, log, missing, func(slot schema.Slot, data []byte, err error) error {
		queue = queue[1:]
		failure = each(slot, data, err)
		drain()
		return failure
	})
	return cmp.Or(err, failure)
}

// fetch reads and applies the parts in slots. Parts are normally written before the head that lists
// them, so a part that stays missing is an error. Withheld parts are written later; if one is
// missing, fetch just sets n.withheldMissing.
func (n *node) fetch(slots []schema.Slot, withheld map[schema.Slot]bool) error {
	return n.getEach(slices.Values(slots), func(slot schema.Slot, data []byte, err error) error {
		if errors.Is(err, bus.ErrNone) && withheld[slot] {
			n.withheldMissing = true
			return nil
		}
		return n.applyFetched(slot, data, err, n.ahead != nil) // the log may have changed since a read ahead
	})
}

// applyFetched handles data and err, the result of reading a part that the round needs. It reads
// the part again if it was missing, or if it differs from the head and mayBeOutdated is set.
func (n *node) applyFetched(slot schema.Slot, data []byte, err error, mayBeOutdated bool) error {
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
		if mayBeOutdated {
			return n.applyFetched(slot, nil, bus.ErrNone, false)
		}
		err = fmt.Errorf("%w: %s of %s has other bytes: %w", party.ErrMissing, slot.Subject(), slot.From, err)
	}
	n.reportApplied(bus.Record{Subject: slot.Subject(), Data: data}, event, err)
	return n.handleError(err)
}

// Replicas may lag, so the node does not warn about a missing part until replicaLag has elapsed and
// lagAttempts reads have failed.
const (
	replicaLag  = 5 * time.Second
	lagAttempts = 10
)

// failedPart tracks the failed attempts to read a missing or invalid part.
type failedPart struct {
	attempts int
	since    time.Time
}

// recordFailure counts a failed attempt to read the part in slot. It warns once per round if a part
// stays missing, since NATS reports damaged records as missing.
func (n *node) recordFailure(slot schema.Slot, err error) {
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

// prefetchTimeLimit is how long one call to prefetch keeps issuing reads. Ticks are blocked during
// the call.
const prefetchTimeLimit = 3 * time.Second

// prefetch fetches and applies parts before the round is complete. It retries missing and invalid
// parts only in rounds decided by votes, where this party's vote depends on them. Untried parts are
// fetched first, so that retries cannot starve them.
func (n *node) prefetch() error {
	attempts := func(slot schema.Slot) int { return n.failures[slot].attempts }
	due := slices.DeleteFunc(n.Machine.Prefetch(), func(slot schema.Slot) bool {
		return attempts(slot) > 0 && !n.Machine.UsesVotes()
	})
	slices.SortStableFunc(due, func(a, b schema.Slot) int { return cmp.Compare(attempts(a), attempts(b)) })
	begun, incomplete := time.Now(), ""
	var unfinished, untried, progress bool
	slots := func(yield func(schema.Slot) bool) {
		for _, slot := range due {
			if slot.From == incomplete {
				continue
			}
			if time.Since(begun) > prefetchTimeLimit {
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
			n.recordFailure(slot, err)
			incomplete = slot.From
			return nil
		}
		if err != nil {
			return readError(slot, err)
		}
		event, err := n.applyPart(slot, data)
		if err != nil {
			n.recordFailure(slot, err)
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

package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/schema"
)

// perform performs the effects that are due. While parts are being written, the machine computes
// the next one, and the node reads ahead; everything else waits for the writes.
func (n *node) perform() (err error) {
	w := &writing{node: n}
	w.ctx, w.cancel = context.WithCancel(n.ctx)
	defer w.close()
	var ahead *readingAhead
	defer func() {
		if ahead != nil {
			ahead.end(err == nil)
		}
	}()
	var fetches []schema.Slot // they come last
	withheld := make(map[schema.Slot]bool)
	for effect, err := range n.Machine.Ready() {
		part := err == nil && effect.Op == party.Append && effect.Slot.Part != schema.HeadPart
		if !part {
			if failure := w.drainTo(0); failure != nil {
				return failure
			}
		}
		switch {
		case err != nil:
			return n.settle(err)
		case effect.Op == party.Append && n.ReadOnly: // a part of an old round, which is on the log
		case part:
			if ahead == nil && n.Machine.MustSend() { // only now, since lookups come first
				ahead = n.readAhead()
			}
			err = w.begin(effect)
		case effect.Op == party.Append:
			err = n.append(effect)
		case effect.Op == party.Fetch:
			fetches = append(fetches, effect.Slot)
			withheld[effect.Slot] = effect.Withheld
		case effect.Op == party.Lookup && (n.sentRound < 0 || effect.FirstWins):
			// A restart can have left parts only in the first round in which this run sends. But a
			// replay cannot compute fresh randomness in any round.
			err = n.lookup(effect.Slot)
		case effect.Op == party.Finish:
			err = errFinished
		}
		if err != nil {
			return err
		}
	}
	if err := w.drainTo(0); err != nil {
		return err
	}
	return n.fetch(fetches, withheld)
}

func (n *node) append(effect party.Effect) error {
	return n.checkAppend(effect, n.Log.Append(n.ctx, effect.Slot.Subject(), effect.Data))
}

// checkAppend handles the result of an append.
func (n *node) checkAppend(effect party.Effect, err error) error {
	subject := effect.Slot.Subject()
	switch {
	case errors.Is(err, bus.ErrTaken):
		return n.conflict(effect, err)
	case err != nil:
		return fmt.Errorf("writing %s: %w; run the same command to resume", subject, err)
	}
	n.stats.Records++
	n.stats.Bytes += int64(len(effect.Data))
	return nil
}

// conflict returns the error for an effect whose slot holds another record.
func (n *node) conflict(effect party.Effect, err error) error {
	judged, slot := party.ErrInput, effect.Slot
	if slot.Part == schema.HeadPart || effect.FirstWins {
		there, failure := n.get(slot)
		if failure != nil {
			return errors.Join(err, failure)
		}
		judged = n.Machine.ResolveConflict(effect, there)
	}
	var aborted *party.Aborted
	switch {
	case judged == nil || errors.As(judged, &aborted):
		return judged
	case errors.Is(judged, schema.ErrUntrusted):
		return fmt.Errorf("writing %s: somebody else has written there (%w), so the session cannot continue: "+
			"check the log's write permissions: %w", slot.Subject(), judged, err)
	}
	return fmt.Errorf("writing %s: %w: %w", slot.Subject(), judged, err)
}

// recall restores a part that this party's head lists.
func (n *node) recall(slot schema.Slot) error {
	data, err := n.get(slot)
	if errors.Is(err, bus.ErrNone) {
		return fmt.Errorf("%w: %s is not there", party.ErrMissing, slot.Subject())
	}
	if err != nil {
		return readError(slot, err)
	}
	n.Machine.Restore(slot, data)
	return nil
}

// get reads a record, and tries again if it is not there: for PartTimeout, and until the deadline
// if a majority has voted to complete the round with it.
func (n *node) get(slot schema.Slot) ([]byte, error) {
	timeout := cmp.Or(n.PartTimeout, 30*time.Second)
	var ticks <-chan time.Time
	end, untilDeadline := time.Now().Add(timeout), n.majority && n.Ticks != nil
	if untilDeadline {
		ticks = n.Ticks // the clock's goroutine waits for this one
	}
	pause := time.Tick(min(timeout, 200*time.Millisecond))
	for {
		asked := time.Now()
		data, err := n.Log.Get(n.ctx, slot.Subject())
		if !errors.Is(err, bus.ErrNone) {
			return data, err
		}
		n.noteFailure(slot, err)
		end = end.Add(max(time.Since(asked)-time.Second, 0)) // an outage is no absence
		if !untilDeadline && !time.Now().Before(end) {
			return nil, err
		}
		select {
		case <-pause:
		case now, ok := <-ticks:
			if !ok {
				ticks = nil
			} else if n.deadlinePassed(now) {
				ticks, untilDeadline = nil, false
			}
		case <-n.ctx.Done():
			return nil, n.ctx.Err()
		}
	}
}

// readError returns the error for a record that could not be read.
func readError(slot schema.Slot, err error) error {
	return fmt.Errorf("reading %s: %w (nothing is lost: started again, the party goes on)", slot.Subject(), err)
}

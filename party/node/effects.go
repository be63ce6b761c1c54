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

// perform executes the machine's pending effects. Parts are written in the background while the
// machine computes the next one and the node reads ahead. Any other effect first waits for those
// writes to finish.
func (n *node) perform() error {
	w := &writeWindow{node: n}
	w.ctx, w.cancel = context.WithCancel(n.ctx)
	defer w.close()
	var fetches []schema.Slot // fetched together after all other effects
	withheld := make(map[schema.Slot]bool)
	for effect, err := range n.Machine.Ready() {
		isPartWrite := err == nil && effect.Op == party.Append && effect.Slot.Part != schema.HeadPart
		if !isPartWrite {
			if failure := w.drainTo(0); failure != nil {
				return failure
			}
		}
		switch {
		case err != nil:
			return n.handleError(err)
		case effect.Op == party.Append && n.ReadOnly: // a read-only replay writes nothing
		case isPartWrite:
			if n.Machine.MustSend() { // start now that any existing parts have been restored
				n.readAhead()
			}
			err = w.begin(effect)
		case effect.Op == party.Append:
			err = n.append(effect)
		case effect.Op == party.Fetch:
			fetches = append(fetches, effect.Slot)
			withheld[effect.Slot] = effect.Withheld
		case effect.Op == party.Lookup && (n.sentRound < 0 || effect.FirstWins):
			// Look for parts written before a restart. None are expected once this run has finished
			// sending in a round. FirstWins parts are still looked up then, because they hold
			// random data that cannot be recomputed.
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

// checkAppend handles err, the result of appending effect. It updates the statistics on success,
// and tries to resolve the conflict if the slot was taken.
func (n *node) checkAppend(effect party.Effect, err error) error {
	subject := effect.Slot.Subject()
	switch {
	case errors.Is(err, bus.ErrTaken):
		return n.resolveConflict(effect, err)
	case err != nil:
		return fmt.Errorf("writing %s: %w; run the same command to resume", subject, err)
	}
	n.stats.Records++
	n.stats.Bytes += int64(len(effect.Data))
	return nil
}

// resolveConflict handles an effect whose slot already holds a different record. It returns nil if
// that record is an acceptable substitute.
func (n *node) resolveConflict(effect party.Effect, err error) error {
	verdict, slot := party.ErrInput, effect.Slot
	if slot.Part == schema.HeadPart || effect.FirstWins {
		existing, failure := n.get(slot)
		if failure != nil {
			return errors.Join(err, failure)
		}
		verdict = n.Machine.ResolveConflict(effect, existing)
	}
	var aborted *party.Aborted
	switch {
	case verdict == nil || errors.As(verdict, &aborted):
		return verdict
	case errors.Is(verdict, schema.ErrUntrusted):
		return fmt.Errorf("writing %s: somebody else has written there (%w), so the session cannot continue: "+
			"check the log's write permissions: %w", slot.Subject(), verdict, err)
	case errors.Is(verdict, party.ErrInput) && slot.Part != schema.HeadPart: // unsigned parts have no known author
		return fmt.Errorf("writing %s: %w, or somebody else has written there "+
			"(if nothing has changed, check the log's write permissions): %w", slot.Subject(), verdict, err)
	}
	return fmt.Errorf("writing %s: %w: %w", slot.Subject(), verdict, err)
}

// restoreOwn reads back a part listed in this party's own head and passes it to the machine.
func (n *node) restoreOwn(slot schema.Slot) error {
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

// get reads the record in slot. If the record is missing, get retries for up to PartTimeout. If the
// round is decided by votes and n.Ticks is set, it retries at least until the deadline.
func (n *node) get(slot schema.Slot) ([]byte, error) {
	timeout := cmp.Or(n.PartTimeout, 30*time.Second)
	var ticks <-chan time.Time
	end, untilDeadline := time.Now().Add(timeout), n.majority && n.Ticks != nil
	if untilDeadline {
		ticks = n.Ticks // read ticks here, because runTicks is blocked while the caller holds n.mu
	}
	pause := time.Tick(min(timeout, 200*time.Millisecond))
	for {
		asked := time.Now()
		data, err := n.Log.Get(n.ctx, slot.Subject())
		if !errors.Is(err, bus.ErrNone) {
			return data, err
		}
		n.recordFailure(slot, err)
		end = end.Add(max(time.Since(asked)-time.Second, 0)) // a log outage does not count towards the timeout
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

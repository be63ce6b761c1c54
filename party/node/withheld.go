package node

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/schema"
)

// Bounds on the delay between attempts to fetch withheld parts.
const (
	minBackoff = 2 * time.Millisecond
	maxBackoff = 5 * time.Second
)

// awaitWithheld sleeps, with exponential backoff, if the last fetch found withheld parts missing. A
// withheld part is one that its sender writes only after reading all of the round's heads.
// awaitWithheld logs the members whose parts are outstanding, and ends the session at the deadline.
//
// The wait blocks both the log reader and the tick goroutine, so awaitWithheld reads n.Ticks itself
// and fold polls for aborts.
func (n *node) awaitWithheld() error {
	if !n.withheldMissing {
		n.backoff, n.reportRequested = 0, time.Time{}
		return nil
	}
	n.withheldMissing = false
	n.observe(Event{Kind: CaughtUp})
	n.backoff = min(max(2*n.backoff, minBackoff), maxBackoff)
	if n.ReadOnly {
		if err := n.lookForAborts(); err != nil || n.pendingAbort != nil {
			return err
		}
		return ErrIncomplete
	}
	if err := n.reportWithheld(); err != nil {
		return err
	}
	ticks, paused := n.Ticks, time.After(n.backoff)
	for {
		select {
		case now, ok := <-ticks:
			if !ok {
				ticks = nil // a closed channel is always ready
				continue
			}
			w := &n.clock.waiting
			if w.since.IsZero() {
				w.since, w.reported = now, now
			}
			if n.deadlinePassed(now) || Due(w.since, w.reported, now) {
				n.reportRequested = now
				return nil // fetch once more before reporting anyone as late
			}
		case <-paused:
			return nil
		case <-n.ctx.Done():
			return n.ctx.Err()
		}
	}
}

// reportWithheld logs the members whose withheld parts are missing, or ends the session if the
// deadline has passed. It does nothing unless n.reportRequested is set. The node fetches again
// between the request and the report, so that no member is blamed for a part that had already
// arrived.
func (n *node) reportWithheld() error {
	now, w := n.reportRequested, &n.clock.waiting
	n.reportRequested = time.Time{}
	if now.IsZero() {
		return nil
	}
	if m := n.Machine; n.deadlinePassed(now) {
		return n.handleError(fmt.Errorf("%w: %w %s has passed in round %d (%s), "+
			"waiting for what %s signed and did not publish",
			party.ErrMissing, party.ErrDeadline, n.Deadline.UTC().Format(time.RFC3339),
			m.Number(), m.Name(), strings.Join(m.Waiting(), ", ")))
	}
	w.reported = now
	n.reportWait(now.Sub(w.since))
	return nil
}

// lookForAborts sets n.pendingAbort if a member has aborted while withheld parts are outstanding.
// The log does not order parts relative to heads, so the abort takes precedence even if the parts
// arrive. Otherwise the outcome would depend on when the log is read.
//
// The exception is a restarted party that has already signed a head for the next round. The party
// had seen no abort when it signed, so it tries to fetch the parts first, to reach the same outcome
// as before. Its withdrawal is no such head, because it can take the place of its withheld parts.
func (n *node) lookForAborts() error {
	var abort error
	for _, name := range n.Roster.Names() {
		slot := n.Machine.Session().HeadSlot(n.Machine.Number()+1, name)
		data, err := n.Log.Get(n.ctx, slot.Subject())
		if errors.Is(err, bus.ErrNone) {
			continue
		}
		if err != nil {
			return readError(slot, err)
		}
		event, err := schema.Open(slot.Subject(), data, n.Roster)
		if err != nil {
			continue
		}
		if name == n.Machine.Self() && n.backoff == 0 && !event.Head.IsWithdrawal() {
			// Do not wait again if this party has already aborted and the deadline has passed.
			if event.Head.Abort != nil && n.deadlinePassed(n.Start) {
				n.reportRequested = n.Start
			}
			return nil
		}
		abort = cmp.Or(abort, n.abortError(event))
	}
	n.pendingAbort = abort
	return nil
}

// abortError returns a [party.Aborted] if event is a valid abort, and nil otherwise. A valid abort
// uses the session's protocol version and is at most two rounds ahead. Once an abort is pending,
// the first valid one on the log takes effect, so a later one cannot change who is blamed.
func (n *node) abortError(event schema.Event) error {
	if event.Head.Abort == nil || !n.Machine.Speaks(event.Head) {
		return nil
	}
	if event.Slot.Round > n.Machine.Number()+2 {
		return nil
	}
	abort := event.Head.Abort
	return &party.Aborted{By: event.Slot.From, Culprit: abort.Culprit, Reason: abort.Reason, Code: abort.Code}
}

// awaitAbort ends the run with n.pendingAbort if the log reader has been at the end of the log for
// replicaLag without delivering an abort.
func (n *node) awaitAbort(now time.Time) error {
	if n.clock.abortSince.IsZero() || !n.clock.caughtUp {
		n.clock.abortSince = now
	}
	if now.Sub(n.clock.abortSince) < replicaLag {
		return nil
	}
	return n.pendingAbort
}

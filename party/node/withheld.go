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

// The shortest and the longest time between two attempts to fetch withheld parts.
const (
	shortPause = 2 * time.Millisecond
	longPause  = 5 * time.Second
)

// awaitWithheld pauses if members have not written their withheld parts yet. They do so as soon as
// they have read all heads. The node logs the names of members that do not, and the session ends
// at the deadline.
//
// The log's reader waits here, and so does the clock's goroutine. That is why this function reads the
// ticks, and fold looks for aborts.
func (n *node) awaitWithheld() error {
	if !n.withheld {
		n.pause, n.asked = 0, time.Time{}
		return nil
	}
	n.withheld = false
	n.observe(Event{Kind: CaughtUp})
	n.pause = min(max(2*n.pause, shortPause), longPause)
	if n.ReadOnly {
		if err := n.lookForAborts(); err != nil || n.abort != nil {
			return err
		}
		return ErrIncomplete
	}
	if err := n.reportWithheld(); err != nil {
		return err
	}
	paused := time.After(n.pause)
	for {
		select {
		case now := <-n.Ticks:
			w := &n.clock.waiting
			if w.since.IsZero() {
				w.since, w.reported = now, now
			}
			if n.deadlinePassed(now) || Due(w.since, w.reported, now) {
				n.asked = now
				return nil // to look once more before anybody is named
			}
		case <-paused:
			return nil
		case <-n.ctx.Done():
			return n.ctx.Err()
		}
	}
}

// reportWithheld names the members that are awaited, or ends the session, if the time for that came
// before the parts were last looked for.
func (n *node) reportWithheld() error {
	now, w := n.asked, &n.clock.waiting
	n.asked = time.Time{}
	if now.IsZero() {
		return nil
	}
	if m := n.Machine; n.deadlinePassed(now) {
		return n.settle(fmt.Errorf("%w: %w %s has passed in round %d (%s), "+
			"waiting for what %s signed and did not publish",
			party.ErrMissing, party.ErrDeadline, n.Deadline.UTC().Format(time.RFC3339),
			m.Number(), m.Name(), strings.Join(m.Waiting(), ", ")))
	}
	w.reported = now
	n.reportWait(now.Sub(w.since))
	return nil
}

// lookForAborts sets n.abort if a member has ended the session while withheld parts are awaited.
// Parts have no place in the order of the log, so an abort counts first, whenever the log is read.
//
// A party that has itself signed a head of the next round did so before it saw an abort. After a
// restart it looks for the parts first again, and so finds what it found then.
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
		if name == n.Machine.Self() && n.pause == 0 {
			if event.Head.Abort != nil && n.deadlinePassed(n.Start) { // it has waited for them before
				n.asked = n.Start
			}
			return nil
		}
		abort = cmp.Or(abort, n.abortIn(event))
	}
	n.abort = abort
	return nil
}

// abortIn returns the error for a head that aborts the current round or the next one, else nil.
// Once an abort is known, the first such record on the log counts, so that a later one cannot change
// who is blamed.
func (n *node) abortIn(event schema.Event) error {
	if event.Head.Abort == nil || !n.Machine.Speaks(event.Head) {
		return nil
	}
	if event.Slot.Round > n.Machine.Number()+2 {
		return nil
	}
	abort := event.Head.Abort
	return &party.Aborted{By: event.Slot.From, Culprit: abort.Culprit, Reason: abort.Reason, Code: abort.Code}
}

// awaitAbort ends the run with the abort that is known, if the log's reader does not come to any.
func (n *node) awaitAbort(now time.Time) error {
	if n.clock.abortSince.IsZero() || !n.clock.caughtUp {
		n.clock.abortSince = now
	}
	if now.Sub(n.clock.abortSince) < replicaLag {
		return nil
	}
	return n.abort
}

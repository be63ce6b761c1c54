package node

import (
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
	if n.ReadOnly {
		return ErrIncomplete
	}
	if err := n.reportWithheld(); err != nil {
		return err
	}
	n.pause = min(max(2*n.pause, shortPause), longPause)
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

// readAborts applies the abort of a member that has ended the session meanwhile.
func (n *node) readAborts() error {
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
		if err != nil || event.Head.Abort == nil || !n.Machine.Speaks(event.Head) {
			continue // the reader will come to it
		}
		if err := n.Machine.Apply(event); err != nil {
			return err
		}
	}
	return nil
}

package node

import (
	"context"
	"fmt"
	"slices"
	"sort"
	"strings"
	"time"

	"riskprop/party"
	"riskprop/schema"
)

// The time between two reports of the same wait. Ticks are up to a second apart.
const (
	firstReminder = 9 * time.Second
	lastReminder  = time.Hour
)

// Due reports whether it is time to report a wait again: the longer it lasts, the less often.
func Due(since, reported, now time.Time) bool {
	return now.Sub(reported) >= min(max(firstReminder, reported.Sub(since)/2), lastReminder)
}

// clockInterval is the time between two requests for the log's time.
const clockInterval = 30 * time.Second

// spareTicks is how many ticks without a backlog end a download. Until then, a lagging replica may
// only have interrupted it.
const spareTicks = 5

// clock is what a node knows of time.
type clock struct {
	caughtUp  bool      // everything on the log has been read
	aborted   int       // one more than the round in which this run has aborted
	voted     int       // number of the last vote of this run
	observing time.Time // when the deadline had passed and the session went on without this party
	asked     time.Time // when the log last said that the deadline has not passed, by this party's clock

	abortSince time.Time // the first tick at the end of the log with an abort that it has not delivered
	waiting
}

// waiting is the wait for heads in one round.
type waiting struct {
	since    time.Time // the first tick
	reported time.Time // the last report
	enough   time.Time // the first tick with the heads of a majority, or the last that saw a member at work
	over     time.Time // the first tick at which the others were not waited for any more
	spare    int       // ticks until the download counts as ended

	signed  party.Set             // the members whose head is there
	written map[party.Message]int // the parts of missing members that were on the log at the last look
}

// watch calls tick for every value of Ticks, until the session has ended.
func (n *node) watch(cancel context.CancelCauseFunc) {
	for {
		select {
		case now, ok := <-n.Ticks:
			if !ok {
				return
			}
			if err := n.locked(func() error { return n.tick(now) }); err != nil {
				cancel(err)
				return
			}
		case <-n.ctx.Done():
			return
		}
	}
}

// tick acts on the time if this party has read everything, has sent its head, and waits for others.
func (n *node) tick(now time.Time) error {
	if n.abort != nil {
		return n.awaitAbort(now)
	}
	m := n.Machine
	if n.Connected != nil && !n.Connected() {
		n.clock.caughtUp = false // until it has been read to its end again
	}
	stale := !n.clock.caughtUp || (n.Current != nil && !n.Current())
	if stale || n.sentRound < m.Number() || m.MustSend() || n.ctx.Err() != nil {
		return nil
	}
	w := &n.clock.waiting
	if w.since.IsZero() {
		w.since, w.reported = now, now
	}
	waits := m.Enough()
	if waits {
		var err error
		if waits, err = n.waitForVotes(now); err != nil {
			return err
		}
	} else if n.backlog {
		if err := n.prefetch(); err != nil {
			return err
		}
	}
	patient := m.Majority() && now.Sub(w.since) < n.Grace // the round may have begun after the deadline
	if !waits && (n.clock.aborted > 0 || !n.clock.observing.IsZero() || (!patient && n.deadlinePassed(now))) {
		if err := n.giveUp(now); err != nil || !m.Observing() {
			return err
		}
	}
	if Due(w.since, w.reported, now) {
		w.reported = now
		n.reportWait(now.Sub(w.since))
	}
	return nil
}

// deadlinePassed reports whether the deadline has passed, by this party's clock and by the log's.
func (n *node) deadlinePassed(now time.Time) bool {
	if n.Deadline.IsZero() || now.Before(n.Deadline) {
		return false
	}
	if n.Now == nil {
		return true
	}
	// Abs: the clock may have been set back
	if asked := n.clock.asked; !asked.IsZero() && now.Sub(asked).Abs() < clockInterval {
		return false
	}
	told, err := n.Now(n.ctx)
	if err != nil {
		n.Logger.Warn().Err(err).
			Msg("the deadline has passed by this machine's clock; cannot get the log's time")
		return true
	}
	if !told.Before(n.Deadline) {
		return true
	}
	if n.clock.asked.IsZero() {
		n.Logger.Warn().Float64("ahead_seconds", now.Sub(told).Seconds()).Time("deadline", n.Deadline).
			Msg("this machine's clock is ahead of the log's, by which the deadline has not passed; continuing: " +
				"set the clock, preferably with NTP")
	}
	n.clock.asked = now
	return false
}

// late reports whether this party would join the session after its deadline.
func (n *node) late() bool {
	m := n.Machine
	return m.Number() == 0 && m.MustSend() && n.deadlinePassed(n.Start)
}

// waitForVotes votes when everything is there that this party lacked, or when its grace is over. If
// the round is still not decided after another grace, the run ends with the result that this party
// holds. waitForVotes returns false if it holds none.
func (n *node) waitForVotes(now time.Time) (bool, error) {
	w := &n.clock.waiting
	if w.enough.IsZero() {
		w.enough = now
		n.othersAtWork() // what is there by now does not extend the grace
	}
	// While this party is still downloading, it is not the others who are late.
	w.spare = max(w.spare-1, 0)
	if n.backlog {
		w.spare = spareTicks
	}
	expired := func() bool { return w.over.IsZero() && now.Sub(w.enough) >= n.Grace && w.spare == 0 }
	if expired() && n.othersAtWork() {
		w.enough = now
	}
	if expired() || (w.over.IsZero() && n.deadlinePassed(now)) {
		w.over = now
	}
	if err := n.prefetch(); err != nil {
		return true, err
	}
	if err := n.vote(!w.over.IsZero()); err != nil {
		return true, err
	}
	if w.over.IsZero() || now.Sub(w.over) < n.Grace {
		return true, nil
	}
	_, err := n.hold(nil)
	return false, err
}

// othersAtWork reports whether an awaited member has written further parts since the last call.
// Parts are not signed, but the plan bounds their number, and so the delay.
func (n *node) othersAtWork() (working bool) {
	w, awaited := &n.clock.waiting, n.Machine.Waiting()
	if w.written == nil {
		w.written = make(map[party.Message]int)
	}
	for _, message := range n.Machine.Round().Plan().Messages {
		parts, known := schema.Parts(message.Max, message.Width), w.written[message]
		missing := !w.signed.Has(message.From) && slices.Contains(awaited, n.Roster.Member(message.From).Name)
		if !missing || parts < 2 || !n.canRead(message) {
			continue
		}
		more := sort.Search(parts-known, func(i int) bool {
			slot := n.partOf(message, known+i)
			data, err := n.Log.Get(n.ctx, slot.Subject())
			if err == nil && len(data) <= schema.MaxRecord {
				n.found[slot] = foundPart{data: data}
			}
			return err != nil
		})
		w.written[message] = known + more
		working = working || more > 0
	}
	return working
}

// vote appends the vote of this party that is due. With overdue it does not wait for the members
// that it lacks.
func (n *node) vote(overdue bool) error {
	effect, due := n.Machine.Vote(overdue)
	if !due || effect.Slot.Round <= n.clock.voted {
		return nil
	}
	n.clock.voted = effect.Slot.Round
	return n.append(effect)
}

// hold ends the run with the result that this party holds. It returns false if this party holds
// none. cause is the error that ended the session, or nil.
func (n *node) hold(cause error) (held bool, err error) {
	if !n.Machine.Majority() {
		return false, nil
	}
	for more := true; more; more = n.backlog {
		if err := n.prefetch(); err != nil {
			return false, err // started again, the party tries again
		}
	}
	if !n.Machine.Done() && !n.Machine.Hold() {
		return false, nil
	}
	n.Logger.Warn().AnErr("cause", cause).Msg("the members did not end the session together; this party has its result")
	return true, n.reportRounds()
}

// giveUp appends an abort after the deadline. Whether it ends the session is decided by the log,
// which may hold another member's head before it. If the session goes on without this party, the
// others may still come to their result, and this party with them. So it reads on for another
// grace. Started again later, it finds the result.
func (n *node) giveUp(now time.Time) error {
	m := n.Machine
	late := fmt.Errorf("%w %s has passed in round %d (%s), waiting for %s", party.ErrDeadline,
		n.Deadline.UTC().Format(time.RFC3339), m.Number(), m.Name(), strings.Join(m.Waiting(), ", "))
	if m.Observing() {
		if n.clock.observing.IsZero() {
			n.clock.observing = now
		}
		if now.Sub(n.clock.observing) >= n.Grace {
			return &party.Aborted{By: m.Self(), Reason: late.Error(), Code: schema.AbortDeadline}
		}
		return nil
	}
	effect, ok := m.AbortFor(late)
	if !ok || n.clock.aborted > m.Number() {
		return nil
	}
	n.Logger.Warn().Int("round", m.Number()).Strs("awaited", m.Waiting()).
		Msg("the deadline has passed: aborting the session")
	n.clock.aborted = m.Number() + 1
	return n.append(effect)
}

// reportWait reports for whom this party has been waiting, and how long. What it has sent itself,
// and the log has yet to pass on, is no reason to wait for others.
func (n *node) reportWait(waited time.Duration) {
	self := func(name string) bool { return name == n.Machine.Self() }
	awaited := slices.DeleteFunc(n.Machine.Waiting(), self)
	if len(awaited) == 0 {
		return
	}
	n.Logger.Info().Int("round", n.Machine.Number()).Str("name", n.Machine.Name()).Strs("awaited", awaited).
		Float64("seconds", waited.Seconds()).Msg("waiting")
	n.observe(Event{Kind: Waiting, Awaited: awaited, Duration: waited})
}

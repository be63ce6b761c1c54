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

// Bounds on the interval between reports that the party is still waiting. A report may be up to a
// second late, because the time is only checked on each tick of Config.Ticks.
const (
	minReportInterval = 9 * time.Second
	maxReportInterval = time.Hour
)

// Due reports whether an ongoing wait should be reported again, given the times of its start
// (since) and of its last report (reported). Reports become less frequent as the wait lengthens.
func Due(since, reported, now time.Time) bool {
	return now.Sub(reported) >= min(max(minReportInterval, reported.Sub(since)/2), maxReportInterval)
}

// clockInterval is how long to wait before querying the log's clock again.
const clockInterval = 30 * time.Second

// backlogTicks is the number of consecutive ticks without a prefetch backlog after which a download
// is considered finished. A shorter pause may be due to a lagging replica.
const backlogTicks = 5

// clock holds a node's state for timeouts and the deadline.
type clock struct {
	caughtUp bool // whether the log has been read to its end
	aborted  int  // 1 + the round in which this run wrote a deadline abort; 0 if none
	voted    int  // Slot.Round of this run's last vote; prevents duplicate votes
	// observingSince is when giveUp first found that this party had left the session and that the
	// others were continuing without it. It is zero until then.
	observingSince time.Time
	lastQuery      time.Time // local time at which the log last reported a time before the deadline

	abortSince time.Time // when awaitAbort began waiting at the end of the log
	waiting
}

// waiting tracks this party's wait for other members in the current round.
type waiting struct {
	since         time.Time // when the wait began
	reported      time.Time // when the wait was last reported
	graceStart    time.Time // start of the grace period for late members; reset if one has made progress
	graceEnd      time.Time // when the grace period or the deadline expired; zero until then
	downloadTicks int       // ticks left until this party's download is considered finished

	signed  party.Set             // members whose head has been applied
	written map[party.Message]int // number of parts seen so far, for each message from a late member
}

// runTicks calls tick for each value from n.Ticks until the run ends or the channel is closed. If
// tick fails, it cancels the run.
func (n *node) runTicks(cancel context.CancelCauseFunc) {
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

// tick handles the grace period, the deadline and progress reports, once this party has read the
// whole log and sent its head. If n.pendingAbort is set, it only calls awaitAbort.
func (n *node) tick(now time.Time) error {
	if n.pendingAbort != nil {
		return n.awaitAbort(now)
	}
	m := n.Machine
	if n.Connected != nil && !n.Connected() {
		n.clock.caughtUp = false // records may be missed while disconnected
	}
	stale := !n.clock.caughtUp || (n.Current != nil && !n.Current())
	if stale || n.sentRound < m.Number() || m.MustSend() || n.ctx.Err() != nil {
		return nil
	}
	w := &n.clock.waiting
	if w.since.IsZero() {
		w.since, w.reported = now, now
	}
	awaitingVotes := m.HasEnoughHeads()
	if awaitingVotes {
		var err error
		if awaitingVotes, err = n.waitForVotes(now); err != nil {
			return err
		}
	} else if n.backlog {
		if err := n.prefetch(); err != nil {
			return err
		}
	}
	// A round decided by votes gets a full grace period before this party gives up, since the round
	// may have begun after the deadline.
	inGrace := m.UsesVotes() && now.Sub(w.since) < n.Grace
	gaveUp := n.clock.aborted > 0 || !n.clock.observingSince.IsZero()
	if !awaitingVotes && (gaveUp || (!inGrace && n.deadlinePassed(now))) {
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

// deadlinePassed reports whether the deadline has passed according to both the local clock (now)
// and the log's clock. If the log's clock is unavailable, the local clock decides.
func (n *node) deadlinePassed(now time.Time) bool {
	if n.Deadline.IsZero() || now.Before(n.Deadline) {
		return false
	}
	if n.Now == nil {
		return true
	}
	// Rate-limit the queries. Abs handles a local clock that has been set back.
	if asked := n.clock.lastQuery; !asked.IsZero() && now.Sub(asked).Abs() < clockInterval {
		return false
	}
	logTime, err := n.Now(n.ctx)
	if err != nil {
		n.Logger.Warn().Err(err).
			Msg("the deadline has passed by this machine's clock; cannot get the log's time")
		return true
	}
	if !logTime.Before(n.Deadline) {
		return true
	}
	if n.clock.lastQuery.IsZero() {
		n.Logger.Warn().Float64("ahead_seconds", now.Sub(logTime).Seconds()).Time("deadline", n.Deadline).
			Msg("this machine's clock is ahead of the log's, by which the deadline has not passed; continuing: " +
				"set the clock, preferably with NTP")
	}
	n.clock.lastQuery = now
	return false
}

// joinsLate reports whether this party would be joining the session after its deadline.
func (n *node) joinsLate() bool {
	m := n.Machine
	return m.Number() == 0 && m.MustSend() && n.deadlinePassed(n.Start)
}

// waitForVotes casts this party's vote once it has all messages, or once the grace period or the
// deadline has expired. It reports whether to keep waiting. If the round is still undecided after a
// second grace period, it tries to finish the session locally and returns false.
func (n *node) waitForVotes(now time.Time) (bool, error) {
	w := &n.clock.waiting
	if w.graceStart.IsZero() {
		w.graceStart = now
		n.othersProgressed() // take a baseline, so that existing parts do not extend the grace period
	}
	// Do not treat the others as late while this party is still downloading.
	w.downloadTicks = max(w.downloadTicks-1, 0)
	if n.backlog {
		w.downloadTicks = backlogTicks
	}
	expired := func() bool { return w.graceEnd.IsZero() && now.Sub(w.graceStart) >= n.Grace && w.downloadTicks == 0 }
	if expired() && n.othersProgressed() {
		w.graceStart = now
	}
	if expired() || (w.graceEnd.IsZero() && n.deadlinePassed(now)) {
		w.graceEnd = now
	}
	if err := n.prefetch(); err != nil {
		return true, err
	}
	if err := n.vote(!w.graceEnd.IsZero()); err != nil {
		return true, err
	}
	if w.graceEnd.IsZero() || now.Sub(w.graceEnd) < n.Grace {
		return true, nil
	}
	_, err := n.finishLocally(nil)
	return false, err
}

// othersProgressed reports whether a member whose head is missing has written more parts since the
// last call. Such parts extend the grace period although they are unsigned. The delay is bounded,
// because the round's plan limits the number of parts.
func (n *node) othersProgressed() (working bool) {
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
			slot := n.partSlot(message, known+i)
			data, err := n.Log.Get(n.ctx, slot.Subject())
			if err == nil && len(data) <= schema.MaxRecord {
				n.cache[slot] = cachedPart{data: data}
			}
			return err != nil
		})
		w.written[message] = known + more
		working = working || more > 0
	}
	return working
}

// vote publishes this party's next vote, if there is one. If overdue is true, it votes even though
// some members' messages are missing.
func (n *node) vote(overdue bool) error {
	effect, due := n.Machine.Vote(overdue)
	if !due || effect.Slot.Round <= n.clock.voted {
		return nil
	}
	n.clock.voted = effect.Slot.Round
	return n.append(effect)
}

// finishLocally tries to compute the result from the available messages, without waiting for the
// other members; see [party.Machine.FinishAlone]. On success it returns true and errFinished. cause
// is the error that ended the session, if any, and is only logged.
func (n *node) finishLocally(cause error) (held bool, err error) {
	if !n.Machine.UsesVotes() {
		return false, nil
	}
	for more := true; more; more = n.backlog {
		if err := n.prefetch(); err != nil {
			return false, err // the party retries after a restart
		}
	}
	if !n.Machine.Done() && !n.Machine.FinishAlone() {
		return false, nil
	}
	n.Logger.Warn().AnErr("cause", cause).Msg("the members did not end the session together; this party has its result")
	return true, n.syncRound()
}

// giveUp publishes an abort because the deadline has passed. Whether that ends the session depends
// on log order, since another member's head may be stored first.
//
// If the others continue without this party, the party can still obtain their result, so giveUp
// waits one more grace period before returning an error. A later result is picked up after a
// restart.
func (n *node) giveUp(now time.Time) error {
	m := n.Machine
	late := fmt.Errorf("%w %s has passed in round %d (%s), waiting for %s", party.ErrDeadline,
		n.Deadline.UTC().Format(time.RFC3339), m.Number(), m.Name(), strings.Join(m.Waiting(), ", "))
	if m.Observing() {
		if n.clock.observingSince.IsZero() {
			n.clock.observingSince = now
		}
		if now.Sub(n.clock.observingSince) >= n.Grace {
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

// reportWait reports which members this party is waiting for, and for how long. It omits the party
// itself, whose own records may not have come back from the log yet.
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

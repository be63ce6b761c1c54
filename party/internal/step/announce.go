package step

import (
	"cmp"
	"slices"

	"riskprop/party/month"
	"riskprop/schema"
)

const renewal = month.Lease * 2 / 3 // age at which a waiting bank repeats its event

// announce makes sure that the log has the bank's state before nextStep is performed. It returns an
// Announce step while the event is due, a Save step while the record lacks the announcement, and
// otherwise nextStep.
func (s Snapshot) announce(state schema.MonthState, session string, nextStep Step) Step {
	return s.publish(s.Terms.Event(state, session, s.Now), nextStep)
}

// publish is like announce, for an event that the caller has built.
func (s Snapshot) publish(event schema.MonthEvent, nextStep Step) Step {
	if s.due(event, nextStep.Kind.Ends()) {
		return Step{Kind: Announce, Event: event}
	}
	announced := Announcement{event.State, event.Session}
	if s.Record.Announced != announced && s.Mode == Run && s.Record.Exists() {
		record := s.Record
		record.Announced = announced
		return Step{Kind: Save, Record: record}
	}
	return nextStep
}

// due reports whether an event should be written, because it tells the other banks something new or
// renews an old event. The events of a waiting bank are throttled, unless final says that the call
// ends with this one.
func (s Snapshot) due(event schema.MonthEvent, final bool) bool {
	repeats := func(other schema.MonthEvent) bool {
		valid := !s.renews(other.State) || s.fresh(other)
		other.Time = event.Time
		return valid && other == event
	}
	last := s.Fold.Last(s.Self)
	switch {
	case repeats(last):
		return false
	case final, !month.Waits(event.State):
		return !repeats(s.Announced)
	case repeats(s.Announced) && month.Waits(last.State):
		return false // another process of the bank wrote since, and the two would alternate for ever
	case s.Terms.Spare > 0 && !month.Waits(last.State):
		return true // or the bank would have no heartbeats, and be left out
	}
	return !s.Fold.Throttled(s.Self, s.Now)
}

// renews reports whether the bank must repeat the event for a state before its lease ends. A paused
// bank does so only if the month could otherwise go on without it.
func (s Snapshot) renews(state schema.MonthState) bool {
	return month.Waits(state) && (state != schema.MonthPaused || s.Terms.Spare > 0)
}

// fresh reports whether an event is too recent to need renewal. An event far in the future is not
// fresh, since the clock was then set back. A bank whose clock is slow renews sooner, since its
// events lapse sooner for the others.
func (s Snapshot) fresh(event schema.MonthEvent) bool {
	lag := min(max(0, -s.Skew), month.ClockTolerance)
	return max(s.Now+lag-event.Time, event.Time-s.Now) < renewal
}

// conclude ends the call with lastStep, and first announces the bank's final state if there is a
// connection. It tries to connect only to correct a different state that the bank announced
// earlier. So a bank that has announced nothing needs neither the servers nor its identity.
func (s Snapshot) conclude(state schema.MonthState, lastStep Step) Step {
	session := cmp.Or(lastStep.Session, s.Terms.Session)
	announced := s.Record.Announced
	switch {
	case s.Mode != Run:
		return lastStep
	case s.Fold != nil:
		return s.announce(state, session, lastStep)
	case announced == Announcement{}, announced == Announcement{state, session}, s.Unreachable:
		return lastStep
	}
	return Step{Kind: TryConnect}
}

// stop takes back the bank's readiness, but only once in a lease: a supervisor may restart the
// call again and again.
func (s Snapshot) stop() Step {
	if slices.Contains(s.Fold.Recent(s.Self, s.Now), schema.MonthStopped) {
		return Step{Kind: Stop}
	}
	return s.conclude(schema.MonthStopped, Step{Kind: Stop})
}

package step

import (
	"cmp"
	"slices"

	"riskprop/party/month"
	"riskprop/schema"
)

const renewal = month.Lease * 2 / 3 // age at which a waiting bank repeats its event

// announce returns the step that puts the bank's state on the log, or then if it is there.
func (s Snapshot) announce(state schema.MonthState, session string, then Step) Step {
	return s.publish(s.Terms.Event(state, session, s.Now), then)
}

// publish is announce for a whole event.
func (s Snapshot) publish(event schema.MonthEvent, then Step) Step {
	if s.due(event, then.Kind.Ends()) {
		return Step{Kind: Announce, Event: event}
	}
	announced := Announcement{event.State, event.Session}
	if s.Record.Announced != announced && s.Mode == Run && s.Record.Exists() {
		record := s.Record
		record.Announced = announced
		return Step{Kind: Save, Record: record}
	}
	return then
}

// due reports whether an event says something new. The last event of a call is never throttled.
func (s Snapshot) due(event schema.MonthEvent, final bool) bool {
	says := func(other schema.MonthEvent) bool {
		valid := !s.renews(other.State) || s.fresh(other)
		other.Time = event.Time
		return valid && other == event
	}
	last := s.Fold.Last(s.Self)
	switch {
	case says(last):
		return false
	case final, !month.Waits(event.State):
		return !says(s.Announced)
	case says(s.Announced) && month.Waits(last.State):
		return false // a twin has spoken since, and the two would take turns for ever
	case s.Terms.Spare > 0 && !month.Waits(last.State):
		return true // or the bank would have no heartbeats, and be left out
	}
	return !s.Fold.Throttled(s.Self, s.Now)
}

// renews reports whether the bank repeats an event. A pause needs that only as a sign of life.
func (s Snapshot) renews(state schema.MonthState) bool {
	return month.Waits(state) && (state != schema.MonthPaused || s.Terms.Spare > 0)
}

// fresh reports whether an event needs no renewal. The clock may have been set back.
func (s Snapshot) fresh(event schema.MonthEvent) bool {
	return max(s.Now-event.Time, event.Time-s.Now) < renewal
}

// conclude ends the call with a step. A bank that has told the others of an earlier state first
// corrects that, if it can. Any other needs neither the servers nor its identity.
func (s Snapshot) conclude(state schema.MonthState, end Step) Step {
	session := cmp.Or(end.Session, s.Terms.Session)
	announced := s.Record.Announced
	switch {
	case s.Mode != Run:
		return end
	case s.Fold != nil:
		return s.announce(state, session, end)
	case announced == Announcement{}, announced == Announcement{state, session}, s.Unreachable:
		return end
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

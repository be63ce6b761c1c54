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
	event := schema.MonthEvent{
		Month: s.Terms.Month, State: state, Session: session,
		Edition: s.Terms.Edition, Terms: s.Terms.Digest, Time: s.Now,
	}
	if s.due(event) {
		return Step{Kind: Announce, Event: event}
	}
	announced := Announcement{state, session}
	if s.Record.Announced != announced && s.Mode == Run && s.Record.Exists() {
		record := s.Record
		record.Announced = announced
		return Step{Kind: Save, Record: record}
	}
	return then
}

// due reports whether an event says something new.
func (s Snapshot) due(event schema.MonthEvent) bool {
	says := func(other schema.MonthEvent) bool {
		valid := !lapses(other.State) || s.fresh(other)
		other.Time = event.Time
		return valid && other == event
	}
	last := s.Fold.Last(s.Self)
	switch {
	case says(last):
		return false
	case !waits(event.State):
		return !says(s.Announced)
	case says(s.Announced) && waits(last.State):
		return false // a twin has spoken since, and the two would take turns for ever
	}
	return !s.Fold.Throttled(s.Self, s.Now)
}

func lapses(state schema.MonthState) bool {
	return state == schema.MonthReady || state == schema.MonthStarting
}

func waits(state schema.MonthState) bool { return lapses(state) || state == schema.MonthPaused }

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

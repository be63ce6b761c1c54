package step

import (
	"cmp"
	"slices"

	"riskprop/party/month"
	"riskprop/schema"
)

const renewal = month.Lease * 2 / 3 // age in seconds at which a waiting bank republishes its event

// announce publishes state, if necessary, before nextStep is performed. It returns an Announce step
// if shouldPublish calls for an event, a Save step if s.Record.Announced needs updating, and
// otherwise nextStep.
func (s Snapshot) announce(state schema.MonthState, session string, nextStep Step) Step {
	return s.publish(s.Terms.Event(state, session, s.Now), nextStep)
}

// publish is like announce, for an event that the caller has built.
func (s Snapshot) publish(event schema.MonthEvent, nextStep Step) Step {
	if s.shouldPublish(event, nextStep.Kind.Ends()) {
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

// shouldPublish reports whether event should be published because it tells the other banks
// something new or renews an expiring event. A waiting bank's events are rate-limited unless final
// is set, which means that the invocation is about to end.
func (s Snapshot) shouldPublish(event schema.MonthEvent, final bool) bool {
	repeats := func(other schema.MonthEvent) bool {
		valid := !s.needsRenewal(other.State) || s.fresh(other)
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
		return false // stop two processes of this bank from repeatedly overriding each other's events
	case s.Terms.Spare > 0 && !month.Waits(last.State):
		// A waiting bank must publish this event before it can send heartbeats. Without them, it
		// may be omitted.
		return true
	}
	return !s.Fold.Throttled(s.Self, s.Now)
}

// needsRenewal reports whether an event with the given state must be republished within
// [month.Lease] seconds. A paused bank republishes only if the terms allow the month to run without
// some members.
func (s Snapshot) needsRenewal(state schema.MonthState) bool {
	return month.Waits(state) && (state != schema.MonthPaused || s.Terms.Spare > 0)
}

// fresh reports whether event is too recent to need renewal. An event far in the future means that
// the clock was set back, and is not fresh. A bank with a slow clock renews earlier, because the
// others see its events expire earlier.
func (s Snapshot) fresh(event schema.MonthEvent) bool {
	lag := min(max(0, -s.Skew), month.ClockTolerance)
	return max(s.Now+lag-event.Time, event.Time-s.Now) < renewal
}

// conclude ends the invocation with lastStep. In Run mode, a connected bank first announces the
// given state. A disconnected bank tries to connect only if it must correct an earlier
// announcement, so a bank that has announced nothing needs neither the servers nor its identity.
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

// stop ends a cancelled invocation. It announces "stopped" at most once every [month.Lease]
// seconds, because a supervisor may restart the process repeatedly.
func (s Snapshot) stop() Step {
	if slices.Contains(s.Fold.Recent(s.Self, s.Now), schema.MonthStopped) {
		return Step{Kind: Stop}
	}
	return s.conclude(schema.MonthStopped, Step{Kind: Stop})
}

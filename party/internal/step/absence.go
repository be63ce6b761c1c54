package step

import (
	"riskprop/party/month"
	"riskprop/schema"
)

// spared returns the banks without which this one would run the month: all that it has not heard
// from for a grace, or none if the terms do not allow that. A bank that has sent scores in an
// earlier run spares none, since the difference of the two runs would show the absent banks' part.
// Nor does one with a wrong clock, which cannot tell whether start_by has passed.
func (s Snapshot) spared() schema.Members {
	if unheard := s.Fold.Unheard(s.Self); s.Terms.Allows(unheard, s.Now) && len(s.Sent) == 0 && !s.WrongClock {
		return unheard
	}
	return 0
}

// deserted returns the members of the current attempt that have fallen silent, provided that another
// attempt can do without them. Otherwise it is better to wait, since a restarted bank resumes.
func (s Snapshot) deserted(view month.View) schema.Members {
	over := view.Phase == month.PhaseSpent || s.Fold.Attempt(view.Session).Closed()
	if over || view.Names(month.Sent, month.Done) != nil || s.Sending || s.Late {
		return 0
	}
	absent, _ := s.Fold.Absent(view.Session)
	return s.spared() &^ absent
}

// offer returns the event of a bank that waits for the current attempt.
func (s Snapshot) offer(view month.View) schema.MonthEvent {
	event := s.Terms.Event(schema.MonthReady, view.Session, s.Now)
	absent, fixed := s.Fold.Absent(view.Session)
	if !fixed {
		absent = s.spared()
	}
	last := s.Fold.Last(s.Self)
	stands := s.is(view, month.Starting) && s.fresh(last) && last.Absent == absent
	if stands || view.OthersReady(append(absent.Names(s.Terms.Members), s.Self)...) {
		event.State = schema.MonthStarting
		event.Absent = absent
	}
	return event
}

// Pulse returns the schedule of a bank's heartbeats. With a wrong clock it does not begin them: the
// others would follow before start_by, and by then have slowed down, which lengthens the grace.
func (c Call) Pulse(fold *month.Fold, bank string, view month.View) month.Pulse {
	pulse := fold.Pulse(bank, view)
	if c.WrongClock && pulse.From != 0 {
		return month.Pulse{}
	}
	return pulse
}

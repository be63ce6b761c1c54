package step

import (
	"riskprop/party/month"
	"riskprop/schema"
)

// omittable returns the banks that have been silent for a full grace period, if the terms allow
// running without them.
//
// No bank may be omitted if this bank sent scores in an earlier run of the month, because comparing
// the runs would reveal the absent banks' contribution. The same applies if this bank's clock is
// wrong, because it cannot then tell whether Terms.StartBy has passed.
func (s Snapshot) omittable() schema.Members {
	if unheard := s.Fold.Unheard(s.Self); s.Terms.Allows(unheard, s.Now) && len(s.Sent) == 0 && !s.WrongClock {
		return unheard
	}
	return 0
}

// dropouts returns the members of the current attempt that have gone silent. It returns none if a
// new attempt could not run without them, since it is then better to wait for them to come back.
func (s Snapshot) dropouts(view month.View) schema.Members {
	over := view.Phase == month.PhaseSpent || s.Fold.Attempt(view.Session).Closed()
	if over || view.Names(month.Sent, month.Done) != nil || s.Sending || s.Late {
		return 0
	}
	absent, _ := s.Fold.Absent(view.Session)
	return s.omittable() &^ absent
}

// readyEvent returns the "ready" or "starting" event to publish while waiting for the current
// attempt.
func (s Snapshot) readyEvent(view month.View) schema.MonthEvent {
	event := s.Terms.Event(schema.MonthReady, view.Session, s.Now)
	absent, fixed := s.Fold.Absent(view.Session)
	if !fixed {
		absent = s.omittable()
	}
	last := s.Fold.Last(s.Self)
	alreadyStarting := s.hasStanding(view, month.Starting) && s.fresh(last) && last.Absent == absent
	if alreadyStarting || view.OthersReady(append(absent.Names(s.Terms.Members), s.Self)...) {
		event.State = schema.MonthStarting
		event.Absent = absent
	}
	return event
}

// Pulse returns bank's heartbeat schedule. If the local clock is wrong, the schedule is empty until
// a heartbeat appears on the log. This keeps the bank from starting before Terms.StartBy, which
// would make the others start too. Heartbeats slow down over time, so an early start would lengthen
// the grace period.
func (c Call) Pulse(fold *month.Fold, bank string, view month.View) month.Pulse {
	pulse := fold.Pulse(bank, view)
	if c.WrongClock && pulse.From != 0 {
		return month.Pulse{}
	}
	return pulse
}

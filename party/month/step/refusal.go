package step

import (
	"riskprop/party/month"
	"riskprop/schema"
)

// unbind returns a step that detaches the data from a session that rejected them because it was
// begun with different data. That can happen after a backup is restored. Detached data can be
// rebuilt, so the user only has to put back the original inputs to recover.
func (s Snapshot) unbind() Step {
	r := s.Record
	r.Session = ""
	r.Attempt.Session = s.Refused
	return Step{Kind: Save, Record: r}
}

// isOver reports whether session was aborted or continues without this bank.
func (s Snapshot) isOver(session string) bool {
	return s.Fold.Attempt(session).Closed() || s.Fold.LeavesOut(session, s.Self)
}

// afterRefusal returns the next step after a session (s.Refused) rejects the bank's data. If the
// data are outdated and can be rebuilt now, that is the next step. Otherwise the invocation fails,
// leaving any "sent" or "done" announcement in place.
func (s Snapshot) afterRefusal() Step {
	next, _ := s.dataStep()
	fail := Step{Kind: Fail}
	if !s.Broken {
		fail.Session = s.Refused
	}
	switch {
	case next.Kind == Prepare, next.Kind == Reuse:
		next.Session = s.Refused
		return next
	case s.hasStanding(s.Fold.View(s.Now), month.Sent, month.Done):
		return fail
	}
	return s.conclude(schema.MonthFailed, fail)
}

// mayResume reports whether the local record shows an attempt that might be resumed despite
// unaccepted alarms. It returns false once the bank has announced "alarm", which means that an
// earlier invocation found nothing to resume. isResuming makes the final check against the log.
func (s Snapshot) mayResume() bool {
	return s.Mode == Run && s.Terms.Owns(s.Record.Attempt.Session) && s.Record.Announced.State != schema.MonthAlarm
}

// isResuming reports whether the bank has already written to the current attempt and can continue
// it. The attempt accepts only its original data, so alarms need no second review.
func (s Snapshot) isResuming() bool {
	begun := s.Record.Attempt.Session
	return s.Fold != nil && s.Fold.View(s.Now).Session == begun && s.Fold.Seat(begun, s.Self).Heads > 0 &&
		!s.isOver(begun)
}

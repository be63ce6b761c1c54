package step

import (
	"riskprop/party/month"
	"riskprop/schema"
)

// unbind frees the data from a session that has refused them, as after a restore with other inputs.
// They then follow the inputs again, so that putting these back is enough.
func (s Snapshot) unbind() Step {
	r := s.Record
	r.Session = ""
	r.Attempt.Session = s.Refused
	return Step{Kind: Save, Record: r}
}

// over reports whether a session has been aborted, or goes on without the bank.
func (s Snapshot) over(session string) bool {
	return s.Fold.Attempt(session).Closed() || s.Fold.LeavesOut(session, s.Self)
}

// afterRefusal makes the data anew if the inputs have changed, for the same session. Otherwise the
// call fails, and does not take back what the bank has announced about its scores.
func (s Snapshot) afterRefusal() Step {
	next, _ := s.makeData()
	fail := Step{Kind: Fail}
	if !s.Broken {
		fail.Session = s.Refused
	}
	switch {
	case next.Kind == Prepare, next.Kind == Reuse:
		next.Session = s.Refused
		return next
	case s.is(s.Fold.View(s.Now), month.Sent, month.Done):
		return fail
	}
	return s.conclude(schema.MonthFailed, fail)
}

// mayResume reports whether the bank has begun an attempt that it might still resume, in which case
// its alarms need no person. Only the log can settle that (see resumes), so the call should
// connect. If the bank has announced the alarm, an earlier call already read the log and found
// nothing to resume.
func (s Snapshot) mayResume() bool {
	return s.Mode == Run && s.Terms.Owns(s.Record.Attempt.Session) && s.Record.Announced.State != schema.MonthAlarm
}

// resumes reports whether new data are for an attempt in which the bank has written already. That
// attempt accepts only the data with which it began, so their alarms need no person again.
func (s Snapshot) resumes() bool {
	begun := s.Record.Attempt.Session
	return s.Fold != nil && s.Fold.View(s.Now).Session == begun && s.Fold.Seat(begun, s.Self).Heads > 0 &&
		!s.over(begun)
}

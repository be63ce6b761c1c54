package step

import (
	"slices"

	"riskprop/party/month"
	"riskprop/schema"
)

const hour = 60 * 60

// After a failure with unchanged exports and terms, the pause doubles from failurePause. Beyond
// [month.FreeAttempts], any attempt is followed by a pause that doubles from attemptPause. So
// neither a lasting fault nor a member that keeps aborting fills the log with key generations.
const (
	failurePause = 12 * hour
	attemptPause = hour / 4
	maxPause     = 96 * hour
)

// agree waits with checked data until the current attempt may begin.
func (s Snapshot) agree() Step {
	view := s.Fold.View(s.Now)
	session := view.Session
	left := s.Ended == session || s.Unusable == session
	seat := s.Fold.Seat(session, s.Self)
	closed := s.Fold.Attempt(session).Closed()
	active := s.is(view, month.Ready, month.Starting, month.Paused, month.Running, month.Sent, month.Done)
	absent := s.is(view, month.Absent)
	_, fixed := s.Fold.Absent(session)
	switch {
	case s.Stopping:
		return s.stop()
	case absent && s.Fold.Scored(view) && view.Phase != month.PhaseSpent:
		return s.conclude(schema.MonthAbsent, Step{Kind: LeftOut, Session: session})
	case seat.Heads > 0 && !left && !(closed && seat.Differs) && s.Mode == Run && !s.is(view, month.Ahead) && !absent:
		return s.bind(session) // a twin or the command party has begun it
	case s.Late:
		return Step{Kind: Late}
	case s.spent(view) && s.Terms.Spare > 0 && !s.Fold.Scored(view):
		// A liar could take back its claim, and have the month go on while this call has ended.
		return s.conclude(schema.MonthPaused, Step{Kind: Spent, Session: session})
	case s.spent(view):
		return s.conclude(schema.MonthStopped, Step{Kind: Spent, Session: session})
	case s.WrongClock:
		return s.conclude(schema.MonthFailed, Step{Kind: Clock})
	case s.Mode == DryRun && (active || absent):
		return Step{Kind: Checked, Session: session} // another call speaks for the bank
	case s.Mode == DryRun:
		return s.announce(schema.MonthChecked, session, Step{Kind: Checked, Session: session})
	}
	wait := Step{Kind: Wait, Session: session}
	switch {
	case absent: // a further attempt would include it
		return s.announce(schema.MonthReady, session, wait)
	case s.awaitsRemedy(view) && s.Ended == s.Record.Attempt.Session:
		return s.announce(schema.MonthPaused, session, Step{Kind: Fail, Session: s.Ended})
	case s.awaitsRemedy(view), s.pauses(attemptPause, s.begun(view)-month.FreeAttempts):
		return s.announce(schema.MonthPaused, session, wait)
	case !s.Terms.Retries && !s.Fold.Noted(s.Self) && s.Announced.State == "":
		return Step{Kind: Note}
	case fixed && s.deserted(view) != 0:
		return Step{Kind: Withdraw, Session: session, Absent: s.deserted(view)}
	case view.MayBegin():
		return s.bind(session)
	}
	return s.publish(s.offer(view), wait)
}

// is reports whether this bank has one of some standings.
func (s Snapshot) is(view month.View, standings ...month.Standing) bool {
	return slices.Contains(standings, view.StandingOf(s.Self))
}

// spent reports whether no attempt is left. The bank's own claim does not count: its files know
// better, and its next event replaces the claim.
func (s Snapshot) spent(view month.View) bool {
	claims := func(standings ...month.Standing) int {
		return len(slices.DeleteFunc(view.Names(standings...), func(name string) bool { return name == s.Self }))
	}
	if !s.Fold.Attempt(view.Session).Closed() {
		missed := view.Phase == month.PhaseDone && s.Fold.Seat(view.Session, s.Self).Heads == 0
		return missed || claims(month.Spent) > s.Terms.Threshold
	}
	return claims(month.Sent, month.Done, month.Spent) > 0 || !s.Terms.Owns(s.Terms.SessionOf(view.Attempt+1))
}

// awaitsRemedy reports whether the bank's last attempt has failed, and nothing suggests that the
// cause is gone. A bank that is ready for the next attempt has seen a reason to try.
func (s Snapshot) awaitsRemedy(view month.View) bool {
	last := s.Record.Attempt
	unchanged := last.Terms == s.termsDigest() && last.Export == s.Record.Export
	if !unchanged || !s.Fold.Attempt(last.Session).Failed() || view.Names(month.Ready, month.Starting) != nil {
		return false
	}
	failures := 0
	for _, attempt := range view.Closed {
		if attempt.Failed() {
			failures++
		}
	}
	return s.Ended == last.Session || s.pauses(failurePause, failures)
}

// begun counts the closed attempts in which the bank has written.
func (s Snapshot) begun(view month.View) (n int) {
	for _, attempt := range view.Closed {
		n += min(1, s.Fold.Seat(attempt.Session, s.Self).Heads)
	}
	return n
}

// pauses reports whether the nth of some doubling pauses lasts, from the start of the last attempt.
func (s Snapshot) pauses(first int64, n int) bool {
	if n < 1 {
		return false
	}
	elapsed := s.Now - s.Record.Attempt.Time // negative if the clock was set back
	return elapsed >= 0 && elapsed < min(first<<min(n-1, 16), maxPause)
}

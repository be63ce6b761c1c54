package step

import (
	"slices"

	"riskprop/party/month"
	"riskprop/party/month/alarm"
	"riskprop/schema"
)

const hour = 60 * 60

// Backoff between attempts, in seconds. If an attempt fails and the export and terms are unchanged,
// the bank pauses for failurePause, doubled for each further failure. After more than
// [month.FreeAttempts] aborted attempts, it pauses whatever the cause, starting at attemptPause and
// doubling likewise. This stops a persistent fault or a repeatedly aborting member from filling the
// log with key generations.
const (
	failurePause = 12 * hour
	attemptPause = hour / 4
	maxPause     = 96 * hour
)

// agree returns the next step for a bank that has validated its data and must agree with the others
// on starting an attempt.
func (s Snapshot) agree() Step {
	view := s.Fold.View(s.Now)
	session := view.Session
	left := s.Ended == session || s.Unusable == session
	seat := s.Fold.Seat(session, s.Self)
	closed := s.Fold.Attempt(session).Closed()
	active := s.hasStanding(view, month.Ready, month.Starting, month.Paused, month.Running, month.Sent, month.Done)
	absent := s.hasStanding(view, month.Absent)
	_, fixed := s.Fold.Absent(session)
	switch {
	case s.Stopping:
		return s.stop()
	case absent && s.Fold.Scored(view) && view.Phase != month.PhaseSpent:
		return s.conclude(schema.MonthAbsent, Step{Kind: LeftOut, Session: session})
	case seat.Heads > 0 && !left && !(closed && seat.Differs) && s.Mode == Run &&
		!s.hasStanding(view, month.Ahead) && !absent:
		return s.bind(session) // already begun by a concurrent invocation or "riskprop party"
	case s.Late:
		return Step{Kind: Late}
	case s.outOfAttempts(view) && s.Terms.Spare > 0 && !s.Fold.Scored(view):
		// A malicious party may have falsely claimed that no attempt is left. It could retract the
		// claim after this invocation exits, and the month would run without this bank. Announce
		// "paused", which makes the others wait longer before omitting the bank.
		return s.conclude(schema.MonthPaused, Step{Kind: Spent, Session: session})
	case s.outOfAttempts(view):
		return s.conclude(schema.MonthStopped, Step{Kind: Spent, Session: session})
	case s.Terms.Outdated: // checked after bind, through which a bank recovers the results that it has lost
		return s.conclude(schema.MonthFailed, Step{Kind: Outdated})
	case s.WrongClock:
		return s.conclude(schema.MonthFailed, Step{Kind: Clock})
	case s.Mode == DryRun && (active || absent):
		return Step{Kind: Checked, Session: session} // do not override another invocation's announcement
	case s.Mode == DryRun:
		return s.announce(schema.MonthChecked, session, Step{Kind: Checked, Session: session})
	}
	wait := Step{Kind: Wait, Session: session}
	switch {
	case absent: // stay ready in case there is another attempt
		return s.announce(schema.MonthReady, session, wait)
	case s.newKeyAlarms(view) != nil:
		r := s.Record
		r.Alarms = slices.Concat(r.Alarms, s.newKeyAlarms(view))
		r.Accepted = ""
		return Step{Kind: Save, Record: r}
	case s.awaitsRemedy(view) && s.Ended == s.Record.Attempt.Session:
		return s.announce(schema.MonthPaused, session, Step{Kind: Fail, Session: s.Ended})
	case s.awaitsRemedy(view), s.inBackoff(attemptPause, s.attemptsBegun(view)-month.FreeAttempts):
		return s.announce(schema.MonthPaused, session, wait)
	case fixed && s.dropouts(view) != 0:
		return Step{Kind: Withdraw, Session: session, Absent: s.dropouts(view)}
	case view.MayBegin():
		return s.bind(session)
	}
	return s.publish(s.readyEvent(view), wait)
}

// newKeyAlarms returns the alarms about abandoned keys that the record does not have yet. They
// follow from the log, so neither a restart nor new data can avoid them.
func (s Snapshot) newKeyAlarms(view month.View) (alarms alarm.List) {
	for _, a := range view.Alarms {
		if view.Review && !s.Record.Alarms.Contains(a) {
			alarms = append(alarms, a)
		}
	}
	return alarms
}

// hasStanding reports whether this bank's standing is in standings.
func (s Snapshot) hasStanding(view month.View, standings ...month.Standing) bool {
	return slices.Contains(standings, view.StandingOf(s.Self))
}

// outOfAttempts reports whether this bank has no attempt left in the month. The state that the bank
// itself last announced is ignored: its local files are authoritative, and its next event will
// replace that state.
func (s Snapshot) outOfAttempts(view month.View) bool {
	claims := func(standings ...month.Standing) int {
		return len(slices.DeleteFunc(view.Names(standings...), func(name string) bool { return name == s.Self }))
	}
	if !s.Fold.Attempt(view.Session).Closed() {
		missed := view.Phase == month.PhaseDone && s.Fold.Seat(view.Session, s.Self).Heads == 0
		return missed || claims(month.Spent) > s.Terms.Threshold
	}
	return claims(month.Sent, month.Done, month.Spent) > 0 || !s.Terms.Owns(s.Terms.SessionOf(view.Attempt+1))
}

// awaitsRemedy reports whether the bank should pause because its last attempt failed. The pause
// ends early if the export, the terms or allow_different_amounts change or any bank is ready again,
// since the fault may then have been fixed. A person's review of the attempt takes the place of the
// pause.
func (s Snapshot) awaitsRemedy(view month.View) bool {
	last := s.Record.Attempt
	unchanged := last.Terms == s.termsDigest() && last.Export == s.Record.Export &&
		last.DifferentAmounts == s.DifferentAmounts
	if !unchanged || !s.Fold.Attempt(last.Session).Failed() || view.Names(month.Ready, month.Starting) != nil {
		return false
	}
	failures := 0
	for _, attempt := range view.Closed {
		if attempt.Session == last.Session && attempt.Warning != "" && view.Review {
			return false
		}
		if attempt.Failed() {
			failures++
		}
	}
	return s.Ended == last.Session || s.inBackoff(failurePause, failures)
}

// attemptsBegun counts the aborted attempts in which the bank wrote a head.
func (s Snapshot) attemptsBegun(view month.View) (n int) {
	for _, attempt := range view.Closed {
		n += min(1, s.Fold.Seat(attempt.Session, s.Self).Heads)
	}
	return n
}

// inBackoff reports whether the bank must still pause before another attempt. The pause is measured
// from the start of the last attempt. Its length in seconds is first * 2^(n-1), up to maxPause.
// There is no pause if n < 1.
func (s Snapshot) inBackoff(first int64, n int) bool {
	if n < 1 {
		return false
	}
	elapsed := s.Now - s.Record.Attempt.Time // negative if the clock was set back
	return elapsed >= 0 && elapsed < min(first<<min(n-1, 16), maxPause)
}

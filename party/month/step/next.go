package step

import (
	"encoding/hex"
	"slices"

	"riskprop/party/month"
	"riskprop/schema"
)

// Next returns the next step of a bank in a month.
func Next(s Snapshot) Step {
	if s.Mode == History {
		return s.history()
	}
	if !slices.Contains(s.Terms.Members, s.Self) {
		return Step{Kind: Idle}
	}
	bound := s.Record.Session
	if bound != "" && !s.committed(bound) && s.Mode == Run {
		return s.attempt(bound)
	}
	if s.Terms.Owns(bound) && s.committed(bound) {
		return s.finish(bound)
	}
	if bound == "" && s.Refused != "" && (slices.Contains(s.Sent, s.Refused) || !s.isOver(s.Refused)) {
		return s.afterRefusal()
	}
	if s.Kept != "" && s.Mode == Run {
		return Step{Kind: Restore, Session: s.Kept}
	}
	sent := slices.IndexFunc(s.Sent, s.Terms.Owns)
	switch {
	case sent >= 0 && s.Record.Training != "" && bound == "" && s.Mode == Run:
		return s.bind(s.Sent[sent]) // "riskprop party" ran the session, or the folder was recreated
	case sent < 0 && s.MaxRuns > 0 && len(s.Sent) >= s.MaxRuns:
		return s.conclude(schema.MonthSpent, Step{Kind: OverLimit})
	}
	if next, needed := s.dataStep(); needed {
		return next
	}
	return s.agree()
}

// committed reports whether the bank may have sent scores in the session to which its data are
// bound. Release 0.3.0 recorded progress only on the log, so its sessions count as committed until
// the log has shown otherwise.
func (s Snapshot) committed(bound string) bool {
	unknown := s.Record.Attempt.Session != bound && s.Barred != bound
	return slices.Contains(s.Sent, bound) || s.Record.Finished() || unknown
}

// reusable reports whether the prepared data can be used although their export has been deleted. A
// run must already have used the data, since an export deleted before any run may have been wrong.
// The bank codes, if recorded, must also be unchanged.
func (s Snapshot) reusable() bool {
	r := s.Record
	used := r.Scored == r.Export || (r.Session != "" && s.committed(r.Session))
	return used && (r.Codes == "" || r.Codes == s.Inputs.Codes)
}

// inputs returns a copy of s.Inputs. If the export is missing but the prepared data are reusable,
// the export digest is taken from s.Record.
func (s Snapshot) inputs() Inputs {
	in := s.Inputs
	if in.Export == "" && s.reusable() {
		in.Export = s.Record.Export
	}
	return in
}

// stale reports whether the inputs could not be processed, or have changed since the data were
// prepared.
func (s Snapshot) stale() bool {
	r := s.Record
	return s.Broken || s.inputs() != Inputs{r.Export, r.Codes, r.Training, r.Visible}
}

// history returns the next step in History mode, which keeps an earlier month's data up to date
// with its export. Data that are bound to a session are left unchanged. Unaccepted alarms may be
// the fault of the month before, so they are checked again when that one changes.
func (s Snapshot) history() Step {
	switch r := s.Record; {
	case r.Session != "":
		return Step{Kind: Usable}
	case s.Broken:
		return Step{Kind: Fail}
	case s.Inputs.Export != "" && (s.Inputs.Export != r.Export || (s.NewHistory && r.AwaitsPerson())):
		return Step{Kind: Prepare, Inputs: Inputs{Export: s.Inputs.Export}}
	case !r.Exists():
		return Step{Kind: NoExport}
	case r.AwaitsPerson():
		return Step{Kind: Alarm}
	}
	return Step{Kind: Usable}
}

// dataStep returns the next step in preparing the data for a new attempt. needed is false once they
// are ready.
func (s Snapshot) dataStep() (next Step, needed bool) {
	in := s.inputs()
	awaited := in.Export == "" || s.Uploading
	unscreened := s.Record.Checks < CurrentChecks && s.Inputs.Export != ""
	outdated := s.stale() || s.Damaged || s.Record.Session != "" || unscreened
	switch {
	case s.Broken:
		return s.conclude(schema.MonthFailed, Step{Kind: Fail}), true
	case awaited && s.Late:
		return Step{Kind: Late}, true
	case awaited:
		return s.conclude(schema.MonthExport, Step{Kind: NoExport}), true
	case s.Mode == Run && s.Record.Finished() && s.Record.Announced.State == schema.MonthDone:
		// The month is being repeated, so new events will supersede this bank's "done" event.
		// Change the record to "sent", so that "done" is published again if the finished run's data
		// are restored.
		kept := s.Record
		kept.Announced.State = schema.MonthSent
		return Step{Kind: Save, Record: kept}, true
	case outdated && s.Inputs.Export == "":
		return Step{Kind: Reuse, Inputs: in}, true
	case outdated:
		return Step{Kind: Prepare, Inputs: in}, true
	case s.Record.AwaitsPerson() && s.mayResume() && s.Fold == nil && !s.Unreachable:
		return Step{Kind: TryConnect}, true
	case s.Record.AwaitsReview() && s.Terms.Spare > 0 && !s.isResuming():
		// A malicious member can raise this alarm at every bank. Announce "paused", so that the
		// first banks to accept it do not run the month without the others at once.
		return s.conclude(schema.MonthPaused, Step{Kind: Alarm}), true
	case s.Record.AwaitsPerson() && !s.isResuming():
		return s.conclude(schema.MonthAlarm, Step{Kind: Alarm}), true
	case s.Fold == nil && s.Mode == Run && s.Terms.Spare > 0 && month.Waits(s.Record.Announced.State):
		return Step{Kind: Connect}, true // start heartbeats first: loading can outlast the grace period
	}
	return Step{Kind: Load}, !s.Loaded
}

// bind returns a step that binds the data to session by updating the record. The bank must do this
// before it writes to the session. If the terms allow absent members, it must first connect to
// learn who is absent.
func (s Snapshot) bind(session string) Step {
	var absent schema.Members
	if s.Fold != nil {
		absent, _ = s.Fold.Absent(session)
	} else if s.Terms.Spare > 0 {
		return Step{Kind: Connect}
	}
	r := s.Record
	r.Session = session
	r.Attempt = Attempt{session, s.Terms.Edition, s.termsDigest(), r.Export, s.Now, absent, s.DifferentAmounts}
	return Step{Kind: Save, Record: r}
}

func (s Snapshot) termsDigest() string { return hex.EncodeToString(s.Terms.Digest[:]) }

// attempt decides whether to continue or leave a session in which the bank has not sent scores.
func (s Snapshot) attempt(session string) Step {
	if s.Fold == nil {
		return Step{Kind: Connect}
	}
	absent, _ := s.Fold.Absent(session)
	begun := s.Record.Attempt
	otherTerms := begun.Terms != s.termsDigest() || begun.Absent != absent || s.Fold.Seat(session, s.Self).Differs
	view := s.Fold.View(s.Now)
	current := view.Session == session
	// If the log says that the bank has sent scores, the local record of that may have been lost.
	// The only way to find out is to resume the session.
	mayHaveSent := s.hasStanding(view, month.Sent, month.Done) && !s.Sending
	// A returning bank must not resume an attempt that the others have abandoned.
	givenUp := s.Terms.Spare > 0 && !current && !s.Fold.Attempt(session).Failed()
	inputsChanged := s.stale() && !mayHaveSent
	outdated := otherTerms || inputsChanged || s.Unusable == session || s.Barred == session || givenUp
	canContinue := !outdated && s.Ended != session
	closed := s.Fold.Attempt(session).Closed()
	scoresSent := current && s.Fold.Scored(view)
	switch {
	case current && otherTerms && s.hasStanding(view, month.Done):
		return s.finish(session) // the bank has lost its records, and the terms were changed afterwards
	case s.Barred == session && s.Terms.Outdated:
		return s.conclude(schema.MonthFailed, Step{Kind: Outdated, Session: session})
	case canContinue && current && s.dropouts(view) != 0:
		return Step{Kind: Withdraw, Session: session, Absent: s.dropouts(view)}
	case canContinue:
		return Step{Kind: TakePart, Session: session, Absent: absent}
	case closed && !(otherTerms && s.owesAbort(session)), s.Fold.LeavesOut(session, s.Self):
		released := s.Record
		released.Session = ""
		if s.Fold.Attempt(session).Failed() || !s.Terms.Retries {
			released.Failed = session
		}
		return Step{Kind: Save, Record: released}
	case s.Refused == session && scoresSent:
		return s.unbind()
	case s.Ended != session && scoresSent:
		return s.conclude(schema.MonthFailed, Step{Kind: Hold, Session: session})
	}
	return Step{Kind: Withdraw, Session: session}
}

// owesAbort reports whether this bank must add its own abort to an attempt that is already aborted.
// That is needed if the first abort came from a member that has changed its identity since the
// session began. An audit rejects that abort, because the new key is not on the session's roster.
func (s Snapshot) owesAbort(session string) bool {
	own := s.Fold.Seat(session, s.Self)
	return s.Fold.Seat(session, s.Fold.Attempt(session).EndedBy).Former && own.Heads > 0 && !own.Aborted
}

// finish continues a session in which the bank may have sent scores, under the session's original
// terms.
func (s Snapshot) finish(session string) Step {
	next := Step{Kind: TakePart, Session: session}
	known := s.Record.Attempt.Session == session
	if known {
		next.Edition = s.Record.Attempt.Edition
		next.Absent = s.Record.Attempt.Absent
	}
	switch {
	case s.Results && s.Record.Finished():
		return s.conclude(schema.MonthDone, Step{Kind: Done, Session: session})
	case s.Fold == nil:
		return Step{Kind: Connect}
	case s.Mode == DryRun:
		return Step{Kind: Checked, Session: session}
	}
	differs := s.Fold.Seat(session, s.Self).Differs
	switch {
	case s.Ended == session, s.Barred == session, s.Unusable == session && differs:
		return s.conclude(schema.MonthSpent, Step{Kind: Spent, Session: session})
	case s.Refused == session && !s.Record.Finished():
		return s.unbind()
	case s.Unusable == session:
		return Step{Kind: Fail, Session: session}
	case s.Sending && (!known || s.stale() || differs || s.Record.Attempt.Terms != s.termsDigest()):
		return Step{Kind: Hold, Session: session}
	}
	last := s.Fold.Last(s.Self)
	final := last.Session == session && (last.State == schema.MonthDone || last.State == schema.MonthSpent)
	if slices.Contains(s.Sent, session) && !final {
		return s.announce(schema.MonthSent, session, next)
	}
	return next
}

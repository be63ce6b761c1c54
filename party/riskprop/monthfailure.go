package riskprop

import (
	"cmp"
	"encoding/hex"
	"errors"
	"fmt"

	"riskprop/party"
	"riskprop/party/bank/store"
	"riskprop/party/config"
	"riskprop/party/human"
	"riskprop/party/month"
	"riskprop/party/month/step"
	"riskprop/party/riskprop/internal/inputs"
	"riskprop/schema"
)

// monthFailure holds what is known when an invocation of Month.Run ends without a result, and
// words the cause and the remedy.
type monthFailure struct {
	*Month
	month   store.Month
	dir     string // the month's data folder
	session string // most recent session id named by a step
	terms   config.Terms
	view    func() month.View // requires that the log has been read

	repeat string // advice on how to have the month repeated
	clock  string // comparison of this machine's clock with the log's

	dataErr, inputErr, sessionErr error // see monthWork
}

// explain returns the error for a step that ends the invocation without a result.
func (f monthFailure) explain(s step.Snapshot, last step.Step) error {
	switch {
	case last.Kind == step.Late:
		return f.explainLate(s)
	case last.Kind == step.Outdated, last.Kind == step.Hold && f.view().Outdated:
		cause := cmp.Or(f.terms.Notice(), last.Session+" was begun in a session version that can no longer start")
		return fmt.Errorf("%s: %s", cause, s.Terms.UpgradeAdvice(f.view()))
	case last.Kind == step.Clock:
		return fmt.Errorf("%s, so %s is not ready for %s: set the clock, preferably with NTP, "+
			"and run riskprop monthly again. If it is correct, ask the operator to set the servers' clocks, "+
			"or retry once most banks have run riskprop monthly with clocks that agree with yours",
			f.clock, s.Self, f.month)
	case last.Kind == step.OverLimit:
		return fmt.Errorf("%s has sent scores for %s in %s, so %s would exceed max_runs: %s",
			s.Self, f.month, human.List(s.Sent), f.Session.ID, f.repeat)
	case last.Kind == step.LeftOut && f.view().HasLaterEdition():
		return fmt.Errorf("%w, in %s. Another bank claims a later edition of the invitation: join the latest, "+
			"or %s may be excluded next month too", ErrAbsent, last.Session, s.Self)
	case last.Kind == step.LeftOut:
		return fmt.Errorf("%w, which was not ready in time for %s or stopped responding. "+
			"It has sent no scores and can take part again next month", ErrAbsent, last.Session)
	case last.Kind == step.Spent:
		return fmt.Errorf("%w; %w: %s", f.whySpent(s, last.Session), ErrSpent, f.repeat)
	case last.Session == "":
		return cmp.Or(f.dataErr, f.inputErr)
	case last.Session == s.Refused:
		return f.sessionErr
	case last.Session == s.Unusable:
		return fmt.Errorf("%w. Restore %s and the configuration as they were when %s began, or %s",
			f.sessionErr, f.dir, last.Session, f.repeat)
	case last.Kind == step.Hold:
		return fmt.Errorf("%w: %s has started and cannot be replaced by another attempt, so no scores will be sent: "+
			"undo the change, or %s", f.whyHeld(s), last.Session, f.repeat)
	}
	return fmt.Errorf("%w. No score was sent: fix the cause, and the next run of riskprop monthly will start a "+
		"new session", f.sessionErr)
}

// whyHeld returns the reason for a step.Hold: which input or terms have changed or become
// unreadable since the attempt began.
func (f monthFailure) whyHeld(s step.Snapshot) error {
	switch {
	case f.inputErr != nil:
		return f.inputErr
	case s.Record.Visible && !s.Inputs.Visible:
		return fmt.Errorf("%s no longer has learn: true with reports: visible", f.configFile)
	case s.Record.Attempt.Terms != hex.EncodeToString(s.Terms.Digest[:]):
		return errors.New("the terms of the month have changed")
	case s.Inputs.Training != s.Record.Training:
		return errors.New("the labels, the experience files, the settings or an earlier month have changed")
	}
	return fmt.Errorf("the mapping, or the name or content of a file in %s, has changed",
		inputs.ExportDir(f.Config, f.month))
}

func (f monthFailure) explainLate(s step.Snapshot) error {
	deadline := f.Session.Deadline.Format(human.Time)
	advice := f.lateAdvice(s)
	switch aborted, _ := errors.AsType[*party.Aborted](f.sessionErr); {
	case aborted != nil && aborted.Code == schema.AbortDeadline:
		return fmt.Errorf("%w: %s", f.sessionErr, advice)
	case s.Fold == nil:
		return fmt.Errorf("%w: %s has no complete export, and %s ended at %s: %s",
			ErrLate, inputs.ExportDir(f.Config, f.month), f.session, deadline, advice)
	case f.DryRun:
		return fmt.Errorf("the deadline of %s passed at %s: %s", f.session, deadline, advice)
	}
	view := s.Fold.View(s.Terms.Deadline)
	if awaited, _ := awaitedBy(f.Config.Name, view); awaited != nil && !view.HasLaterEdition() {
		deadline += ", while waiting for " + human.List(awaited)
	}
	return fmt.Errorf("%w (deadline %s): %s", ErrLate, deadline, advice)
}

// lateAdvice tells how the month can still run after its deadline.
func (f monthFailure) lateAdvice(s step.Snapshot) string {
	switch {
	case len(s.Sent) > 0:
		return f.repeat
	case s.Fold == nil:
		return "if no bank has sent scores for it, " + s.Terms.ExtensionAdvice(s.Now)
	}
	if view := s.Fold.View(max(s.Now, s.Terms.Deadline+1)); view.Phase == month.PhaseExpired {
		return view.Action
	}
	return f.repeat
}

func (f monthFailure) whySpent(s step.Snapshot, session string) error {
	switch attempt := s.Fold.Attempt(session); {
	case session == s.Ended, session == s.Barred, session == s.Unusable && !attempt.Closed():
		return f.sessionErr
	case attempt.Closed():
		return fmt.Errorf("%s aborted %s: %q", attempt.EndedBy, session, attempt.Reason)
	}
	return fmt.Errorf("these banks say that they have already sent their scores for %s: %s",
		f.month, human.List(s.Fold.View(s.Now).Names(month.Sent, month.Done, month.Spent)))
}

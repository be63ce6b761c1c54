package register

import (
	"slices"

	"riskprop/party/audit/internal/heads"
	"riskprop/party/config"
)

// checkEarlierRuns marks a row as incomplete if a repeat follows a session of which no source has a
// run. That session may never have run, or a restore may have lost it. An honest consortium repeats
// a month that it has missed, so this is no deviation.
func (b *builder) checkEarlierRuns(r *Row) {
	for _, t := range b.repeatedTerms(r) {
		accounts := func(e *Entry) bool { // under version 1, a session has only one attempt
			return e.isAttemptOf(t) && (e.Run || e.Status == heads.StatusLost || (t.Version == 1 && e.hasEnded()))
		}
		if slices.ContainsFunc(r.Sessions, accounts) {
			continue
		}
		r.Incomplete = true
		if r.Basis == BasisExports {
			b.result.Notes.addf("%s was repeated, and its row counts only the exported runs: "+
				"export any run of %s with --session.", r.Month, t.Session.ID)
			continue
		}
		b.result.Notes.addf("%s was repeated, and no log shows a run of %s: either it never ran, or it is lost. "+
			"A bank that has records of that run lists it as lost in its own register.", r.Month, t.Session.ID)
	}
}

// repeatedTerms returns the terms of the sessions that a month's repeats follow, oldest first. A
// repeat that has run counts even if a later edition has undone it.
func (b *builder) repeatedTerms(r *Row) (list []config.Terms) {
	history := b.survey.History(r.Month)
	var ids []string
	for i, t := range history {
		ran := slices.ContainsFunc(r.Sessions, func(e *Entry) bool { return e.Run && e.isAttemptOf(t) })
		if ids == nil && (i == 0 || ran) {
			ids = b.survey.known.Invitation.EarlierRuns(r.Month, t.Session.ID)
		}
	}
	for _, id := range ids {
		if at := slices.IndexFunc(history, func(t config.Terms) bool { return t.Session.ID == id }); at >= 0 {
			list = append(list, history[at])
		}
	}
	return list
}

// mayBeStale reports whether a month's log is known only from heads that may have been saved while
// the month was open. The operator saves them as it deletes the log. A bank saves them as it
// forgets the month, which can then run only if the terms spare a bank.
func (b *builder) mayBeStale(r *Row) bool {
	deadline := r.Agreed.Session.Deadline
	isFinal := func(s *Source) bool {
		switch {
		case s.LogName != r.Log:
			return false
		case s.Saved == nil, s.Saved.Saver == b.survey.known.Operator.Name:
			return true
		}
		byBank := slices.Contains(r.Members, s.Saved.Saver) && r.Agreed.Spare() == 0
		return byBank || (!deadline.IsZero() && s.lastStored.After(deadline))
	}
	return b.survey.hasLog(r.Log) && !slices.ContainsFunc(b.survey.logs, isFinal)
}

// isUnattested reports whether a log may never have existed: the invitation gives it no first month,
// other logs follow it, and no source has it or a consent to its deletion.
func (b *builder) isUnattested(log config.Log) bool {
	return log.From == "" && log.Until != "" && !b.survey.hasLog(log.Name) && b.survey.consents[log.Name] == nil
}

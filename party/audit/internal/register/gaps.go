package register

import (
	"slices"

	"riskprop/party/audit/internal/heads"
	"riskprop/party/config"
)

// checkEarlierRuns marks r as incomplete if its month was repeated and no source shows what became
// of an earlier session. That session either never ran or was lost when the log was restored. This
// is not a deviation, because honest consortia also repeat months that they missed.
func (b *builder) checkEarlierRuns(r *Row) {
	for _, t := range b.repeatedTerms(r) {
		accountsForRun := func(e *Entry) bool {
			onlyAttemptEnded := t.Version == 1 && e.hasEnded() // version 1 allows one attempt per session
			return e.isAttemptOf(t) && (e.Run || e.Status == heads.StatusLost || onlyAttemptEnded)
		}
		if slices.ContainsFunc(r.Sessions, accountsForRun) {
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

// repeatedTerms returns the terms of the sessions superseded by repeats of r's month, oldest first.
// A repeat that ran is considered even if a later edition withdrew it.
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

// mayBeStale reports whether a run of r's month could be missing because r's log is available only
// as saved heads. A heads file is considered final if:
//
//   - the operator saved the file, which happens when the log is deleted;
//   - a member saved the file and the terms allow no absences (a member saves heads when it erases
//     its state for the month, and then cannot take part); or
//   - the file contains a round 0 head stored after the month's deadline.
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

// isUnattested reports whether log may never have existed. That is the case if the invitation gives
// it a last month but no first month, and nothing shows that it existed.
func (b *builder) isUnattested(log config.Log) bool {
	return log.From == "" && log.Until != "" && !b.survey.isAttested(log.Name)
}

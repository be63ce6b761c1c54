package audit

import (
	"slices"
	"strings"
	"time"

	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/dates"
)

// addDoubts says why some rows may be wrong.
func (b *builder) addDoubts() {
	notes := &b.register.Notes
	var released []string
	outdated, missed := false, false
	for _, r := range b.register.Months {
		terms, _ := b.known.Invitation.Terms(r.Month) // each row has terms
		_, later := b.stated(r.Month, func(s statement) bool { return int(s.Edition) > terms.Edition })
		outdated = outdated || later
		missed = missed || r.State == stateMissed
		if r.State == stateOpen && b.consents[r.Log] != nil {
			released = append(released, r.Month)
		}
		if r.Basis == basisExports && b.isRepeated(r.Month) && r.Runs < r.MaxRuns {
			notes.addf("%s was repeated, and its row counts only the exported runs: export each with --session.",
				r.Month)
		}
	}
	if outdated {
		notes.addf("The members have accepted a later edition of the invitation, which may change any row.")
		b.Hooks.Notify(client.Warning, "the members have a later edition of the invitation: ask the operator for it")
	}
	if released != nil {
		notes.addf("A bank has released the log of these open months, so a later edition of the invitation "+
			"may have closed or moved them: %s.", shorten(released))
	}
	if missed {
		notes.addf("A month also appears as missed if a restore has lost its session. " +
			"The banks' own registers tell the two apart.")
	}
}

// addSessionNotes names the sessions with weak keys, and the runs that an archive cannot replay.
func (b *builder) addSessionNotes(entries []*entry) {
	var weak, unexported []string
	for _, e := range entries {
		if e.hasTestKey() {
			weak = append(weak, e.Session)
		}
		if e.Run && e.RecordedBy != "" {
			unexported = append(unexported, e.Session)
		}
	}
	notes := &b.register.Notes
	if weak != nil {
		notes.addf("Keys of fewer than %d bits are for tests, so whoever has the log or an export "+
			"may be able to read all scores of: %s.", config.SecureKeyBits, shorten(weak))
	}
	if unexported != nil && len(b.Evidence) > 0 {
		notes.addf("These runs are known only from saved heads, and have no sound and complete export to replay: %s.",
			strings.Join(unexported, ", "))
	}
}

// hasTestKey reports whether a session has generated a weak key, and scores may have been sent under it.
func (e *entry) hasTestKey() bool {
	if e.described == nil || !e.Run && e.Status != statusResult {
		return false
	}
	bits := max(e.described.Propagate.KeyBits, e.described.Keygen.KeyBits)
	return bits > 0 && bits < config.SecureKeyBits
}

// uncomparedLogs returns the logs that are known only from the saved heads of one party.
func (b *builder) uncomparedLogs() (names []string) {
	for _, s := range b.logs {
		isSecond := func(other *source) bool {
			return other.logName == s.logName && (other.saved == nil || other.saved.Saver != s.saved.Saver)
		}
		if s.saved != nil && !slices.ContainsFunc(b.logs, isSecond) {
			names = append(names, s.logName)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// addNotes says what the register rests on, and what it leaves out.
func (b *builder) addNotes() {
	notes := &b.register.Notes
	if slices.ContainsFunc(b.logs, func(s *source) bool { return s.saved != nil }) {
		notes.addf("In saved heads, the signatures, transcript chains and manifests are verified. The outcomes, " +
			"the exact numbers of scores, the log's name, and that no whole session was removed, are only the " +
			"record of the parties that saved them. An export confirms the outcome and the numbers of its session.")
	}
	if logs := b.uncomparedLogs(); logs != nil {
		notes.addf("The heads of these logs come from one party, so add another party's copy to compare: %s.",
			shorten(logs))
	}
	if slices.ContainsFunc(b.register.Months, func(r *row) bool { return r.Basis == basisExports }) {
		notes.addf("Exports cannot show that their month had no further session. Its log or saved heads can.")
	}
	var unread, replaced []string
	for _, log := range b.known.Invitation.Logs(b.now()) {
		switch {
		case b.hasLog(log.Name):
		case b.isClosed(log.Name):
			unread = append(unread, log.Name)
		case log.Replaced && b.client != nil:
			replaced = append(replaced, log.Name)
		}
	}
	if unread != nil {
		notes.addf("The months of these logs are left out, since the configuration names another log, "+
			"or the bank is no member of them: %s.", shorten(unread))
	}
	if replaced != nil {
		notes.addf("Earlier editions name logs that neither answer nor have saved heads, "+
			"and may never have existed: %s.", shorten(replaced))
	}
	if !b.since.IsZero() {
		notes.addf("Months before %s are left out, unless a session of theirs began on %s or later.",
			b.since.Format(dates.MonthLayout), b.since.Format(time.DateOnly))
	}
	var later []string
	for _, e := range b.entries {
		if b.isAfterPeriod(e.month) && !slices.Contains(later, e.Session) {
			later = append(later, e.Session)
		}
	}
	if later != nil {
		notes.addf("These sessions name a month after %s, and are not checked: %s.", b.Until, shorten(later))
	}
}

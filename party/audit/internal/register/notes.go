package register

import (
	"slices"
	"strings"
	"time"

	"riskprop/party/audit/internal/heads"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/dates"
	"riskprop/party/human"
)

// addCaveats adds notes explaining why some rows may be wrong.
func (b *builder) addCaveats() {
	notes := &b.result.Notes
	var released []string
	outdated, missed := false, false
	for _, r := range b.result.Months {
		terms, _ := b.survey.known.Invitation.Terms(r.Month) // cannot fail: every row's month has terms
		_, later := b.survey.witnesses(r.Month, b.survey.statements, func(s statement) bool {
			return int(s.Edition) > terms.Edition
		})
		outdated = outdated || later
		missed = missed || r.State == StateMissed
		if r.State == StateOpen && b.survey.consents[r.Log] != nil {
			released = append(released, r.Month)
		}
	}
	if outdated {
		notes.addf("The members have accepted a later edition of the invitation, which may change any row.")
		b.Hooks.Notify(client.Warning, "the members have a later edition of the invitation: ask the operator for it")
	}
	if released != nil {
		notes.addf("A bank has released the log of these open months, so a later edition of the invitation "+
			"may have closed or moved them: %s.", human.Shorten(released))
	}
	if missed {
		notes.addf("A month also appears as missed if a restore has lost its session. " +
			"The banks' own registers tell the two apart.")
	}
}

// addSessionNotes adds notes listing the sessions that used weak keys, and the runs that cannot be
// replayed because no valid export was supplied.
func (b *builder) addSessionNotes(entries []*Entry) {
	var weak, unexported []string
	for _, e := range entries {
		if e.hasTestKey() {
			weak = append(weak, e.Session)
		}
		if e.Run && e.RecordedBy != "" {
			unexported = append(unexported, e.Session)
		}
	}
	notes := &b.result.Notes
	if weak != nil {
		notes.addf("Keys of fewer than %d bits are only suitable for tests, "+
			"so anyone with the log or an export may be able to read all scores of: %s.",
			config.SecureKeyBits, human.Shorten(weak))
	}
	if unexported != nil && b.HasEvidence {
		notes.addf("These runs are known only from saved heads, and have no valid, complete export to replay: %s.",
			strings.Join(unexported, ", "))
	}
}

// hasTestKey reports whether e's session generated a weak key that may have been used to encrypt
// scores.
func (e *Entry) hasTestKey() bool {
	if e.described == nil || (!e.Run && e.Status != heads.StatusResult) {
		return false
	}
	bits := max(e.described.Propagate.KeyBits, e.described.Keygen.KeyBits)
	return bits > 0 && bits < config.SecureKeyBits
}

// uncomparedLogs returns the logs that are known only from the saved heads of one party.
func (b *builder) uncomparedLogs() (names []string) {
	for _, s := range b.survey.logs {
		isSecond := func(other *Source) bool {
			return other.LogName == s.LogName && (other.Saved == nil || other.Saved.Saver != s.Saved.Saver)
		}
		if s.Saved != nil && !slices.ContainsFunc(b.survey.logs, isSecond) {
			names = append(names, s.LogName)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// addNotes adds notes on how far the sources can be trusted and what the register omits.
func (b *builder) addNotes() {
	notes := &b.result.Notes
	if slices.ContainsFunc(b.survey.logs, func(s *Source) bool { return s.Saved != nil }) {
		notes.addf("In saved heads, the signatures, transcript hashes and terms are verified. The outcomes, " +
			"the exact numbers of scores, the log's name, and that no whole session was removed, " +
			"rest on the word of the parties that saved them. " +
			"An export confirms the outcome and the numbers of its session.")
	}
	if logs := b.uncomparedLogs(); logs != nil {
		notes.addf("The heads of these logs come from one party, so add another party's copy to compare: %s.",
			human.Shorten(logs))
	}
	if slices.ContainsFunc(b.result.Months, func(r *Row) bool { return r.Basis == BasisExports }) {
		notes.addf("Exports cannot show that their month had no further session. Its log or saved heads can.")
	}
	var unread, replaced, pending []string
	for _, log := range b.survey.known.Invitation.Logs(b.Now()) {
		switch {
		case b.survey.hasLog(log.Name):
		case b.isUnreadable(log.Name):
			unread = append(unread, log.Name)
		case slices.Contains(b.pending, log.Name) && b.covers(log.From):
			pending = append(pending, log.Name)
		case log.Replaced && b.Party != nil:
			replaced = append(replaced, log.Name)
		case b.isUnattested(log) && !log.Replaced && b.covers(log.Until):
			b.result.UncheckedUntil = log.Until
			notes.addf("The invitation names no first month, and its log %s for the months up to %s is not "+
				"available. If it ever existed, pass its saved heads with --evidence to check them.",
				log.Name, log.Until)
		}
	}
	if unread != nil {
		notes.addf("The months of these logs are omitted, since the configuration names another log, "+
			"or the bank is not a member of them: %s.", human.Shorten(unread))
	}
	if pending != nil {
		notes.addf("The logs of past months are created gradually, and these need not exist yet: %s. "+
			"If one was deleted after a run, only a bank's register shows that.", human.Shorten(pending))
	}
	if replaced != nil {
		notes.addf("Earlier editions name logs that neither respond nor have saved heads, "+
			"and may never have existed: %s.", human.Shorten(replaced))
	}
	if !b.Since.IsZero() {
		notes.addf("Months before %s are omitted, unless a session of theirs began on %s or later.",
			b.Since.Format(dates.MonthLayout), b.Since.Format(time.DateOnly))
	}
	var later []string
	for _, e := range b.survey.entries {
		if b.isAfterPeriod(e.month) && e == b.survey.copies[e.Name][0] {
			later = append(later, e.Session)
		}
	}
	if later != nil {
		notes.addf("These sessions name a month after %s, and are not checked: %s.", b.Until, human.Shorten(later))
	}
}

package riskprop

import (
	"path/filepath"
	"slices"
	"time"

	"riskprop/party/bank/store"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/month"
	"riskprop/party/riskprop/internal/inputs"
	"riskprop/party/riskprop/internal/sent"
	"riskprop/schema"
)

// recoveryTime is how long after the deadline the bank keeps trying to resume a session. The other
// banks may have finished it, leaving this bank's results on the log.
const recoveryTime = 31 * 24 * time.Hour

// OpenBefore returns the earlier months that the bank has yet to finish, oldest first. Months
// without a deadline are omitted if they precede the first month that Run prepared, since their
// exports are only training history.
func (m *Month) OpenBefore() (open []string) { return m.openBefore(store.Month(m.Name()), false) }

// openBefore is like OpenBefore, but looks back from the given month. If includeAwaited is set, it
// also returns months whose export has not arrived yet, from the bank's first month on, and omits
// months completed with "riskprop party".
func (m *Month) openBefore(month store.Month, includeAwaited bool) (open []string) {
	forgotten, _ := m.Config.Forgotten() // Run reports the error
	started := false
	// Deadlines can identify months that await an export only if the bank's membership is bounded,
	// that is, has a first month. Without that bound, the invitation assigns deadlines even to
	// months before the consortium existed.
	bounded := includeAwaited && !m.isMemberIn(month.Add(-config.MonthsBack))
	for age, name := range slices.Backward(month.Earlier(config.MonthsBack)) {
		if forgotten.Has(string(name)) {
			started = started || store.Exists(m.files().SentFile(string(name), 1))
			continue
		}
		started = started || (includeAwaited && age == 0)
		touched := store.Exists(filepath.Dir(m.files().DataDir(name))) ||
			(m.Config.Monthly != nil && store.Exists(inputs.ExportDir(m.Config, name)))
		if !touched && !bounded && !(includeAwaited && started) {
			continue
		}
		all, err := m.Config.Invitation.Terms(string(name))
		if err != nil { // "riskprop join" has already reported that this month's template is invalid
			continue
		}
		terms := client.MonthTerms(all)
		// Errors are ignored here; Run reports them if the month is open.
		record, _ := store.ReadRecord(m.files().DataDir(name))
		sessions, _, _ := sent.Sessions(m.Config, terms.Month)
		started = started || record.Training != ""
		begun := terms.Owns(record.Session)
		end := all.Session.Deadline
		if begun {
			end = end.Add(recoveryTime)
		}
		switch state := record.Announced.State; {
		case !slices.Contains(terms.Members, m.Config.Name):
		case begun && ((record.Finished() && state != schema.MonthSent) || state == schema.MonthSpent):
		case state == schema.MonthAbsent && terms.Owns(record.Announced.Session):
		case !terms.Retries && record.Failed == terms.Session:
		case !begun && record.Finished() && !slices.Contains(m.Config.Invitation.Repeated(), terms.Month):
			// The month finished before the session name in the template was changed.
		case !begun && !record.Finished() && record.Training == "" && slices.ContainsFunc(sessions, terms.Owns):
			// The bank sent scores for this month and later removed its data.
		case terms.Deadline == 0 && started, time.Now().Before(end):
			if !includeAwaited || begun || !m.hasResults(terms) {
				open = append(open, terms.Month)
			}
		}
	}
	return open
}

func (m *Month) isMemberIn(name store.Month) bool {
	terms, err := m.Config.Invitation.Terms(string(name))
	return err == nil && slices.Contains(client.MonthTerms(terms).Members, m.Config.Name)
}

func (m *Month) hasResults(terms month.Terms) bool {
	run, err := m.files().CurrentRun(store.Month(terms.Month))
	return err == nil && terms.Owns(run.Session)
}

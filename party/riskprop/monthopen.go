package riskprop

import (
	"path/filepath"
	"slices"
	"time"

	"riskprop/party/client"
	"riskprop/party/internal/store"
	"riskprop/party/month"
	"riskprop/party/riskprop/internal/inputs"
	"riskprop/party/riskprop/internal/sent"
	"riskprop/schema"
)

// oldestMonth is how many months back one can be open.
const oldestMonth = 120

// recoveryTime is how long after its deadline a begun session is still taken up: the others may
// have finished it, and the bank's results are then on the log.
const recoveryTime = 31 * 24 * time.Hour

// OpenBefore returns the earlier months that the bank has yet to finish, oldest first. A month
// without a deadline counts only from the first one for which Run has prepared data, since the
// exports before that are history to train on.
func (m *Month) OpenBefore() (open []string) { return m.openBefore(store.Month(m.Name()), false) }

// openBefore is OpenBefore for any month. With awaited, it includes the months whose export has not
// arrived, from the bank's first on, and takes account of the sessions of the command party.
func (m *Month) openBefore(month store.Month, awaited bool) (open []string) {
	forgotten, _ := m.Config.Forgotten() // Run reports the error
	started := false
	// An invitation without a first month also gives deadlines to the months before the consortium.
	bounded := awaited && !m.isMemberIn(month.Add(-oldestMonth))
	for age, name := range slices.Backward(month.Earlier(oldestMonth)) {
		if forgotten.Has(string(name)) {
			started = started || store.Exists(m.files().SentFile(string(name), 1))
			continue
		}
		started = started || (awaited && age == 0)
		touched := store.Exists(filepath.Dir(m.files().DataDir(name))) ||
			(m.Config.Monthly != nil && store.Exists(inputs.ExportDir(m.Config, name)))
		if !touched && !bounded && !(awaited && started) {
			continue
		}
		all, err := m.Config.Invitation.Terms(string(name))
		if err != nil { // the template is invalid in this month, as join has said
			continue
		}
		terms := client.MonthTerms(all)
		// Run reports the errors of an open month.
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
			// A template with another name reaches back to the month.
		case !begun && !record.Finished() && record.Training == "" && slices.ContainsFunc(sessions, terms.Owns):
			// The bank has removed the data of a month that has run.
		case terms.Deadline == 0 && started, time.Now().Before(end):
			if !awaited || begun || !m.hasResults(terms) {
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

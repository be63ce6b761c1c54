package inputs

import (
	"slices"

	"riskprop/party/bank/learn"
	"riskprop/party/bank/store"
	"riskprop/party/internal/mangled"
	"riskprop/party/ledger"
)

// trainableReports returns the reports whose month has data to train on.
func (s *scorer) trainableReports() (reports []ledger.Event) {
	months := []string{"", string(s.Month)} // an undated report is assigned a month
	for _, month := range s.Month.History() {
		if store.Exists(s.Folders.Dir(month)) {
			months = append(months, string(month))
		}
	}
	for _, e := range s.training.outcomes.Journal.Events {
		if e.Meaning == ledger.Reported && slices.Contains(months, ledger.Outcome{Date: e.Date}.Month()) {
			reports = append(reports, e)
		}
	}
	return reports
}

// mangledReports estimates how many more of accounts would be among the reported ids if no
// spreadsheet had changed those. The saved copy of the outcomes does not catch ids that were
// mangled before riskprop first read them. The result is 0 if there would still be too few for a
// model.
func mangledReports(reports []ledger.Event, accounts []ledger.Account) (lost int) {
	if len(reports) < learn.MinReported {
		return 0
	}
	lines := make(map[string]int) // lines that are not yet attributed to an account, by id
	for _, e := range reports {
		lines[e.ID]++
	}
	found := make(map[string]bool)
	hasIntact := false // whether an id has survived that a spreadsheet would have changed
	for _, a := range accounts {
		if lines[a.ID] > 0 {
			lines[a.ID]--
			found[a.ID] = true
			hasIntact = hasIntact || (len(mangled.Forms(a.ID)) > 0 && !mangled.LooksRounded(a.ID))
		}
	}
	// Further lines for a real account are repeated reports, unless all long ids look rounded.
	isSuspect := func(form string) bool {
		return lines[form] > 0 && (!found[form] || (mangled.LooksRounded(form) && !hasIntact))
	}
	for _, a := range accounts {
		forms := mangled.Forms(a.ID)
		if at := slices.IndexFunc(forms, isSuspect); at >= 0 && !found[a.ID] {
			lines[forms[at]]--
			lost++
		}
	}
	if len(found)+lost < learn.MinReported {
		return 0
	}
	return lost
}

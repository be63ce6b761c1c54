package inputs

import (
	"riskprop/party/internal/mangled"
	"riskprop/party/learn"
	"riskprop/party/ledger"
)

// mangledReports counts the reports in j that cannot train a model on l because a spreadsheet
// appears to have changed their ids. The saved copy of the outcomes does not catch these if they
// were mangled before riskprop first read them. The result is 0 if j has too few reports for a model
// anyway.
func mangledReports(j *ledger.Journal, l *ledger.Ledger) (lost int) {
	reports := 0
	lines := make(map[string]int) // reports by numeric id
	for _, e := range j.Events {
		if e.Meaning != ledger.Reported {
			continue
		}
		reports++
		if mangled.IsNumber(e.ID) {
			lines[e.ID]++
		}
	}
	if reports < learn.MinReported || len(lines) == 0 {
		return 0
	}
	for _, a := range l.Accounts {
		for _, form := range mangled.Forms(a.ID) {
			if _, exists := l.Index(form); exists { // one of the reports may really be about that account
				lost += max(lines[form]-1, 0)
			} else {
				lost += lines[form]
			}
			delete(lines, form)
		}
	}
	return lost
}

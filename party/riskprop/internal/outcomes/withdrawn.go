package outcomes

import (
	"fmt"
	"slices"
	"strings"

	"riskprop/party/bank/store"
	"riskprop/party/ledger"
)

// maxWithdrawn limits how many withdrawn reports are listed. If more than this disappear, the
// labels file is probably incomplete.
const maxWithdrawn = 10_000

// withdrawnBy returns the saved reports that a case management system has withdrawn. Such a system
// withdraws a report by changing or dropping its row, so withdrawals are found by comparing o with
// the saved copy.
func (f keptFile) withdrawnBy(o *Snapshot) (withdrawn []ledger.Event) {
	old := isForgotten(o.forgotten)
	for e := range store.SavedReports(f.path) {
		if e.Unordered && !old(e.Date) && !o.stillReported(e) {
			withdrawn = append(withdrawn, e)
		}
		if len(withdrawn) == maxWithdrawn {
			break
		}
	}
	return withdrawn
}

// stillReported reports whether o still has a report for e's account. If e is dated, the month must
// match too.
func (o *Snapshot) stillReported(e ledger.Event) bool {
	at, found := slices.BinarySearchFunc(o.Reported, ledger.NormalizeID(e.ID), func(r *Reported, id string) int {
		return strings.Compare(r.ID, id)
	})
	sameMonth := func(date ledger.Date) bool { return date/100 == e.Date/100 }
	return found && (!e.Dated() || slices.ContainsFunc(o.Reported[at].Dates, sameMonth))
}

// describeWithdrawn returns warnings about withdrawn reports. Unless detailed is set, accounts are
// identified by line number instead of ID, and accounts no longer in the file are only counted.
func describeWithdrawn(j *ledger.Journal, withdrawn []ledger.Event, detailed bool) (warnings []string) {
	lines := make(map[string]int)
	for _, e := range withdrawn {
		lines[e.ID] = 0
	}
	for _, e := range j.Events {
		if _, wanted := lines[e.ID]; wanted {
			lines[e.ID] = e.Line
		}
	}
	const text = "%s: this export withdraws a report of %s that was in the previous export"
	for _, e := range withdrawn {
		if detailed {
			warnings = append(warnings, fmt.Sprintf(text, j.Name, ledger.Quote(e.ID)))
		} else if line := lines[e.ID]; line > 0 {
			warnings = append(warnings, fmt.Sprintf(text, j.Name, fmt.Sprint("the account on line ", line)))
		}
	}
	if rest := len(withdrawn) - len(warnings); rest > 0 {
		warnings = append(warnings, fmt.Sprintf("%s: reports withdrawn because their accounts are no longer in the "+
			"export: %d", j.Name, rest))
	}
	return warnings
}

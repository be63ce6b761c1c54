package store

import (
	"riskprop/party/dates"
	"riskprop/schema"
)

// Month is a calendar month such as 2026-11, or "" for none. String order is chronological.
type Month string

// Valid reports whether m names a month.
func (m Month) Valid() bool { return dates.IsMonth(string(m)) }

// Add returns the month that is n months later.
func (m Month) Add(n int) Month { return Month(dates.AddMonths(string(m), n)) }

// Earlier returns the n months before m, the latest first.
func (m Month) Earlier(n int) (months []Month) {
	for i := range n {
		months = append(months, m.Add(-1-i))
	}
	return months
}

// HistoryMonths is the number of earlier months used for comparison and training.
const HistoryMonths = 12

// History returns the [HistoryMonths] months before m, the latest first.
func (m Month) History() []Month { return m.Earlier(HistoryMonths) }

// SessionMonth returns the [MonthOf] the propagation m.
func SessionMonth(m schema.PropagateManifest) string { return string(MonthOf(m.Session, m.Covers)) }

// MonthOf returns the month of a session, given its id and its "covers" parameter. If that
// parameter is not a valid month, MonthOf looks for YYYY-MM in id, and returns "" if it finds no
// month or conflicting ones.
func MonthOf(id, covers string) (month Month) {
	if Month(covers).Valid() {
		return Month(covers)
	}
	digitAt := func(i int) bool { return i >= 0 && i < len(id) && id[i] >= '0' && id[i] <= '9' }
	for from, to := 0, len(dates.MonthLayout); to <= len(id); from, to = from+1, to+1 {
		found := Month(id[from:to])
		if !found.Valid() || digitAt(from-1) || digitAt(to) {
			continue
		}
		if month != "" && month != found {
			return ""
		}
		month = found
	}
	return month
}

package ledger

import (
	"cmp"
	"slices"
)

// caseHistory is what the events of one account come to. docs/outcomes.md has the rules.
type caseHistory struct {
	reports     []Event // those that stand, one for each month, by date
	clearing    Event   // the latest, unless an undated report follows it
	other       Event   // the latest event that is no outcome
	withdrawals []int   // the lines of undated clearings that have withdrawn a report
	conflicts   []conflict
}

// conflict is a clearing below a report that stands, and is of the same month or undated.
type conflict struct{ report, clearing Event }

func (e Event) month() month { return month(e.Date / 100) }

// follows reports whether an event supersedes one above it.
func (e Event) follows(above Event) bool { return !e.Dated() || e.Date >= above.Date }

func newCaseHistory(events []Event, own []uint32) (h caseHistory) {
	reports := make(map[Date]Event)
	for _, i := range own {
		switch e := events[i]; e.Meaning {
		case Reported:
			if e.Dated() {
				delete(reports, 0) // this line dates the report
			}
			if !e.Dated() || !h.clearing.Dated() {
				h.clearing = Event{}
			}
			reports[e.Date] = e
		case Cleared:
			switch {
			case e.Date == 0:
				if len(reports) > 0 && e.Line > 0 { // otherwise the file has lost the line
					h.withdrawals = append(h.withdrawals, e.Line)
				}
				reports = make(map[Date]Event)
			case e.NoDay:
				for day := range Date(31) {
					delete(reports, Date(e.month())*100+day+1)
				}
			case e.Dated():
				delete(reports, e.Date)
			}
			if e.follows(h.clearing) {
				h.clearing = e
			}
		default:
			if e.follows(h.other) {
				h.other = e
			}
		}
	}
	above := make(map[month]Event) // standing reports
	for _, i := range own {
		switch e := events[i]; {
		case reports[e.Date] == e:
			h.reports = append(h.reports, e)
			above[e.month()] = e
		case e.Meaning == Cleared && e.Dated() && e.Line > 0:
			if report := cmp.Or(above[e.month()], above[0]); report.Line > 0 {
				h.conflicts = append(h.conflicts, conflict{report, e})
			}
		}
	}
	slices.SortFunc(h.reports, func(a, b Event) int { return cmp.Compare(a.Date, b.Date) })
	h.reports = slices.CompactFunc(h.reports, func(a, b Event) bool { return a.month() == b.month() })
	return h
}

// status returns the event that counts for the data of a month, which is 0 if it is unknown.
func (h caseHistory) status(covered month) Event {
	own := slices.IndexFunc(h.reports, func(e Event) bool { return e.Dated() && e.month() == covered })
	last := len(h.reports) - 1
	switch {
	case own >= 0:
		return h.reports[own]
	case last >= 0 && h.reports[last].month() >= h.clearing.month():
		return h.reports[last]
	case h.clearing.Meaning == "":
		return h.other
	case h.clearing.Dated() && h.other.month() > h.clearing.month() && h.clearing.month() != covered:
		return h.other // a new case
	}
	return h.clearing
}

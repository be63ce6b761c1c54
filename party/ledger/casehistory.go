package ledger

import (
	"cmp"
	"slices"
	"strings"
)

// caseHistory summarizes one account's events in the labels file, following the rules in
// docs/formats.md. A clearance is an event that marks the account as [Cleared].
type caseHistory struct {
	reports     []Event    // reports not withdrawn, at most one per month, sorted by date
	allReports  []Event    // reports not withdrawn, at most one per date, in the order of their lines
	clearing    Event      // latest clearance; a report on a later line resets it unless both have dates
	other       Event      // latest event that is neither a report nor a clearance
	withdrawals []conflict // reports withdrawn by a clearance
	// conflicts holds reports that a dated clearance on a later line seems to contradict but does
	// not withdraw. Each report is undated or in the same month as the clearance.
	conflicts []conflict
	// overruled holds reports that match a clearance but stay in force because the lines are
	// unordered; see [Event.Unordered].
	overruled []conflict
	// ignored is the account's last event if it is [Open], and has no effect in any month because
	// of the clearance above it.
	ignored *Event
}

// conflict pairs a report with a clearance of the same account.
type conflict struct{ report, clearing *Event }

// reopening holds the line numbers of an [Open] event and of the clearance that overrides it.
type reopening struct{ line, clearing int }

func (e Event) month() month { return month(e.Date / 100) }

// supersedes reports whether e replaces the given event, which comes from an earlier line.
func (e Event) supersedes(above Event) bool { return !e.Dated() || e.Date >= above.Date }

// newCaseHistory summarizes one account's events. own holds their indices in events. If all of them
// are [Event.Unordered], it sorts own in place to put clearances first, which keeps them from
// withdrawing any report.
func newCaseHistory(events []Event, own []uint32) caseHistory {
	if len(own) == 1 || slices.ContainsFunc(own, func(i uint32) bool { return !events[i].Unordered }) {
		return replay(events, own)
	}
	slices.SortFunc(own, func(i, k uint32) int { return compareRows(&events[k], &events[i]) })
	overruled := replay(events, own).withdrawals // find the withdrawals that would occur if clearances came last
	slices.Reverse(own)
	h := replay(events, own)
	// Omit reports restored from the saved outcomes, which have no line number.
	h.overruled = slices.DeleteFunc(overruled, func(c conflict) bool { return c.report.Line == 0 })
	return h
}

// compareRows orders events by content, ignoring line numbers. [Cleared] sorts before [Reported].
func compareRows(a, b *Event) int {
	if order := cmp.Or(strings.Compare(a.Meaning, b.Meaning), cmp.Compare(a.Date, b.Date)); order != 0 {
		return order
	}
	return cmp.Or(cmp.Compare(a.lastDay(), b.lastDay()), strings.Compare(a.Word, b.Word))
}

// lastDay returns the last date that e covers, using day 31 for a whole month.
func (e Event) lastDay() Date {
	if e.NoDay {
		return Date(e.month())*100 + 31
	}
	return e.Date
}

// replay builds a caseHistory by applying the events at the given indices, in order.
func replay(events []Event, own []uint32) (h caseHistory) {
	reports := make(map[Date]*Event)
	withdraw := func(date Date, clearing *Event) {
		// A clearance has Line 0 if it is no longer in the labels file.
		if report := reports[date]; report != nil && clearing.Line > 0 {
			h.withdrawals = append(h.withdrawals, conflict{report, clearing})
		}
		delete(reports, date)
	}
	var listed []Date // dates of the reports since the last undated clearance
	for _, i := range own {
		switch e := &events[i]; e.Meaning {
		case Reported:
			if e.Dated() {
				delete(reports, 0) // a dated report replaces an undated one
			}
			if !e.Dated() || !h.clearing.Dated() {
				h.clearing = Event{}
			}
			reports[e.Date] = e
			listed = append(listed, e.Date)
		case Cleared:
			switch {
			case e.Date == 0:
				for _, date := range listed {
					withdraw(date, e)
				}
				listed = nil
			case e.NoDay:
				for day := range Date(31) {
					withdraw(e.lastDay()-day, e)
				}
			case e.Dated():
				withdraw(e.Date, e)
			}
			if e.supersedes(h.clearing) {
				h.clearing = *e
			}
		default:
			if e.supersedes(h.other) {
				h.other = *e
			}
		}
	}
	h.withdrawals = slices.DeleteFunc(h.withdrawals, func(c conflict) bool { return reports[c.report.Date] != nil })
	above := make(map[month]*Event) // reports seen so far that have not been withdrawn
	for _, i := range own {
		switch e := &events[i]; {
		case reports[e.Date] == e:
			h.allReports = append(h.allReports, *e)
			above[e.month()] = e
		case e.Meaning == Cleared && e.Dated() && e.Line > 0:
			if report := cmp.Or(above[e.month()], above[0]); report != nil && report.Line > 0 {
				h.conflicts = append(h.conflicts, conflict{report, e})
			}
		}
	}
	if last := &events[own[len(own)-1]]; last.Meaning == Open && h.overrides(*last) {
		h.ignored = last
	}
	h.reports = slices.Clone(h.allReports)
	slices.SortFunc(h.reports, func(a, b Event) int { return cmp.Compare(a.Date, b.Date) })
	h.reports = slices.CompactFunc(h.reports, func(a, b Event) bool { return a.month() == b.month() })
	return h
}

// overrides reports whether h.clearing prevails in every month over e, a later line of a journal.
func (h caseHistory) overrides(e Event) bool {
	inJournal := !e.Unordered && h.clearing.Line > 0 && e.Line > h.clearing.Line
	return inJournal && !h.clearing.precedes(e)
}

// precedes reports whether e has a date, and next is dated in a later month.
func (e Event) precedes(next Event) bool { return e.Dated() && next.month() > e.month() }

// status returns the event that determines the account's status in the given month. Pass 0 if the
// month is unknown.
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
	case h.clearing.precedes(h.other) && h.clearing.month() != covered:
		return h.other // a new case was opened after the clearance
	}
	return h.clearing
}

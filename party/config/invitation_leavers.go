package config

import (
	"maps"
	"slices"
	"time"

	"riskprop/party/dates"
)

// Leaver is a member of an open month that is no party in the latest months.
// It is exported for riskprop's own commands.
type Leaver struct {
	Public           // its newest
	Until  time.Time // when the last of its months closes
}

// Leavers returns the banks that need a login besides the parties of [Invitation.Consortium]. A
// month is open until its deadline, or without one for a year after its end.
// The invitation may be nil. It is exported for riskprop's own commands.
func (v *Invitation) Leavers(now time.Time) (leavers []Leaver) {
	if v == nil {
		return nil
	}
	until := make(map[string]time.Time)
	for _, span := range v.spans() {
		last, err := time.Parse(dates.MonthLayout, span.Until)
		if err != nil { // the latest months have no end
			continue
		}
		t := v.terms(span.Until)
		closes := last.AddDate(1, 1, 0)
		if s, err := t.session(span.Until); err == nil && !s.Deadline.IsZero() {
			closes = s.Deadline
		}
		for _, member := range t.consortium().Members {
			if !now.After(closes) && closes.After(until[member.Name]) {
				until[member.Name] = closes
			}
		}
	}
	admitted := v.terms(lastMonth).consortium().parties()
	for _, name := range slices.Sorted(maps.Keys(until)) {
		p := v.newestEntry(name)
		if !slices.ContainsFunc(admitted, func(q Public) bool { return q.Name == name || q.NKey == p.NKey }) {
			admitted = append(admitted, p)
			leavers = append(leavers, Leaver{p, until[name]})
		}
	}
	return leavers
}

// newestEntry returns the public file that a party was given last. That is not always the last one
// listed: once the party has left the months of its new login, an edition may restate an earlier
// month, with the leaked one.
func (v *Invitation) newestEntry(name string) (newest Public) {
	var since string
	for i, s := range v.sections {
		p, found := s.find(name)
		if !found || s.name != consortiumSection {
			continue
		}
		before := v.sections[:i]
		if p != entryIn(before, s.from, name) || newest == entryIn(before, since, name) {
			newest = p
			since = s.from
		}
	}
	return newest
}

// entryIn returns the public file that some sections give a party in a month, or the zero value.
func entryIn(sections []section, month, name string) Public {
	for _, s := range slices.Backward(sections) {
		if s.name == consortiumSection && s.from <= month {
			p, _ := s.find(name)
			return p
		}
	}
	return Public{}
}

package config

import (
	"maps"
	"slices"
	"time"

	"riskprop/party/dates"
)

// Leaver is a bank that has left the consortium but is still a member for an earlier month that can
// run.
type Leaver struct {
	Public           // the bank's newest public file
	Until  time.Time // when the last of the months in which the bank is a member can no longer run
}

// Leavers returns the banks that are not in [Invitation.Consortium] but still need a login for an
// open month. A month stays open until its deadline or, if it has none, for a year after it ends. v
// may be nil. It is exported for riskprop's own commands.
func (v *Invitation) Leavers(now time.Time) (leavers []Leaver) {
	if v == nil {
		return nil
	}
	until := make(map[string]time.Time)
	for _, span := range v.spans() {
		last, err := time.Parse(dates.MonthLayout, span.Until)
		if err != nil { // the final span is open-ended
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

// newestEntry returns the public file most recently assigned to the named party, or the zero value.
// This is not always the last one listed. If the party replaces a leaked login and then leaves, a
// later edition may list the leaked login again when it copies an earlier month's roster.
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

// entryIn returns the named party's public file for month according to sections, or the zero value.
func entryIn(sections []section, month, name string) Public {
	for _, s := range slices.Backward(sections) {
		if s.name == consortiumSection && s.from <= month {
			p, _ := s.find(name)
			return p
		}
	}
	return Public{}
}

package config

import (
	"maps"
	"slices"
	"time"

	"riskprop/party/dates"
)

// Leaver is a bank that has left the consortium but may still take part in a run for an earlier
// month.
type Leaver struct {
	Public           // the bank's newest public file
	Until  time.Time // latest time at which any of the bank's months may run
}

// Leavers returns the banks that are not in [Invitation.Consortium] but still need a login for an
// open month. A month stays open until its deadline or, if it has none, for a year after it ends. v
// may be nil.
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
	admitted := v.terms(lastMonth).consortium().Parties()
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
//
// The last file listed may be outdated. Suppose that a party replaces a leaked login and then
// leaves. An edition that copies an earlier month's roster may then list the leaked login again.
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

package config

import (
	"slices"

	"golang.org/x/tools/txtar"
)

// startEarlier returns a copy of v whose first month is from, which must precede v's first month.
// The added months get the terms of v's first month, and no other month changes.
func (v *Invitation) startEarlier(from string) (*Invitation, error) {
	first := v.months[0]
	model := first
	for v.repeatedAs(model) != "" { // a repeat's members and limits were agreed for one month only
		model = monthAfter(model)
	}
	t := v.terms(model)
	t[logSection] = v.terms(first)[logSection] // a repeat does not change the log
	// Use the latest keys, since a party refuses an edition that assigns more months to former
	// ones.
	parties := t.consortium().parties()
	for i, p := range parties {
		if latest := v.latest(p.Name); latest.Role == p.Role {
			parties[i] = latest
		}
	}
	c, err := NewConsortium(parties, t.consortium().Threshold)
	if err != nil {
		return nil, err
	}
	sections := []txtar.File{{Name: consortiumSection, Data: c.Marshal()}}
	for _, name := range []string{sessionSection, codesSection, logSection, version2Section} {
		if v.terms(first)[name].from == first {
			sections = append(sections, txtar.File{Name: name, Data: t[name].data})
		}
	}
	editions := slices.Concat([]txtar.File{{Name: fromPrefix + from}}, sections, v.restate(first, sections))
	return ParseInvitation("the invitation", txtar.Format(&txtar.Archive{Comment: v.Marshal(), Files: editions}))
}

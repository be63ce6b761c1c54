package config

import (
	"slices"

	"golang.org/x/tools/txtar"
)

// startEarlier returns a copy of v whose first month is from, which must precede v's first month.
// The added months get the terms of v's first month, and no other month changes.
func (v *Invitation) startEarlier(from string) (*Invitation, error) {
	first := v.months[0]
	t := v.termsBeforeRepeats(first) // a repeat's members and limits were agreed for one month only
	// Use the latest keys, since a party refuses an edition that assigns more months to former
	// ones.
	parties := t.consortium().Parties()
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
		if t[name].from == first {
			sections = append(sections, txtar.File{Name: name, Data: t[name].data})
		}
	}
	editions := slices.Concat([]txtar.File{{Name: fromPrefix + from}}, sections, v.restate(first, sections))
	return ParseInvitation("the invitation", txtar.Format(&txtar.Archive{Comment: v.Marshal(), Files: editions}))
}

// termsBeforeRepeats returns month's terms with the members, template and codes that it had before
// it was repeated.
func (v *Invitation) termsBeforeRepeats(month string) terms {
	past := v
	for past.repeatedAs(month) != "" {
		repeat := past.terms(month)[sessionSection].edition
		start := slices.IndexFunc(past.sections, func(s section) bool { return s.edition == repeat })
		past = &Invitation{sections: past.sections[:start], months: v.months}
	}
	t := v.terms(month)
	for _, name := range []string{consortiumSection, sessionSection, codesSection} {
		t[name] = past.terms(month)[name]
	}
	return t
}

package config

import (
	"cmp"
	"fmt"
	"slices"

	"riskprop/party/dates"
)

// checkKeys returns an error if an invitation lets somebody else act under the party's name.
func (r Review) checkKeys(v *Invitation) error {
	if v.latest(r.Self.Name) != r.Self {
		return fmt.Errorf("the invitation does not list %s with the keys of its identity: "+
			"the operator must invite with the public file of that identity; if the listed keys were never "+
			"yours, tell the other members before they join (see docs/invitations.md)", r.Self.Name)
	}
	return cmp.Or(r.checkEditions(v), r.checkMonths(v))
}

// checkEditions returns an error if v lists keys under the party's name that the party does not
// recognize. It checks even editions that apply to no month, since audits trust every roster in an
// invitation.
//
// A party that joins for the first time may have lost all record of an earlier identity. On a first
// join, unknown keys are therefore allowed if they are listed only before the current keys and
// riskprop init could have made that change (see mayPrecede). checkMonths restricts such keys to
// past months.
func (r Review) checkEditions(v *Invitation) error {
	own := append([]Public{r.Self}, r.Former...)
	mayBeLost := r.Accepted == nil
	for i, s := range v.sections {
		listed, found := s.find(r.Self.Name)
		earlier := s.name != consortiumSection
		switch {
		case !found:
		case r.Accepted != nil && i < len(r.Accepted.sections):
			own = append(own, listed)
		case slices.Contains(own, listed):
			mayBeLost = mayBeLost && (earlier || listed != r.Self)
		case !mayBeLost || !mayPrecede(listed, r.Self):
			where := "the edition from " + cmp.Or(s.from, anyMonth)
			if earlier {
				where = "a section " + earlierSection
			}
			return fmt.Errorf("%s gives %s unrecognised keys (%s): do not use the invitation, "+
				"and tell the other members; if you did create that identity, pass its public file with --former",
				where, r.Self.Name, listed.summary())
		}
	}
	return nil
}

// mayPrecede reports whether riskprop init could have turned identity old into next. That command
// replaces either the login alone or all keys.
func mayPrecede(old, next Public) bool {
	return old.NKey != next.NKey && (old.Sign == next.Sign) == (old.Seal == next.Seal)
}

// checkMonths returns an error if v assigns the party's old, possibly compromised keys to
// additional months. On a first join, it rejects unknown keys in any month that has not ended. Keys
// in r.Former are exempt.
func (r Review) checkMonths(v *Invitation) error {
	name := r.Self.Name
	for _, span := range v.spans() {
		listed, found := v.terms(span.From).find(name)
		if !found || listed == r.Self || slices.Contains(r.Former, listed) {
			continue
		}
		allowed := span.Over(r.Now)
		from := max(span.From, dates.Month(r.Now))
		if r.Accepted != nil {
			accepted, _ := r.Accepted.terms(span.From).find(name)
			allowed = listed == accepted || listed == r.Accepted.latest(name)
			from = cmp.Or(span.From, from)
		}
		if !allowed {
			return fmt.Errorf("%s, %s has keys that do not match its identity (%s): if they were never yours, tell "+
				"the other members; otherwise the operator must invite with the current public files "+
				"and --from %s", span.Phrase(), name, listed.summary(), from)
		}
	}
	return nil
}

// ownKeys warns if the party is listed with signing or sealing keys other than its current ones.
// Past months are exempt if the party's entry is unchanged. On a first join, ownKeys also warns of
// any identity under the party's name that is neither c.Self nor in c.Former.
func (c *comparison) ownKeys() {
	name := c.Self.Name
	listed, _ := c.after.find(name)
	before, _ := c.before.find(name)
	switch {
	case listed == c.Self:
	case c.Accepted == nil && !slices.Contains(c.Former, listed):
		c.warn("own_keys", "%s has different keys (%s), and join cannot know whether they were yours: "+
			"unless you have replaced such an identity, somebody else can act as %s, so tell the other members",
			name, listed.summary(), name)
	case !listed.SameKeys(c.Self) && (listed != before || !c.span.Over(c.Now)):
		c.warn("own_keys", "%s has the keys of a former identity: whoever holds that can take part as %s", name, name)
	}
}

// unusedKeys warns of unfamiliar keys in rosters that apply to no month, because audits trust those
// rosters too.
func (r Review) unusedKeys(v *Invitation) (warnings []TermWarning) {
	known := append([]Public{r.Self}, r.Former...)
	if r.Accepted != nil {
		known = append(known, r.Accepted.listed()...)
	}
	const text = "audits also trust an earlier member list in which %s has different keys (%s): %s"
	for _, p := range v.unused() {
		switch {
		case slices.Contains(known, p):
		case p.Name == r.Self.Name:
			detail := fmt.Sprintf(text, p.Name, p.summary(), "if they were never yours, tell the other members")
			warnings = append(warnings, TermWarning{Term: "own_keys", Detail: detail})
		case !p.SameKeys(v.latest(p.Name)):
			detail := fmt.Sprintf(text, p.Name, p.summary(), "confirm them with "+p.Name)
			warnings = append(warnings, TermWarning{Term: "keys", Detail: detail})
		}
	}
	return warnings
}

// listed returns the distinct identities in all of v's rosters, including rosters that the
// consortium used before it had an invitation.
func (v *Invitation) listed() (all []Public) {
	for _, s := range v.sections {
		if s.consortium == nil {
			continue
		}
		for _, p := range s.consortium.Parties() {
			if !slices.Contains(all, p) {
				all = append(all, p)
			}
		}
	}
	return all
}

// unused returns the identities that are listed in v but not in effect in any month.
func (v *Invitation) unused() []Public {
	all := v.listed()
	for _, month := range v.months {
		parties := v.terms(month).consortium().Parties()
		all = slices.DeleteFunc(all, func(p Public) bool { return slices.Contains(parties, p) })
	}
	return all
}

// OtherKeys returns the months in which self.Name is listed with signing or sealing keys other than
// those in self. The boolean reports whether v also lists such keys that apply to no month.
func (v *Invitation) OtherKeys(self Public) (months []Months, unused bool) {
	for _, span := range v.spans() {
		listed, found := v.terms(span.From).find(self.Name)
		last := len(months) - 1
		switch {
		case !found || listed.SameKeys(self):
		case last >= 0 && months[last].adjoins(span):
			months[last].Until = span.Until
		default:
			months = append(months, span)
		}
	}
	other := func(p Public) bool { return p.Name == self.Name && !p.SameKeys(self) }
	return months, slices.ContainsFunc(v.unused(), other)
}

// SameKeys reports whether p and other have the same signing and sealing keys, ignoring the login.
func (p Public) SameKeys(other Public) bool { return p.Sign == other.Sign && p.Seal == other.Seal }

// latest returns the named party's newest public file, or the zero value.
func (v *Invitation) latest(name string) Public {
	if !v.terms(lastMonth).lists(name) {
		if leaver := v.newestEntry(name); leaver != (Public{}) {
			return leaver
		}
	}
	for _, c := range v.Consortium().All() { // search the current roster, then earlier ones
		if p, found := c.Find(name); found {
			return p
		}
	}
	return Public{}
}

func (t terms) find(name string) (Public, bool) { return t[consortiumSection].find(name) }

func (t terms) lists(name string) bool {
	_, found := t.find(name)
	return found
}

func (s section) find(name string) (Public, bool) {
	if s.consortium == nil {
		return Public{}, false
	}
	return s.consortium.Find(name)
}

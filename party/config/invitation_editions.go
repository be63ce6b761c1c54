package config

import (
	"bytes"
	"slices"

	"riskprop/party/bank/store"
	"riskprop/party/dates"
	"riskprop/schema"
)

// MonthOf returns the month to which a session ID belongs, or "" if it is unknown. If the ID could
// refer to several months, MonthOf picks the month for which an edition of v uses that ID. v may be
// nil.
func (v *Invitation) MonthOf(session string) string {
	candidates := dates.MonthsIn(session) // a template's ID must contain its month
	only := string(store.MonthOf(session, ""))
	if v == nil || (len(candidates) == 1 && only != "") {
		return only
	}
	matchesSession := func(t Terms) bool {
		return t.Session.ID == session || t.Session.ID == attemptSuffix.ReplaceAllString(session, "")
	}
	for _, month := range candidates {
		if slices.ContainsFunc(v.History(month), matchesSession) {
			return month
		}
	}
	return only
}

// Invited returns the consortium that c.Invitation specifies for the given session ID or month. It
// returns nil if there is no invitation, the month is unknown, or no edition covers the month.
func (c *Consortium) Invited(session string) *Consortium {
	month := c.Invitation.MonthOf(session)
	if c.Invitation == nil || month == "" {
		return nil
	}
	return c.Invitation.terms(month).consortium()
}

// History returns the distinct terms that successive editions have set for the given month, newest
// first.
func (v *Invitation) History(month string) (history []Terms) {
	past := Invitation{sections: slices.Clone(v.sections), months: v.months}
	for edition := len(v.months); edition > 0; edition-- {
		past.sections = slices.DeleteFunc(past.sections, func(s section) bool { return s.edition > edition })
		if past.terms(month).check() != nil {
			continue
		}
		t, err := past.Terms(month)
		if err == nil && !slices.ContainsFunc(history, func(later Terms) bool { return later.Digest == t.Digest }) {
			t.Edition = edition
			history = append(history, t)
		}
	}
	return history
}

// EarlierRuns returns the IDs of the month's runs before the given session, oldest first. It
// returns nil if the session is not a repeat run.
func (v *Invitation) EarlierRuns(month, session string) []string {
	repeats := v.repeats(month)
	repeat, found := repeats[session]
	if !found {
		return nil
	}
	ids := []string{repeat.baseID}
	for id, r := range repeats {
		if r.number < repeat.number {
			ids = append(ids, id)
		}
	}
	slices.SortFunc(ids, func(a, b string) int { return repeats[a].number - repeats[b].number })
	return slices.Compact(ids)
}

// HasThreshold reports whether any edition lists a consortium with the same roster and threshold as
// c.
func (v *Invitation) HasThreshold(c *Consortium) bool {
	return slices.ContainsFunc(v.sections, func(s section) bool {
		return s.consortium != nil && s.consortium.WithRoster(c.roster) != nil && s.consortium.Threshold == c.Threshold
	})
}

// ID returns a digest of the first edition, which serves as a stable identifier of the consortium
// across later editions.
func (v *Invitation) ID() string {
	var parts [][]byte
	for _, s := range v.sections {
		if s.edition == 1 {
			parts = append(parts, []byte(s.name), []byte(s.from), bytes.TrimSpace(s.data))
		}
	}
	return fingerprint(schema.Digest("riskprop/v1 first edition", parts...))
}

package config

import (
	"slices"

	"riskprop/schema"
)

// Invited returns the consortium that the invitation has for the month in a session's id. It is nil
// without an invitation, without such a month, and before the first edition.
func (c *Consortium) Invited(session string) *Consortium {
	month := Month(schema.PropagateManifest{Session: session})
	if c.Invitation == nil || month == "" {
		return nil
	}
	return c.Invitation.terms(month).consortium()
}

// History returns the terms that the editions have given a month, the newest first and each once.
// It is exported for riskprop's own commands.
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

// HasThreshold reports whether an edition has the roster of a consortium with its threshold.
func (v *Invitation) HasThreshold(c *Consortium) bool {
	return slices.ContainsFunc(v.sections, func(s section) bool {
		return s.consortium != nil && s.consortium.WithRoster(c.roster) != nil && s.consortium.Threshold == c.Threshold
	})
}

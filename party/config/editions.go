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

// HasThreshold reports whether an edition has the roster of a consortium with its threshold.
func (v *Invitation) HasThreshold(c *Consortium) bool {
	return slices.ContainsFunc(v.sections, func(s section) bool {
		return s.consortium != nil && s.consortium.WithRoster(c.roster) != nil && s.consortium.Threshold == c.Threshold
	})
}

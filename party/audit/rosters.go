package audit

import (
	"context"
	"fmt"
	"slices"

	"riskprop/party/client"
	"riskprop/party/config"
)

// resolveConsortium sets s.consortium to the consortium that ran session id. It does nothing if
// s.known is nil or s is an exported file, which declares its own consortium.
func (s *source) resolveConsortium(ctx context.Context, id string) error {
	if s.known == nil || s.index != nil {
		return nil
	}
	c, err := client.ConsortiumOf(ctx, s.log, s.known, id)
	if err == nil {
		s.consortium = c
	}
	return err
}

func (s *source) sameRoster(other *source) bool {
	return s.consortium.Roster().Digest() == other.consortium.Roster().Digest()
}

// trust checks an exported file's roster and terms against known, the trusted consortium loaded
// from path. If no members were absent, it also replaces s.consortium with the trusted version. The
// two may differ in operator, auditor and server credentials.
func (s *source) trust(known *config.Consortium, path string) error {
	roster := s.stated.Roster()
	trusted := known.WithRoster(roster)
	if trusted == nil {
		return fmt.Errorf("%w: %s has the consortium fingerprint %s, which does not match the members and keys in "+
			"%s: if they have changed, pass the latest invitation, or the consortium file of that time, "+
			"with --consortium", ErrRefuted, s.name, s.stated.Fingerprint(), path)
	}
	for _, named := range s.sessions {
		invited := known.Invited(named.ID)
		if invited != nil && invited.WithRoster(roster) != nil {
			trusted = invited
		}
	}
	s.known, s.knownPath = known, path
	s.compared = true
	if s.consortium.Absent == nil {
		s.consortium = trusted
	}
	if s.month == nil {
		return nil
	}
	s.month.Terms.Consortium = trusted
	same := func(t config.Terms) bool { return t.Digest == s.month.Terms.Digest }
	if known.Invitation != nil && !slices.ContainsFunc(known.Invitation.History(s.month.Terms.Month), same) {
		return fmt.Errorf("%w: %s states terms that no edition of %s gives %s: use another copy of the file, "+
			"or the latest invitation", ErrRefuted, s.name, path, s.month.Terms.Month)
	}
	return nil
}

// checkThreshold returns an error if the threshold declared by the file matches neither the
// manifest nor the invitation. signed is the propagation manifest's threshold, or 0 before protocol
// 6. The check is skipped if signed is 0, because the session may predate the invitation.
func (s *source) checkThreshold(signed int) error {
	if signed == 0 || s.known == nil || s.known.Invitation == nil {
		return nil
	}
	if s.stated.Threshold == signed || s.known.Invitation.HasThreshold(s.stated) {
		return nil
	}
	return fmt.Errorf("%w: %s states the threshold %d, which no edition of %s gives these members: "+
		"use another copy of the file, or the latest invitation", ErrRefuted, s.name, s.stated.Threshold, s.knownPath)
}

// addConsortium adds the consortium that ran the audited session to the report. If there are
// several, r.Consortium is the one whose session was replayed as a member, or else the first.
func (r *Report) addConsortium(s *source, audited *Session) {
	if s.known != nil && s.known.Invitation != nil {
		r.Invitation = s.known.Invitation.Fingerprint()
		r.fullFingerprint = s.known.Invitation.Digest()
	}
	whole := s.consortium
	if audited.Subset != nil { // include absent members, so that concealing one changes the fingerprint
		whole = audited.Subset.consortium
	}
	c := Consortium{whole.Fingerprint(), s.compared, whole.Roster().Names(), whole.Threshold}
	same := func(other Consortium) bool { return other.Fingerprint == c.Fingerprint }
	switch {
	case r.Consortium.Members == nil:
		r.Consortium = c
	case !s.compared: // checkUncompared ensured that all files share one roster
	case audited == r.replayed():
		r.OtherConsortia = slices.DeleteFunc(r.consortia(), same)
		r.Consortium = c
	case !slices.ContainsFunc(r.consortia(), same):
		r.OtherConsortia = append(r.OtherConsortia, c)
	}
}

func (r *Report) consortia() []Consortium {
	return append([]Consortium{r.Consortium}, r.OtherConsortia...)
}

// Invitation and consortium fingerprints look alike. These messages help users tell them apart.
const (
	ofInvitation  = "A member's riskprop doctor must print the same, if you both have the latest edition."
	notInvitation = "If you have no invitation, ask a member for the consortium fingerprint (not the invitation " +
		"fingerprint) in its own audit --all of this session, and compare the two."
)

package config

import (
	"fmt"
	"slices"

	"riskprop/schema"
)

// Sessions of versions 1 to 3 and invitations of version 1 are still parsed, because stored runs
// refer to them. This file tells them apart from those that can start.

const unverifiedFormat = "%s has session version %d, which lets one bank that cheats learn the key, " +
	"and can no longer start"

// Verified reports whether the session verifies its key. Only such a session can start. The others
// can be read, and finished by a bank that has already sent its scores.
func (s *Session) Verified() bool { return schema.VersionFeatures(s.Version).VerifiedKey }

// Notice says why the session cannot start, with the remedy. It returns "" if the session can.
func (s *Session) Notice() string {
	if s.Verified() {
		return ""
	}
	remedy := "set version: 4, and use a new session id"
	switch {
	case s.file == parametersFile:
		remedy = "leave Parameters.Version at 0, and use a new session id"
	case s.Kind == schema.Keygen:
		remedy = "skip this key generation; in the propagation's file, set version: 4, and remove key_session"
	case s.KeySession() != "":
		remedy = "set version: 4, remove key_session, and use a new session id"
	}
	return fmt.Sprintf(unverifiedFormat+": at every bank, %s", s.ID, s.Version, remedy)
}

// AsBegun returns s with the version that a member has signed, if that is 3 and s has the default
// version of [Parameters]. The default was 3 up to release 0.9.0.
func (s *Session) AsBegun(signed uint8) *Session {
	if !s.defaulted || signed != schema.ManifestVersion3 {
		return s
	}
	begun := *s
	begun.Version = signed
	begun.propagate.Version = signed
	return &begun
}

// Outdated reports whether the terms can no longer start a session.
func (t Terms) Outdated() bool { return !t.Session.Verified() || t.Version < newestInvitation }

// Notice says why the terms are outdated. It returns "" if they are not.
func (t Terms) Notice() string {
	switch {
	case !t.Session.Verified():
		return fmt.Sprintf(unverifiedFormat, t.Month, t.Session.Version)
	case t.Outdated():
		return fmt.Sprintf("%s has version %d of the invitation, and can no longer start", t.Month, t.Version)
	}
	return ""
}

// FirstOutdated returns the terms of the first month, starting at from, that are outdated. found is
// false if there is no such month.
func (v *Invitation) FirstOutdated(from string) (t Terms, found bool) {
	for _, month := range slices.Sorted(slices.Values(v.months)) {
		if t, err := v.Terms(max(month, from)); err == nil && t.Consortium != nil && t.Outdated() {
			return t, true
		}
	}
	return Terms{}, false
}

package config

import (
	"fmt"
	"slices"
	"strings"

	"golang.org/x/tools/txtar"

	"riskprop/schema"
)

// Sessions of versions 1 to 3, sessions of version 4 with alerts and invitations of version 1 are
// still parsed, because stored runs refer to them. This file tells them apart from those that can
// start.

// Verified reports whether the session verifies its key.
func (s *Session) Verified() bool { return schema.VersionFeatures(s.Version).VerifiedKey }

// CanStart reports whether a bank may send its first score in the session; see
// [schema.PropagateManifest.CanStart].
func (s *Session) CanStart() bool { return s.Verified() && s.propagate.CanStart() }

// flaw says why sessions of the given version are refused. It continues a sentence about it.
func flaw(version uint8) string {
	if schema.VersionFeatures(version).VerifiedKey {
		return "chooses alerts in a way that can reveal who is reported"
	}
	return "lets one bank that cheats learn the key"
}

// refusal says why s cannot start. name is the session id, month or file that the user knows it by.
func (s *Session) refusal(name string) string {
	return fmt.Sprintf("%s has session version %d, which %s, and can no longer start", name, s.Version, flaw(s.Version))
}

// Notice says why the session cannot start, with the remedy. It returns "" if the session can.
func (s *Session) Notice() string {
	if s.CanStart() {
		return ""
	}
	remedy := "set version: 5, and use a new session id"
	switch {
	case s.file == parametersFile:
		remedy = "leave Parameters.Version at 0, and use a new session id"
	case s.Kind == schema.Keygen:
		remedy = "move its key_bits and threshold to the propagation's file, set version: 5 there, " +
			"and remove key_session"
	case s.KeySession() != "":
		remedy = "set version: 5, replace key_session with the key_bits and threshold of that key generation, " +
			"and use a new session id"
	}
	if s.propagate.MaxRuns > 0 {
		remedy += ". If a bank has already sent scores for the same covers, also raise max_runs"
	}
	return s.refusal(s.ID) + ": at every bank, " + remedy
}

// AsBegun returns s with the version that a member has signed, if s has the default version of
// [Parameters]. The default was 3 up to release 0.9.0, and 4 in 0.10.0 even with alerts.
func (s *Session) AsBegun(signed uint8) *Session {
	if !s.defaulted || !schema.VersionFeatures(signed).OwnKey {
		return s
	}
	begun := *s
	begun.Version = signed
	begun.propagate.Version = signed
	return &begun
}

// Outdated reports whether the terms can no longer start a session.
func (t Terms) Outdated() bool { return !t.Session.CanStart() || t.Version < newestInvitation }

// Notice says why the terms are outdated. It returns "" if they are not.
func (t Terms) Notice() string {
	switch {
	case !t.Session.CanStart():
		return t.Session.refusal(t.Month)
	case t.Outdated():
		return fmt.Sprintf("%s has version %d of the invitation, and can no longer start", t.Month, t.Version)
	}
	return ""
}

// FirstOutdated returns the terms of the first month, starting at from, that are outdated. found is
// false if there is no such month.
func (v *Invitation) FirstOutdated(from string) (t Terms, found bool) {
	for _, month := range v.months {
		if t, err := v.Terms(max(month, from)); err == nil && t.Consortium != nil && t.Outdated() {
			return t, true
		}
	}
	return Terms{}, false
}

// keptRepeats returns the repeated months that a new template from the given month on upgrades
// instead of cancelling, because a cancelled repeat that has run would bring back the result that it
// replaced. These are the repeats that were offered under outdated terms, or all if the month from
// is outdated. If the deadline of from has passed, the template is meant to extend it, and the
// repeats of later months are kept too.
func (v *Invitation) keptRepeats(from string) []string {
	if v.text == nil {
		return nil
	}
	first, err := v.Terms(from)
	isUpgrade := err == nil && first.Outdated()
	return slices.DeleteFunc(v.Repeated(), func(month string) bool {
		wasOutdated := func(t Terms) bool { return t.Outdated() && t.Session.ID == v.repeatedAs(month) }
		followsExpired := err == nil && first.Expired() && month > from
		return month < from || !(isUpgrade || followsExpired || slices.ContainsFunc(v.History(month), wasOutdated))
	})
}

// upgradeRepeats returns the editions that must follow edition, so that the repeats of months get
// its template, which was read from file. Each repeat keeps its name and its limits, and its
// ceilings, since it may have other members.
func (v *Invitation) upgradeRepeats(months []string, file string, edition []txtar.File) ([]txtar.File, error) {
	var editions []txtar.File
	template := slices.IndexFunc(edition, func(f txtar.File) bool { return f.Name == sessionSection })
	if template < 0 {
		return nil, nil
	}
	for _, month := range months {
		settings := map[string]string{"session": "", "max_runs": "", "deadline": "", "start_by": "", "max_accounts": ""}
		repeat, err := parseYAML(file, v.terms(month)[sessionSection].data, fileLimits)
		if err != nil {
			return nil, err
		}
		for _, entry := range repeat.Values {
			key := entry.Key.GetToken().Value
			if _, kept := settings[key]; kept {
				_, settings[key], _ = strings.Cut(entry.String(), ":")
			}
		}
		data, err := withSettings(file, edition[template].Data, settings)
		if err != nil {
			return nil, err
		}
		editions = append(editions,
			txtar.File{Name: fromPrefix + month}, txtar.File{Name: sessionSection, Data: data},
			txtar.File{Name: fromPrefix + monthAfter(month)}, edition[template])
	}
	return editions, nil
}

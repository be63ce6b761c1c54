package config

import (
	"maps"
	"strings"
	"testing"
)

func TestFirstOutdated(t *testing.T) {
	one, three, five := firstEditionOfVersion1(t), firstEdition(t), firstEdition(t)
	three.Session = fileWith(t, withVersion(invitedTemplate, "3"))
	ladder, noAlerts := firstEdition(t), firstEdition(t)
	ladder.Session = fileWith(t, withVersion(invitedTemplate, "4")+"alert_share: 1\n")
	noAlerts.Session = fileWith(t, withVersion(invitedTemplate, "4"))
	for name, c := range map[string]struct {
		editions []Amendment
		want     string
	}{
		"new":                  {[]Amendment{five}, ""},
		"session version 3":    {[]Amendment{three}, "2030-05"},
		"invitation version 1": {[]Amendment{one}, "2030-05"},
		"version 4":            {[]Amendment{noAlerts}, ""},
		"version 4, alerts":    {[]Amendment{ladder}, "2030-05"},
		"upgraded":             {[]Amendment{three, {From: "2030-05", Session: five.Session}}, ""},
		"upgraded too late":    {[]Amendment{three, {From: "2030-06", Session: five.Session}}, "2030-05"},
		"migrated":             {[]Amendment{one, migration("2030-05")}, ""},
		"migrated alone":       {[]Amendment{three, migration("2030-05")}, "2030-05"},
		"downgraded later":     {[]Amendment{five, {From: "2030-09", Session: three.Session}}, "2030-09"},
	} {
		got, found := buildInvitation(t, c.editions...).FirstOutdated("2030-05")
		if got.Month != c.want || found != (c.want != "") || (found && got.Notice() == "") {
			t.Errorf("%s: got %q, want %q", name, got.Month, c.want)
		}
	}
}

// No amendment offers terms that cannot start.
func TestAmendOffersOnlyCurrentVersions(t *testing.T) {
	old := firstEditionOfVersion1(t)
	old.Session = fileWith(t, withVersion(invitedTemplate, "3"))
	v := buildInvitation(t, old)
	for _, a := range []Amendment{
		{Session: old.Session}, {Repeat: "last"}, {Repeat: "last", Session: old.Session},
	} {
		if _, err := v.Amend(a); err == nil {
			t.Errorf("%+v is accepted", a)
		}
	}
	current := firstEdition(t).Session
	for _, a := range []Amendment{{From: "2020-01", Session: current}, {Repeat: "last", Session: current}} {
		amended, err := v.Amend(a)
		if err != nil {
			t.Fatal(err)
		}
		got := termsOf(t, amended, "last")
		if got.Outdated() || strings.HasSuffix(got.Session.ID, "-2") != (a.Repeat != "") {
			t.Errorf("%+v gives %+v", a, got)
		}
	}
}

// Version 4 is offered only without alerts, and only then is it as strong as version 5.
func TestChangeBetweenVersions4And5(t *testing.T) {
	const alerts = "alert_share: 0.02\n"
	for _, c := range []struct{ old, next, rest, warning string }{
		{"4", "5", alerts, ""}, {"4", "5", "", ""}, {"5", "4", "", ""}, {"5", "4", alerts, "version 2030-07.."},
	} {
		first := firstEdition(t)
		first.Session = fileWith(t, withVersion(invitedTemplate, c.old)+c.rest)
		next := Amendment{From: "2030-07", Session: fileWith(t, withVersion(invitedTemplate, c.next)+c.rest)}
		if _, err := buildInvitation(t, first).Amend(next); (err == nil) != (c.warning == "") {
			t.Errorf("%+v: Amend: %v", c, err)
		}
		if got := reviewSummary(t, Review{Self: testPublic(t, "alice", Member)}, 1, first, next); got != c.warning {
			t.Errorf("%+v: the review warns of %q", c, got)
		}
	}
}

// An upgrade keeps the name and the limits of a repeat, whether or not it has run, and a second
// upgrade changes nothing.
func TestUpgradeKeepsRepeats(t *testing.T) {
	old := firstEdition(t)
	current := old.Session
	old.Session = fileWith(t, withVersion(invitedTemplate, "3"))
	repeat := Amendment{Repeat: "2030-03", Session: templateWith(t, "max_accounts", threeCeilings)}
	text := string(withRepeat(t, buildInvitation(t, firstEdition(t)), repeat).Marshal())
	stored, err := ParseInvitation("f", []byte(strings.ReplaceAll(text, "version: 5", "version: 3")))
	if err != nil {
		t.Fatal(err)
	}
	newRepeat := withRepeat(t, buildInvitation(t, old), Amendment{Repeat: "2030-03", Session: current})
	for name, c := range map[string]struct {
		v    *Invitation
		from string
	}{"earlier month": {stored, "2030-01"}, "same month": {stored, "2030-03"}, "new repeat": {newRepeat, "2030-01"}} {
		upgrade := Amendment{From: c.from, Session: current}
		v, err := c.v.Amend(upgrade)
		if err != nil {
			t.Fatal(err)
		}
		got, want := termsOf(t, v, "2030-03"), termsOf(t, c.v, "2030-03")
		sameLimits := got.MaxRuns == want.MaxRuns && got.Session.Deadline.Equal(want.Session.Deadline) &&
			maps.Equal(got.Session.Ceilings, want.Session.Ceilings)
		if got.Outdated() || got.Session.ID != "run-2030-03-2" || !sameLimits {
			t.Errorf("%s: got %+v, want the repeat %+v", name, got.Session, want.Session)
		}
		if next := termsOf(t, v, "2030-04"); next.Outdated() || next.Session.ID != "run-2030-04" {
			t.Errorf("%s: the next month has %+v", name, next.Session)
		}
		if again, err := v.Amend(upgrade); c.v == stored && again != v {
			t.Errorf("%s: a second upgrade is a change: %v", name, err)
		}
	}
}

// The template of an upgrade has a ceiling for every member, although the repeat in its first month
// omits one.
func TestUpgradeFromARepeatWithOtherMembers(t *testing.T) {
	first := firstEdition(t)
	three := first.Consortium
	first.Consortium = firstEditionOfFive(t, "noise", "0").Consortium
	ceilings := "max_accounts:\n"
	for _, name := range first.Consortium.Roster().Names() {
		ceilings += "  " + name + ": 100\n"
	}
	first.Session = fileWith(t, invitedTemplate+ceilings)
	repeat := Amendment{Repeat: "2030-03", Consortium: three,
		Session: fileWith(t, invitedTemplate+"max_accounts:\n  alice: 1 # small\n  bob: 2\n  charlie: 3\n")}
	text := string(withRepeat(t, buildInvitation(t, first), repeat).Marshal())
	stored, err := ParseInvitation("f", []byte(strings.ReplaceAll(text, "version: 5", "version: 3")))
	if err != nil {
		t.Fatal(err)
	}
	v, err := stored.Amend(Amendment{From: "2030-03", Session: first.Session})
	if err != nil {
		t.Fatal(err)
	}
	for month, banks := range map[string]int{"2030-03": 3, "2030-04": 5} {
		if got := termsOf(t, v, month); got.Outdated() || len(got.Session.Ceilings) != banks {
			t.Errorf("%s has %+v, want ceilings for %d banks", month, got.Session, banks)
		}
	}
	changes, _ := v.Changes(stored)
	if got := strings.Join(changes, "\n"); strings.Contains(got, "alice") || strings.Contains(got, "max_") {
		t.Errorf("the ceilings or limits change:\n%s", got)
	}
}

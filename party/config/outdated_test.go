package config

import (
	"strings"
	"testing"
)

func TestFirstOutdated(t *testing.T) {
	one, three, four := firstEdition(t), firstEdition(t), firstEdition(t)
	one.Version = 1
	three.Session = fileWith(t, withVersion(invitedTemplate, "3"))
	for name, c := range map[string]struct {
		editions []Amendment
		want     string
	}{
		"new":                  {[]Amendment{four}, ""},
		"session version 3":    {[]Amendment{three}, "2030-05"},
		"invitation version 1": {[]Amendment{one}, "2030-05"},
		"upgraded":             {[]Amendment{three, {From: "2030-05", Session: four.Session}}, ""},
		"upgraded too late":    {[]Amendment{three, {From: "2030-06", Session: four.Session}}, "2030-05"},
		"migrated":             {[]Amendment{one, {From: "2030-05", Version: 2}}, ""},
		"migrated alone":       {[]Amendment{three, {From: "2030-05", Version: 2}}, "2030-05"},
		"downgraded later":     {[]Amendment{four, {From: "2030-09", Session: three.Session}}, "2030-09"},
	} {
		got, found := buildInvitation(t, c.editions...).FirstOutdated("2030-05")
		if got.Month != c.want || found != (c.want != "") || (found && got.Notice() == "") {
			t.Errorf("%s: got %q, want %q", name, got.Month, c.want)
		}
	}
}

// No amendment offers terms that cannot start.
func TestAmendOffersOnlyCurrentVersions(t *testing.T) {
	old := firstEdition(t)
	old.Version = 1
	old.Session = fileWith(t, withVersion(invitedTemplate, "3"))
	v := buildInvitation(t, old)
	for _, a := range []Amendment{
		{Version: 1}, {Version: 3}, {Session: old.Session}, {Repeat: "last"}, {Repeat: "last", Session: old.Session},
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
		if got.Outdated() || got.Repeat != (a.Repeat != "") || !strings.HasPrefix(got.Session.ID, "run-") {
			t.Errorf("%+v gives %+v", a, got)
		}
	}
}

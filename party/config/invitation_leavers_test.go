package config

import (
	"testing"
	"time"
)

func TestLeavers(t *testing.T) {
	const template = "version: 4\nkind: propagate\nsession: run-MONTH\nperiods: 1\niterations: 1\ndelta: 0.8\n" +
		"covers: MONTH\n"
	first := firstEdition(t)
	first.Session = fileWith(t, template+"deadline: 20d after MONTH\n")
	deadline := time.Date(2026, 4, 21, 0, 0, 0, 0, time.UTC)
	old := testPublic(t, "dora", Member)
	renewed, renamed := rekeyed(t, old, "new"), old
	renamed.Name = "doris"
	leaves := Amendment{From: "2026-04", Consortium: first.Consortium}
	for name, c := range map[string]struct {
		editions []Amendment
		want     Public
		until    time.Time
	}{
		"leaves":   {[]Amendment{leaves}, old, deadline},
		"expelled": {[]Amendment{{From: "2026-03", Consortium: first.Consortium}}, Public{}, deadline},
		"renamed":  {[]Amendment{amendmentWith(t, "2026-04", renamed)}, Public{}, deadline},
		"stays":    {[]Amendment{amendmentWith(t, "2026-04", renewed)}, Public{}, deadline},
		"renewed":  {[]Amendment{amendmentWith(t, "2026-04", renewed), leaves}, renewed, deadline},
		"undone":   {[]Amendment{amendmentWith(t, "2026-03", renewed), amendmentWith(t, "2026-02", old), leaves}, old, deadline},
		"old login restated": {
			[]Amendment{amendmentWith(t, "2026-04", renewed), leaves, amendmentWith(t, "2026-03", old), leaves}, renewed, deadline,
		},
		"no deadline": {
			[]Amendment{leaves, {From: "2026-01", Session: fileWith(t, template)}}, old, deadline.AddDate(1, 0, -20),
		},
	} {
		v := buildInvitation(t, append([]Amendment{first, amendmentWith(t, "2026-01", old)}, c.editions...)...)
		got := v.Leavers(c.until)
		if c.want == (Public{}) && got == nil {
			continue
		}
		if len(got) != 1 || got[0].Public != c.want || !got[0].Until.Equal(c.until) {
			t.Errorf("%s: %v, want %v until %v", name, got, c.want, c.until)
		}
		if _, err := (Review{Self: c.want, Accepted: v, Now: c.until}).Check(v); err != nil {
			t.Errorf("%s: the leaver cannot join: %v", name, err)
		}
		if late := v.Leavers(c.until.Add(time.Second)); late != nil {
			t.Errorf("%s: afterwards %v", name, late)
		}
	}
}

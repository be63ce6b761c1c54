package config

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"riskprop/party/dates"
	"riskprop/party/partytest/long"
)

var repeatDay = time.Date(2030, 12, 5, 13, 0, 0, 0, time.UTC)

func withRepeat(t *testing.T, v *Invitation, a Amendment) *Invitation {
	t.Helper()
	repeated, err := v.repeat(a, repeatDay)
	if err != nil {
		t.Fatal(err)
	}
	return repeated
}

// repeatWarnings returns the warnings about repeats that alice gets when moving from accepted to v.
func repeatWarnings(t *testing.T, accepted, v *Invitation) string {
	t.Helper()
	warnings, err := Review{Self: testPublic(t, "alice", Member), Accepted: accepted, Now: repeatDay}.Check(v)
	if err != nil {
		t.Fatal(err)
	}
	var told []string
	for _, w := range warnings {
		if strings.HasPrefix(w.Term, "repeat") {
			told = append(told, w.Term+" "+w.Phrase())
		}
	}
	return strings.Join(told, ", ")
}

func TestRepeatTouchesNoOtherMonth(t *testing.T) {
	long.Gate(t)
	for seed := range 12 {
		random := rand.New(rand.NewPCG(uint64(seed), 0))
		first := firstEdition(t)
		if seed%2 == 0 {
			first = firstEditionOfVersion1(t)
		}
		first.Codes = ""
		v := buildInvitation(t, first)
		used := make(map[string]bool)
		for step := range 8 {
			month := dates.AddMonths("2030-01", random.IntN(5))
			a := []Amendment{
				{},
				{Session: fileWith(t, invitedTemplate+fmt.Sprintf("max_runs: 1\nmin_sources: %d\n", step))},
				{Codes: fileWith(t, invitedCodes+fmt.Sprintf("  CODE%d: bob\n", step))},
				{Consortium: consortiumWith(t, "alice", "bob", fmt.Sprint("bank", step))},
			}[random.IntN(4)]
			if random.IntN(3) == 0 {
				a.From = month
				a.Log = []string{"", DefaultLog}[random.IntN(2)] // a log migrates version 1
				v, _ = v.Amend(a)
				continue
			}
			before, _ := v.Amend(migration(month)) // a repeat also migrates version 1
			accepted := v
			a.Repeat = month
			v = withRepeat(t, v, a)
			for other := "2029-12"; other < "2030-08"; other = monthAfter(other) {
				if same := termsOf(t, before, other).Digest == termsOf(t, v, other).Digest; same == (other == month) {
					t.Fatalf("seed %d: after a repeat of %s, %s is unchanged: %t", seed, month, other, same)
				}
			}
			got, told := termsOf(t, v, month), repeatWarnings(t, accepted, v)
			if used[got.Session.ID] || got.MaxRuns <= termsOf(t, before, month).MaxRuns || told != "repeat in "+month {
				t.Fatalf("seed %d: %s has max_runs %d, and the warnings %q", seed, got.Session.ID, got.MaxRuns, told)
			}
			used[got.Session.ID] = true
		}
	}
}

func TestRepeatAgainAndUndone(t *testing.T) {
	first := firstEdition(t)
	v := withRepeat(t, buildInvitation(t, first), Amendment{Repeat: "2030-10"})
	again := func(run int) {
		t.Helper()
		v = withRepeat(t, v, Amendment{Repeat: "last"})
		if got := termsOf(t, v, "2030-11"); got.Session.ID != fmt.Sprint("run-2030-11-", run) || got.MaxRuns != run {
			t.Errorf("run %d is %s, with max_runs %d", run, got.Session.ID, got.MaxRuns)
		}
	}
	again(2)
	again(3)
	accepted := v
	v, _ = v.Amend(Amendment{From: "2030-11", Session: first.Session})
	if told := repeatWarnings(t, accepted, v); told != "repeat_undone in 2030-11" {
		t.Errorf("alice is told %q", told)
	}
	again(4)
}

func TestRepeatKeepsTheRestOfAnyTemplate(t *testing.T) {
	edit := func(pairs ...string) string { return strings.NewReplacer(pairs...).Replace(invitedTemplate) }
	for _, template := range []string{
		"\ufeff---\n# session: x\n" + edit("\n", " # max_runs: 7\r\n\r\n"),
		edit("run-MONTH", `'MONTH'`, "deadline: 20d after MONTH", `"deadline" : "20d after MONTH"`) + "'max_runs': 9",
		edit("run-MONTH", "# MONTH\n  run-MONTH-7", "20d after", "\n  20d\n  after"),
		edit("20d after", "999d\n  after"),
		edit("deadline: 20d after MONTH\n", "", "0.8", "\n- 0.80\n- .5 # less\n- 1e-1"),
		edit("0.8", "\n    a: 0.5\n    b: 1") + "leave_out: ['it''s # 1',\n  \"a\\\"\\u00e9\", 007]\nalert_share: 2%\n",
		"{" + edit("\nperiods", ", periods", "\n", ",\n", "0.8", "{a: 0.5, b: 1}") + "  leave_out: [a, 'b, c']}",
	} {
		// Insert the template as an earlier release did, which accepted values that span lines.
		text := buildInvitation(t, firstEdition(t)).Marshal()
		v, err := ParseInvitation("f", bytes.Replace(text, []byte(invitedTemplate), plainText([]byte(template)), 1))
		if err != nil || bytes.Equal(v.Marshal(), text) {
			t.Fatalf("%s was not inserted: %v", template, err)
		}
		before := termsOf(t, v, "2030-03")
		want := before.Session.Renamed(before.Session.ID + "-2").propagate
		want.MaxRuns = uint32(before.MaxRuns + 1)
		if want.Deadline > 0 {
			want.Deadline = max(want.Deadline, uint64(time.Date(2030, 12, 26, 0, 0, 0, 0, time.UTC).Unix()))
		}
		got := termsOf(t, withRepeat(t, v, Amendment{Repeat: "2030-03"}), "2030-03").Session.propagate
		if !slices.Equal(got.Fields(), want.Fields()) {
			t.Errorf("%s\ngives %v\nwant  %v", template, got.Fields(), want.Fields())
		}
	}
}

// A repeat appends editions that restore the terms of later months. These list bob's former keys
// again, which must not stop him from joining with his new identity.
func TestRepeatWithANewIdentity(t *testing.T) {
	bob := rekeyed(t, testPublic(t, "bob", Member), "new")
	renewal := amendmentWith(t, "2030-06", bob)
	accepted := buildInvitation(t, firstEdition(t), renewal)
	v := withRepeat(t, accepted, Amendment{Repeat: "2030-03", Consortium: renewal.Consortium})
	if _, err := (Review{Self: bob, Accepted: accepted, Now: repeatDay}).Check(v); err != nil {
		t.Error(err)
	}
}

// Any month of the invitation can be repeated, however old it is, and the banks are warned of it.
func TestRepeatOfAnOldMonth(t *testing.T) {
	for from, oldest := range map[string]string{"2001-05": "2001-05", "": distantPast} {
		first := firstEdition(t)
		first.From = from
		v := buildInvitation(t, first)
		if _, err := v.repeat(Amendment{Repeat: monthBefore(oldest)}, repeatDay); err == nil {
			t.Errorf("from %q: the month before %s is accepted", from, oldest)
		}
		for _, month := range []string{oldest, "2019-12"} {
			repeated := withRepeat(t, v, Amendment{Repeat: month})
			if got := termsOf(t, repeated, month); got.Session.ID != "run-"+month+"-2" || got.MaxRuns != 2 {
				t.Errorf("from %q: %s runs as %s, with max_runs %d", from, month, got.Session.ID, got.MaxRuns)
			}
			if told := repeatWarnings(t, v, repeated); told != "repeat in "+month {
				t.Errorf("from %q: after a repeat of %s, alice is told %q", from, month, told)
			}
		}
	}
}

func TestRepeatRefused(t *testing.T) {
	first := firstEdition(t)
	first.From = "2030-02"
	v := buildInvitation(t, first)
	for _, a := range []Amendment{
		{Repeat: "2030-01"}, {Repeat: "2031-01"}, {Repeat: "2030-13"}, {Repeat: "2030-3"}, {Repeat: "x@2030-03"},
		{Repeat: "2030-03", From: "2030-03"}, {Repeat: "2030-03", Log: "NEXT"},
		{Repeat: "2030-03", Session: first.Codes},
		// This roster drops bob, who still has a bank code.
		{Repeat: "2030-03", Consortium: consortiumWith(t, "alice", "charlie", "dora")},
	} {
		if _, err := v.repeat(a, repeatDay); err == nil {
			t.Errorf("%+v is accepted", a)
		}
	}
	for _, v := range []*Invitation{{}, buildInvitation(t, firstEdition(t))} {
		if _, err := v.repeat(Amendment{Repeat: "0230-03"}, repeatDay); err == nil {
			t.Error("the year 230 is accepted")
		}
	}
}

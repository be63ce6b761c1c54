package month_test

import (
	"strings"
	"testing"

	"riskprop/party/month"
	"riskprop/schema"
)

const grace = 60

// foldWithAbsence applies story (see parse) to a new Fold for four banks. The grace period has just
// ended, so one bank may be absent.
func foldWithAbsence(story string) *month.Fold {
	fold := month.New(absenceTerms())
	for _, r := range parse(story) {
		fold.Apply(r)
	}
	return fold
}

func absenceTerms() month.Terms {
	return month.Terms{Month: "2026-11", Session: "run", Members: []string{"a", "b", "c", "d"},
		Threshold: 1, Edition: 2, Retries: true, Spare: 1, StartBy: now - grace, Grace: grace}
}

func TestRoster(t *testing.T) {
	const fixed = "abc starting -d, "
	const done = "abc head 0 old, abc head 1, abc done old, d ready"
	const begins = "waiting 1: starting starting starting absent, may begin"
	const open = "waiting 1: starting starting starting silent*"
	for story, want := range map[string]string{
		"abc starting -d":                                  begins,
		fixed + "d ready, abcd starting":                   begins,
		fixed + "d abort":                                  begins,
		fixed + "d spent":                                  begins,
		"d head 0, d head 1, d sent, abc starting -d":      begins,
		"ab starting -d, c starting":                       open,
		"ab starting -d, a starting, c starting -d":        open,
		"ab starting -d, c starting -d stale, c starting":  open, // c's first proposal predates start_by
		"ab starting -d, c starting -d forked, c starting": open,
		"ab starting -d, c starting -d try2, c starting":   open,
		"abc starting -cd":                                 open,
		"abc starting -e":                                  open,
		"bcd starting, a starting -d":                      "waiting 1: starting starting starting starting",
		"abc ready, d absent":                              "waiting 1: ready ready ready lapsed*",
		"abc ready, d alive":                               "waiting 1: ready ready ready silent*",
		fixed + "abc head":                                 "running 1: running running running absent, may begin",
		fixed + "d ready try2, a abort, abc ready try2":    "waiting 2: ready* ready* ready* ready*",
		"abc starting -d old, " + done:                     "done 1: done done done absent",
		"abc starting old, " + done:                        "done 1: done done done ready", // the old edition omits d
	} {
		if got := outline(foldWithAbsence(story).View(now)); got != want {
			t.Errorf("%s: %q, want %q", story, got, want)
		}
	}
}

// The view shows only the current attempt, so this test asks the fold for the first one's roster.
func TestWhenARosterIsFixed(t *testing.T) {
	const open = "open"
	for story, want := range map[string]string{
		"abc starting -d":                           "without d",
		"abc starting -d, a abort":                  "without d",
		"abc starting -d, abc starting, d starting": "without d",
		"abc starting -d, abc starting -d old":      "without d",
		"abcd starting, abc starting -d":            "without ",
		"abcd head":                                 "without ",

		// An attempt that was aborted gets no roster, even if the last proposal was on its way.
		"d abort, abc starting -d":               open,
		"ab starting -d, a abort, c starting -d": open,
		"ab starting -d, d abort, c starting -d": open,
		"abc head, a abort 1, d head":            open,
		"d abort try2, abc starting -d":          "without d",
		"d abort unsigned, abc starting -d":      "without d",
		"x abort, abc starting -d":               "without d",

		// A proposal that omits every member needs nobody's agreement, so only its own check stops it.
		"a starting -abcd":     open,
		"a starting -abcd old": open,
	} {
		got := open
		if absent, fixed := foldWithAbsence(story).Absent("run"); fixed {
			got = "without " + strings.Join(absent.Names(absenceTerms().Members), "")
		}
		if got != want {
			t.Errorf("%s: %q, want %q", story, got, want)
		}
	}
}

func beat(fold *month.Fold, bank string, at int64) {
	event := absenceTerms().Event(schema.MonthAlive, "run", at)
	fold.Apply(month.Record{From: bank, Event: &event})
}

func TestUnheard(t *testing.T) {
	regular := []int64{0, 15, 30, 45, 60}
	for name, c := range map[string]struct {
		before string
		beats  []int64 // times of bank a's heartbeats, in seconds after start_by
		after  string
		want   string
	}{
		"a whole grace":     {"b ready", regular, "a ready", "bcd"},
		"less than a grace": {"b ready", regular[:4], "a ready", ""},
		"an outage":         {"b ready", []int64{0, 15, 9000}, "a ready", ""},
		"before start_by":   {"b ready", []int64{-30, -15, 0, 15, 30}, "a ready", ""},
		"twins":             {"b ready", []int64{0, 1, 15, 16, 30, 31}, "a ready", ""},
		"signs of life":     {"b ready", regular, "b alive, c ready, d head", ""},
		"no signs":          {"b ready", regular, "b alive old, c checked, c failed, d head unsigned", "bcd"},
		"a pause":           {"b paused", regular, "a ready", "cd"},
	} {
		fold := foldWithAbsence(c.before)
		for _, at := range c.beats {
			beat(fold, "a", absenceTerms().StartBy+at)
		}
		for _, r := range parse(c.after) {
			fold.Apply(r)
		}
		got := strings.Join(fold.Unheard("a").Names(absenceTerms().Members), "")
		if got != c.want || fold.Unheard("c") != 0 { // a's heartbeats, honest or not, must not affect c's result
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

// The expected values are documented in PROTOCOL.md, section 5.5.
func TestHeartbeatsSlowDown(t *testing.T) {
	fold := foldWithAbsence("a ready")
	beats := 0
	for at := int64(now); at < now+10*24*3600; beats++ {
		beat(fold, "a", at)
		interval := fold.Pulse("a", fold.View(at)).Interval
		if at <= now+1800 && at+interval > now+1800 && interval != 120 {
			t.Errorf("after half an hour, heartbeats are %d s apart", interval)
		}
		at += interval
	}
	if beats != 351 {
		t.Errorf("%d heartbeats in ten days", beats)
	}
}

// After a long wait, the observer's heartbeat interval exceeds a newly arrived bank's grace period.
// A single gap must still not mark that bank as unheard.
func TestSingleOutageDoesNotMarkBankUnheard(t *testing.T) {
	fold := foldWithAbsence("a ready")
	for i := range int64(50) {
		beat(fold, "a", now+i*grace)
	}
	beat(fold, "d", now+50*grace)
	for i := range int64(5) {
		beat(fold, "a", now+(50+9*i)*grace)
		if unheard := fold.Unheard("a").Has(3); unheard != (i == 4) {
			t.Errorf("after %d gaps: %t", i, unheard)
		}
	}
}

// A bank that goes silent after reporting ready is marked as awaited, but only if more than one
// member observes the silence.
func TestUnheardBankIsAwaited(t *testing.T) {
	for observers, want := range map[string]string{"a": "ready", "ab": "ready*"} {
		fold := foldWithAbsence("abc ready")
		for at := int64(now); at <= now+grace; at += 15 {
			for _, bank := range observers {
				beat(fold, string(bank), at)
			}
		}
		if got := outline(fold.View(now + grace)); got != "waiting 1: ready ready "+want+" silent*" {
			t.Errorf("%s: %s", observers, got)
		}
	}
}

// A bank that is absent because its edition is outdated must be told to join the new one, or it
// would miss next month too.
func TestAbsentBankIsToldToJoin(t *testing.T) {
	for story, want := range map[string]bool{
		"d ready, abc starting -d": false, "d ready old, abc starting -d": true,
		"abc starting -d new, abc head 0 new, abc head 1, abc done new": true,
	} {
		view := foldWithAbsence(story).View(now)
		if d := view.Banks[3]; d.Awaited || (view.Action+d.Action != "") != want {
			t.Errorf("%s: %+v", story, view)
		}
	}
}

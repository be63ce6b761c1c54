package month_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"riskprop/party/month"
	"riskprop/schema"
)

const now = 1 << 30

// parse converts a story such as "a ready, bc starting old, c head 0" to log records. Each entry
// lists banks, a state or record type, and optional modifiers:
//
//   - old, forked, new: mismatched terms from edition 1, 2 (the reader's) or 3
//   - stale: an event whose lease has just expired
//   - december: an event for the next month
//   - try2 to try9, repeat: a later attempt or a repeat run
//   - unsigned: an unsigned record
//   - unfit, blame: an abort's code
//   - a digit: the round number
//   - "-cd": banks c and d are absent
func parse(story string) (records []month.Record) {
	for line := range strings.SplitSeq(story, ", ") {
		words := strings.Fields(line)
		r := month.Record{Session: "run"}
		code := ""
		e := schema.MonthEvent{Month: "2026-11", State: schema.MonthState(words[1]), Edition: 2, Time: now}
		for _, word := range words[2:] {
			switch word {
			case "old", "forked", "new":
				e.Edition = map[string]uint32{"old": 1, "forked": 2, "new": 3}[word]
				e.Terms[0] = 1
				r.Differs = true
			case "stale":
				e.Time -= month.Lease
			case "december":
				e.Month = "2026-12"
			case "try2", "try3", "try4", "try5", "try6", "try7", "try8", "try9":
				r.Session += "-" + word
			case "repeat":
				r.Session += "-2"
			case "unsigned":
				r.Unsigned = true
			case "unfit", "blame":
				code = word
			default:
				absent, lists := strings.CutPrefix(word, "-")
				if !lists {
					r.Round = int(word[0] - '0')
					continue
				}
				for _, bank := range absent {
					e.Absent |= 1 << (bank - 'a')
				}
			}
		}
		e.Session = r.Session
		switch words[1] {
		case "head":
		case "note":
			r.Note = true
		case "abort":
			r.Abort = &schema.Abort{Code: code}
		default:
			r = month.Record{Event: &e}
		}
		for _, bank := range words[0] {
			r.From = string(bank)
			records = append(records, r)
		}
	}
	return records
}

// outline summarizes view on one line, marking awaited banks with "*".
func outline(view month.View) string {
	got := fmt.Sprintf("%s %d:", view.Phase, view.Attempt)
	for _, bank := range view.Banks {
		got += " " + string(bank.Standing)
		if bank.Awaited {
			got += "*"
		}
	}
	if view.MayBegin() {
		got += ", may begin"
	}
	return got
}

func TestView(t *testing.T) {
	const scored = "abc head 0, abc head 1, "
	for _, c := range []struct {
		version     int
		story, want string
	}{
		{2, "a ready, b checked, c ready december, x ready", "waiting 1: ready checked* silent*"},
		{2, "a ready stale, b ready, b export, c note", "waiting 1: lapsed* export* checked*"},
		{2, "ab starting, c ready", "waiting 1: starting starting ready*"},
		{2, "ab starting, c head", "waiting 1: starting* starting* running, may begin"},
		{2, "a ready, b ready old, c ready forked", "waiting 1: ready behind* differs*"},
		{2, "ab ready, c ready new", "waiting 1: ready ready ahead*"},
		{2, "a ready, bc ready new", "waiting 1: ready* ahead ahead"},
		{2, "ab starting, c starting old, c head, c starting", "waiting 1: starting starting behind*"},
		{2, "abc starting, c abort unsigned, x abort", "waiting 1: starting starting starting, may begin"},
		{2, "abc starting, abc head, a abort 1, a ready try2", "waiting 2: ready lapsed* lapsed*"},
		{2, "ab ready, c starting try2", "waiting 1: ready ready lapsed*"},
		{2, "ab ready, c done", "waiting 1: ready ready lapsed*"},
		{2, scored + "a done", "running 1: done running running"},
		{2, scored + "ab done old, c abort 2", "done 1: done done running"},
		{2, scored + "a sent, c abort 2", "spent 1: sent aborted aborted"},
		{2, scored + "a sent, c abort 2, a stopped", "waiting 2: stopped* silent* silent*"},
		{2, scored + "c abort 2, abc head 0 try2, abc head 1 try2, ab done try2, c sent", "done 2: done done running"},
		{2, "x abort, ab head try2", "waiting 2: running running silent*"},
		{2, "ab ready, c head try2", "waiting 1: ready ready silent*"},
		{2, "ab ready, c spent", "waiting 1: ready ready spent*"},
		{2, "a ready, bc spent", "spent 1: ready spent spent"},
		{2, "ab ready, c paused", "waiting 1: ready ready paused*"},
		{2, "c abort, abc paused try2", "waiting 2: paused paused paused"},
		{1, "ab starting, c note old", "waiting 1: starting starting differs"},
		{1, "abc head, a abort 1", "spent 1: aborted aborted aborted"},
	} {
		fold := month.New(month.Terms{Month: "2026-11", Session: "run", Members: []string{"a", "b", "c"},
			Threshold: 1, Edition: 2, Retries: c.version == 2, Outdated: c.version == 1})
		for _, r := range parse(c.story) {
			fold.Apply(r)
		}
		if got := outline(fold.View(now)); got != c.want {
			t.Errorf("%s: %q, want %q", c.story, got, c.want)
		}
	}
}

// After finishing a month, a bank must be advised of a repeat run that it has not joined.
func TestActionForAnUnknownRepeat(t *testing.T) {
	for story, want := range map[string]bool{"a done new": false, "a ready new repeat": true} {
		fold := month.New(month.Terms{Month: "2026-11", Session: "run", Members: []string{"a", "b", "c"},
			Threshold: 1, Edition: 2})
		for _, r := range parse("abc head 0, abc head 1, abc done, " + story) {
			fold.Apply(r)
		}
		if view := fold.View(now); (view.Action != "") != want {
			t.Errorf("%s: %+v", story, view)
		}
	}
}

func TestOwns(t *testing.T) {
	terms := month.Terms{Session: "run", Retries: true}
	for session, want := range map[string]bool{
		"run": true, "run-try2": true, "run-try9999": true, "run-try10000": false, "run-try1": false,
		"run-try02": false, "run-try-2": false, "run-2": false, "run-2-try2": false, "2": false, "": false,
	} {
		if terms.Owns(session) != want {
			t.Errorf("%q: want %t", session, want)
		}
	}
}

func TestAbandonedKeys(t *testing.T) {
	// upTo returns a story in which the banks complete the rounds before round.
	upTo := func(round int, attempt string) (story string) {
		for r := range round {
			story += fmt.Sprintf("abc head %d %s, ", r, attempt)
		}
		return story
	}
	two := upTo(7, "") + "c abort 7, " + upTo(6, "try2") + "c abort 6 blame try2"
	eight := two
	for attempt := 3; attempt <= 8; attempt++ {
		eight += fmt.Sprintf(", %sa abort 9 try%d", upTo(9, fmt.Sprint("try", attempt)), attempt)
	}
	ninth := ", " + upTo(8, "try9") + "b abort 8 try9"
	for name, c := range map[string]struct {
		story  string
		rounds []int
		review bool
	}{
		"before the key generation": {upTo(5, "") + "a abort 5 unfit", []int{0}, false},
		"only the cheat has begun":  {upTo(5, "") + "c head 5, c abort 6 unfit", []int{0}, false},
		"after scores":              {upTo(8, "") + "a sent, c abort 8 unfit", []int{0}, false},
		"a retracted claim":         {upTo(8, "") + "c sent, c abort 8, c stopped", []int{8}, false},
		"eight withdrawals":         {eight, []int{7, 6, 9, 9, 9, 9, 9, 9}, false},
		"and an early one":          {eight + ", c abort try9", []int{7, 6, 9, 9, 9, 9, 9, 9, 0}, false},
		"nine withdrawals":          {eight + ninth, []int{7, 6, 9, 9, 9, 9, 9, 9, 8}, true},
		"a failed check":            {upTo(8, "") + "a abort 8 unfit", []int{8}, true},
		"the cheat aborts first":    {upTo(8, "") + "c abort 8, a abort 8 unfit", []int{8}, true},
		"a forged failure":          {upTo(8, "") + "c abort 8, a abort 8 unfit unsigned", []int{8}, false},
	} {
		for _, verified := range []bool{true, false} {
			fold := month.New(month.Terms{Month: "2026-11", Session: "run", Members: []string{"a", "b", "c"},
				Threshold: 1, Edition: 2, Retries: true, VerifiedKey: verified})
			for _, r := range parse(c.story) {
				fold.Apply(r)
			}
			if !verified {
				c.rounds, c.review = make([]int, len(c.rounds)), false
			}
			view := fold.View(now)
			matches := func(a month.Attempt, round int) bool {
				return a.KeyRound == round && (a.Warning != "") == (round > 0)
			}
			if !slices.EqualFunc(view.Closed, c.rounds, matches) || view.Review != c.review {
				t.Errorf("%s, verified key %t: review %t after %+v", name, verified, view.Review, view.Closed)
			}
		}
	}
}

package month_test

import (
	"slices"
	"strings"
	"testing"

	"riskprop/party/month"
)

// Outdated terms name the operator's command, and never make the month wait for a bank.
func TestOutdatedTerms(t *testing.T) {
	const begun = "abc head 0, abc head 1"
	for _, c := range []struct {
		story    string
		outdated bool
		command  string
	}{
		{"a checked", true, "--from 2026-11 --session"},
		{begun, true, "--from 2026-11 --session"},
		{begun + ", a abort 2", true, "--from 2026-11 --session"},
		{begun + ", a sent", true, "--repeat 2026-11 --session"},
		{begun + ", a sent, b abort 2", false, "--repeat 2026-11 --session"},
		{begun + ", abc sent", false, ""},
		{begun + ", ab done", false, ""},
	} {
		fold := month.New(month.Terms{Month: "2026-11", Session: "run", Members: []string{"a", "b", "c"},
			Threshold: 1, Edition: 2, Retries: true, Outdated: true})
		for _, r := range parse(c.story) {
			fold.Apply(r)
		}
		view := fold.View(now)
		awaits := slices.ContainsFunc(view.Banks, func(b month.Bank) bool { return b.Awaited })
		named := strings.Contains(view.Action, c.command) && (view.Action == "") == (c.command == "")
		if view.Outdated != c.outdated || awaits || !named {
			t.Errorf("%+v: %+v", c, view)
		}
	}
}

// After the terms are upgraded, an old attempt with the scores of some banks still needs a repeat.
// Malicious banks alone cannot claim that.
func TestUnverifiedAttemptUnderNewTerms(t *testing.T) {
	for outdated, want := range map[string]bool{"abc": true, "a": false} {
		fold := month.New(month.Terms{Month: "2026-11", Session: "run", Members: []string{"a", "b", "c"},
			Threshold: 1, Edition: 2, Retries: true})
		for _, r := range parse("abc head 0 old, abc head 1, a sent old") {
			r.Outdated = strings.Contains(outdated, r.From)
			fold.Apply(r)
		}
		if view := fold.View(now); view.Outdated != want || strings.Contains(view.Action, "--repeat") != want {
			t.Errorf("%s: %+v", outdated, view)
		}
	}
}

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
		repeat   bool
		outdated bool
		command  string
	}{
		{"a checked", false, true, "--from 2026-11 --session"},
		{"a checked", true, true, "--repeat 2026-11 --session"},
		{begun, false, true, "--from 2026-11 --session"},
		{begun + ", a abort 2", false, true, "--from 2026-11 --session"},
		{begun + ", a sent", false, true, "--repeat 2026-11 --session"},
		{begun + ", a sent, b abort 2", false, false, "--repeat 2026-11 --session"},
		{begun + ", abc sent", false, false, ""},
		{begun + ", ab done", false, false, ""},
	} {
		fold := month.New(month.Terms{Month: "2026-11", Session: "run", Members: []string{"a", "b", "c"},
			Threshold: 1, Edition: 2, Retries: true, Outdated: true, Repeat: c.repeat})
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

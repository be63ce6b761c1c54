package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/analysis"
	"riskprop/party/bank/store"
	"riskprop/party/ledger"
	"riskprop/party/partytest/long"
)

// TestWalkthrough runs the commands in docs/data.md and checks the scores that the page shows.
func TestWalkthrough(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const page = "docs/data.md"
	work := filepath.Join(runPages(t, "", page), "trial")
	top, err := os.ReadFile(filepath.Join(work, "top.csv"))
	const row = `(?m)^(\w+,0\.\d+,0\.\d{4})\d*$` // account ID, initial score, and final score to four decimals
	rows := captures(row, string(top))
	if err != nil || len(rows) != 7 || !slices.Equal(rows, captures(row, readPage(t, page))) {
		t.Errorf("the highest scores are not those of the page: %v\n%s", err, top)
	}
	for _, bank := range []string{"alice", "bob", "charlie"} {
		got, err := analysis.ReadScores(filepath.Join(work, "scores", bank, store.ScoresFile))
		clean, other := analysis.ReadScores(filepath.Join("../../exampledata", bank, "expected.csv"))
		if err := errors.Join(err, other); err != nil || len(got) != len(clean) {
			t.Fatalf("%s: %d scores, %v", bank, len(got), err)
		}
		want := make(map[string]float64) // keyed by the ID's last four digits, which both data sets share
		for _, s := range clean {
			want[s.ID[len(s.ID)-4:]] = s.Final
		}
		alerts := slices.DeleteFunc(got, func(s ledger.Score) bool { return s.Local })
		if len(alerts) != 4 {
			t.Errorf("%s has %d alerts", bank, len(alerts))
		}
		for _, s := range alerts {
			const fees = 1e-4
			if want := want[s.ID[len(s.ID)-4:]]; !(math.Abs(s.Final-want) <= fees) {
				t.Errorf("%s has the score %v, and %v with clean data", s.ID, s.Final, want)
			}
		}
	}
}

// The README and the manual show the same three commands, which TestWalkthrough runs.
func TestPooledCommands(t *testing.T) {
	t.Parallel()
	readme := codeBlocks(pageSection(t, "README.md", "## Your own payments"), "sh")[0]
	if manual := codeBlocks(readPage(t, "docs/data.md"), "sh test")[0]; strings.ReplaceAll(readme, "./", "") != manual {
		t.Errorf("the README has\n%sand the manual\n%s", readme, manual)
	}
}

// TestPilot runs the commands in docs/pilot.md, which include the strict audits.
func TestPilot(t *testing.T) {
	long.Test(t)
	t.Parallel()
	work := filepath.Join(runPages(t, "", "docs/pilot.md"), "pilot")
	for _, bank := range []string{"alice", "bob", "charlie"} {
		text, err := os.ReadFile(filepath.Join(work, bank+"-earned.json"))
		var earned struct {
			Months []struct{ Month, State string }
			Total  map[string]struct{ Reported, Cleared, Pending int }
		}
		clitest.Check(t, errors.Join(err, json.Unmarshal(text, &earned)))
		reported, pending := 0, 0
		for _, group := range earned.Total {
			reported += group.Reported
			pending += group.Pending
		}
		if fmt.Sprint(earned.Months) != "[{2026-04 recorded} {2026-05 recorded}]" || reported == 0 || pending > 0 {
			t.Errorf("%s has earned %s", bank, text)
		}
	}
	heads, err := filepath.Glob(filepath.Join(work, "archive", "operator.retired", "*"+store.HeadsExt))
	if err != nil || len(heads) != 2 {
		t.Errorf("want the heads of two logs, got %q: %v", heads, err)
	}
}

package main

import (
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/analysis"
	"riskprop/party/partytest/long"
)

// runOnStockServer runs script against a stock nats-server without authentication. It waits for the
// script's background jobs, which must all succeed.
func runOnStockServer(t *testing.T, script string) *terminal {
	port := clitest.FreePorts(t, 1)
	s := newTerminal(t, fmt.Sprint("NATS_URL=127.0.0.1:", port))
	s.start(fmt.Sprint("nats-server -js -a 127.0.0.1 -p ", port))
	copyProjectFolder(t, s.dir, "exampledata")
	copyProjectFolder(t, s.dir, "configs")
	script = shellPrelude + "until (: </dev/tcp/127.0.0.1/4222); do sleep 0.1; done\n" + script + "wait $pids\n"
	script = strings.NewReplacer(":4222", fmt.Sprint(":", port), "/4222)", fmt.Sprint("/", port, ")"),
		" &\n", " & pids+=\" $!\"\n").Replace(script)
	clitest.Check(t, os.WriteFile(filepath.Join(s.dir, "script"), []byte(script), 0o600))
	s.run("bash script")
	return s
}

// TestOneRunOfTheManual follows the manual's steps for a single run between three organizations,
// then migrates that setup to an invitation.
func TestOneRunOfTheManual(t *testing.T) {
	long.Test(t)
	t.Parallel()
	section := pageSection(t, "docs/trial.md", "## One run between three organisations")
	s := runOnStockServer(t, strings.Join(codeBlocks(section, "sh test"), ""))
	s.run("riskprop plain --data exampledata --alert-share 0.1 --out plain")
	for _, bank := range []string{"alice", "bob", "charlie"} {
		data := filepath.Join(s.dir, "exampledata", bank)
		got, err := analysis.Read(data, filepath.Join(s.dir, "single", bank, "scores/run-1"))
		clitest.Check(t, err)
		want, err := analysis.Read(data, filepath.Join(s.dir, "plain", bank))
		clitest.Check(t, err)
		for i, a := range got.Accounts[:3] {
			if b := want.Accounts[i]; a.ID != b.ID || !(math.Abs(a.Final-b.Final) < 1e-5) {
				t.Errorf("got %s with %v, want %s with %v", a.ID, a.Final, b.ID, b.Final)
			}
		}
	}
	s.run("riskprop doctor -c single/alice --session single/run.yaml")

	s.run("riskprop invite -c single/operator --shared-account --server nats://$NATS_URL " +
		"--session configs/monthly.yaml --codes configs/codes.yaml single/*/*.pub.yaml > invited.txt")
	s.run("riskprop log create -c single/operator")
	s.run("riskprop join -c single/alice single/operator/invitation.txt --fingerprint $(tail -1 invited.txt)")
	s.run("riskprop replay -c single/alice --session run-1")
}

// TestUpgradeStepsOfTheManual changes the members of a single run, and then moves to an invitation
// that lists the former consortium file.
func TestUpgradeStepsOfTheManual(t *testing.T) {
	long.Test(t)
	t.Parallel()
	pages := pageSection(t, "docs/trial.md", "## One run between three organisations") + readPage(t, "docs/versions.md")
	script := strings.Join(codeBlocks(pages, "sh test"), "")
	script = strings.Replace(script, "max_runs:", "key_bits: 512\nmax_runs:", 1)
	s := runOnStockServer(t, script)
	report := s.run("riskprop audit -c single/alice --session run-1 --json")
	if !strings.Contains(report, `"key_verification":"passed"`) {
		t.Errorf("the run from before the invitation is not verified: %s", report)
	}
}

// TestLibraryExampleOfTheManual runs one cmd/example process per bank, then a second session in
// which one bank uses the riskprop command.
func TestLibraryExampleOfTheManual(t *testing.T) {
	long.Test(t)
	t.Parallel()
	script := strings.Join(codeBlocks(readPage(t, "docs/library.md"), "sh test"), "")
	example := fmt.Sprintf("%q >> printed.txt", clitest.Build(t, "riskprop/cmd/example"))
	s := runOnStockServer(t, strings.ReplaceAll(script, "go run ./cmd/example", example))
	printed := s.run("cat printed.txt")
	for line := range strings.Lines(codeBlocks(readPage(t, "docs/library.md"), "text")[0]) {
		want := 2
		if strings.HasPrefix(line, "charlie") { // charlie uses the riskprop command in the second session
			want = 1
		}
		if strings.Count(printed, line) != want {
			t.Errorf("want %q %d times in\n%s", line, want, printed)
		}
	}
	charlie := filepath.Join(s.dir, "players/charlie")
	result, err := analysis.Read(charlie, filepath.Join(charlie, "scores/mixed"))
	clitest.Check(t, err)
	if got := result.Accounts[0].Final; !(math.Abs(got-0.46) < 1e-6) {
		t.Errorf("the command gives c1 the score %v", got)
	}
}

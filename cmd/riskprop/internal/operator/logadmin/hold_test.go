package logadmin_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/party/config"
	"riskprop/party/dates"
	"riskprop/party/partytest/long"
)

// wantHolds runs "forget" as the named party. It checks the exit status, and that the months on
// hold equal want.
func (p *monthlyLogs) wantHolds(name string, status int, want []string, flags ...string) {
	p.t.Helper()
	got := p.run(append([]string{"forget", "--json", "--config=" + name + ".yaml"}, flags...)...)
	var r struct{ Held []string }
	_ = json.Unmarshal([]byte(got.Stdout), &r) // a usage error prints no JSON
	if got.Status != status || !slices.Equal(r.Held, want) {
		p.t.Fatalf("%s %q: want %q: %+v", name, flags, want, got)
	}
}

func TestHoldAtABank(t *testing.T) {
	t.Parallel()
	p := newMonthlyLogs(t)
	const before = "--before=2021-01"
	c, _ := p.loadParty("alice")
	results := c.Scores + "/run-2020-05"
	p.must(os.MkdirAll(results, 0o700))
	p.write(results+"/run.json", `{"bank": "alice", "session": "run-2020-05"}`)
	both := []string{"2020-05", "2021-05"}
	p.wantHolds("alice", cli.StatusOK, both[:1], "--hold=2020-05")
	p.wantHolds("alice", cli.StatusOK, both, "--hold=2020-05,2021-05", before) // even a dry run saves the holds
	for range 2 {
		p.wantHolds("alice", cli.StatusOK, both, before, "--yes")
	}
	p.wantHolds("alice", cli.StatusOK, both)
	for _, wrong := range [][]string{{"--yes"}, {"--lift=2020-05", before}, {"--hold=2020-05", "--lift=2020-05"}} {
		p.wantHolds("alice", cli.StatusUsage, nil, wrong...)
	}
	// This fails because 2020-04 is already forgotten, but 2021-06 is still put on hold.
	p.wantHolds("alice", cli.StatusFailed, append(both, "2021-06"), "--hold=2020-04,2021-06")
	p.wantHolds("alice", cli.StatusOK, both, "--lift=2021-06")
	p.wantHolds("audrey", cli.StatusFailed, nil, "--hold=2020-05")
	p.wantHolds("alice", cli.StatusOK, both[1:], "--lift=2020-05")
	_, err := os.Stat(results)
	p.must(err)
	p.wantHolds("alice", cli.StatusOK, both[1:], before, "--yes")
	if _, err := os.Stat(results); err == nil {
		t.Error("the month outlasts its hold")
	}
}

func TestHoldKeepsALogAndItsBackups(t *testing.T) {
	t.Parallel()
	p := newMonthlyLogs(t)
	first := p.backUp("backups")
	p.must(os.CopyFS(first+".legal", os.DirFS(first)))
	p.wantHolds("oscar", cli.StatusOK, []string{p.month}, "--hold="+p.month)
	// Finish the month, so that the last backup below sees a finished, unchanged log.
	p.announceDone("alice", "bob", "charlie")
	p.release()
	r := p.runLogCommand(cli.StatusOK, "backup", "--out=backups", "--keep=1").of(p.log)
	flags := []string{"--yes", "--backups", p.path("backups")}
	p.forget("oscar", cli.StatusOK, "kept", flags...)
	if _, err := os.Stat(first); err != nil || r.Held != p.month || p.stored()[p.log].Streams == nil {
		t.Fatalf("%+v, %v", r, err)
	}
	p.wantHolds("oscar", cli.StatusOK, nil, "--lift="+p.month)
	p.runLogCommand(cli.StatusOK, "backup", "--out=backups", "--keep=1")
	if _, err := os.Stat(first); err == nil {
		t.Error("the expired backup outlasts the hold")
	}
	// Simulate the staging folder left by an interrupted backup.
	p.must(os.CopyFS(p.path("backups/."+p.log+".partial"), os.DirFS(first+".legal")))
	forget := []string{"forget", "--config=oscar.yaml", "--before", dates.AddMonths(p.month, 1)}
	got := p.run(append(forget, flags...)...)
	_, err := os.Stat(first + ".legal")
	if err != nil || p.stored()[p.log].Streams != nil || !strings.Contains(got.Stderr, filepath.Base(first)+".legal") {
		t.Errorf("the log must go, and a person's copy stay and be named: %v, %+v", err, got)
	}
	if strings.Contains(got.Stderr, ".partial") {
		t.Errorf("riskprop's leftover passes for a person's copy: %s", got.Stderr)
	}
}

// A hold blocks "log retire" even if the invitation no longer names the log, so that the log's
// month is known only from a session on it.
func TestHoldStopsLogRetire(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	p := newMonthlyLogs(t)
	p.announceDone("alice")
	p.amend(config.Amendment{From: "2020-01", Log: "NEXT"})
	p.runLogCommand(cli.StatusOK, "create")
	for _, name := range []string{"alice", "bob", "charlie", "oscar"} {
		p.retireAfterHold(name)
	}
}

// A hold blocks "log retire" even if the configuration selects a different log and the held log has
// no session that identifies its month.
func TestHoldWithExplicitlyConfiguredLog(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	p := newMonthlyLogs(t)
	next := "log: RISK-" + dates.AddMonths(p.month, 1)
	for _, name := range []string{"alice", "bob", "charlie", "oscar"} {
		p.site.Configure(name, "consortium:", "invitation: invitation.txt", next)
		p.retireAfterHold(name)
	}
}

// retireAfterHold checks that the named party's "log retire" fails while p.month is on hold, and
// succeeds once the hold is lifted.
func (p *monthlyLogs) retireAfterHold(name string) {
	p.t.Helper()
	retire := []string{"log", "retire", p.log, "--force", "--config=" + name + ".yaml"}
	p.wantHolds(name, cli.StatusOK, []string{"2020-05", p.month}, "--hold=2020-05,"+p.month)
	if got := p.run(retire...); got.Status != cli.StatusFailed {
		p.t.Fatalf("%s: %+v", name, got)
	}
	p.wantHolds(name, cli.StatusOK, []string{"2020-05"}, "--lift="+p.month)
	p.mustRun(retire...)
}

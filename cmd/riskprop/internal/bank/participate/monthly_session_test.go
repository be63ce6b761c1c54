package participate_test

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/partytest/long"
)

// runAs runs a command in-process as the named party.
func (l *league) runAs(name string, args ...string) clitest.Outcome {
	l.t.Helper()
	return clitest.Run(l.t, append(args, "--config", l.path(name+"/config.yaml"))...)
}

// mustRunAs is like runAs, but requires success and returns standard output.
func (l *league) mustRunAs(name string, args ...string) string {
	l.t.Helper()
	return clitest.MustRun(l.t, append(args, "--config", l.path(name+"/config.yaml"))...)
}

// auditedSession holds selected fields from the output of "riskprop audit sessions".
type auditedSession struct {
	Session  string
	Holds    bool
	Accounts map[string]int
}

func (l *league) sessions() []auditedSession {
	l.t.Helper()
	return decoded[[]auditedSession](l.t, l.mustRunAs("auditor", "audit", "sessions", "--json"))
}

// wantMetric checks whether a line in alice's node_exporter files matches pattern.
func (l *league) wantMetric(pattern string, want bool) {
	l.t.Helper()
	files := l.files("alice/metrics")
	if regexp.MustCompile("(?m)^riskprop_"+pattern).MatchString(fmt.Sprint(files)) != want {
		l.t.Errorf("%s, want %t: %v", pattern, want, files)
	}
}

// TestMonthlyMonths follows alice through three months. Each step builds on those before it.
func TestMonthlyMonths(t *testing.T) {
	t.Parallel()
	l := newLeague(t)
	l.serve()
	l.edit("alice/config.yaml", "learn: false", "learn: true")
	l.edit("alice/config.yaml", "scores:", "metrics_folder: metrics\nscores:")
	l.write("alice/metrics/README", "")
	for _, month := range []string{"2025-01", "2025-02", "2025-03"} {
		l.export(month, 28, founders()...)
	}
	step := func(name string, do func(*testing.T, *league)) {
		t.Run(name, func(t *testing.T) { do(t, l.in(t)) })
	}

	step("a dry run leaves no data", func(t *testing.T, l *league) {
		l.label(reportsOf(0, 4, "2025-01-10"))
		o := l.start("alice", "2025-02", "--dry-run").ends(cli.StatusOK, "ready")
		l.wantTrained(&o, map[string]int{"2025-01": 5})
		l.label("")
		left, _ := os.ReadDir(l.path("alice/data"))
		if len(left) > 0 || len(l.files("alice/scores", "alice/metrics")) != 1 || len(l.sessions()) > 0 {
			t.Errorf("it has left %v, results, metrics or a session", left)
		}
	})

	step("the first month, called twice at once", func(t *testing.T, l *league) {
		first := l.start("alice", "2025-01").waitsFor("bob")
		l.start("alice", "2025-01").ends(cli.StatusOK, "running")
		l.wantMetric(`monthly_state_timestamp_seconds\{month="2025-01",party="alice",state="running"\}`, true)
		bob := l.start("bob", "2025-01")
		library, err := l.month("charlie", "2025-01").Run(t.Context())
		if err != nil || library.State != "done" || len(library.Run.Result.Accounts) != leagueAccounts {
			t.Fatalf("%+v, %v", library, err)
		}
		bob.ends(cli.StatusOK, "done")
		o := first.ends(cli.StatusOK, "done")
		if o.Run.Verdict != "done" || o.Trained != nil || o.Alarms != nil || l.read("alice/"+o.Report) == "" {
			t.Errorf("%+v", o)
		}
		l.wantMetric(`monthly_state_timestamp_seconds\{month="2025-01",party="alice",state="done"\} [1-9]`, true)
		l.wantMetric(`monthly_state_timestamp_seconds.*running`, false)
		l.wantMetric(`monthly_deadline_timestamp_seconds.* 0$`, true)
		l.wantMetric(`last_success_timestamp_seconds`, true)
		if beats, _ := filepath.Glob(l.path("alice/metrics/*-running.prom")); beats != nil {
			t.Errorf("%v is left", beats)
		}
	})

	step("what is done is skipped", func(t *testing.T, l *league) {
		before, records := l.files("alice/data", "alice/scores"), l.records()
		l.export("2025-01", 20, "alice")
		for _, flag := range []string{"--json-logs", "--dry-run"} {
			if o := l.start("alice", "2025-01", flag).ends(cli.StatusOK, "done"); o.Run != nil || o.Report == "" {
				t.Errorf("%s: %+v", flag, o)
			}
		}
		if !maps.Equal(before, l.files("alice/data", "alice/scores")) || l.records() != records {
			t.Error("files or the log have changed")
		}
	})

	step("a stale invitation does not spend the session", func(t *testing.T, l *league) {
		l.label(reportsOf(0, 4, ""))
		fingerprint := l.amend("2025-02", "delta: 0.8", "delta: 0.5")
		l.join(fingerprint, "alice", "bob")
		alice := l.start("alice", "2025-02").waitsFor("charlie")
		bob := l.start("bob", "2025-02").waitsFor("charlie")
		charlie := l.start("charlie", "2025-02").says("charlie must join edition 2")
		alice.says("charlie must join edition 2")
		if sessions := l.sessions(); len(sessions) != 1 {
			t.Fatalf("%+v", sessions)
		}
		l.join(fingerprint, "charlie")
		charlie.ends(cli.StatusOK, "done")
		bob.ends(cli.StatusOK, "done")
		o := alice.ends(cli.StatusOK, "done")
		l.wantTrained(&o, map[string]int{"2025-01": 5}) // undated reports belong to the last completed month
	})

	step("new outcomes change reports, not data", func(t *testing.T, l *league) {
		const data = "alice/data/2025-02/alice/accounts.csv"
		before, scores := l.read(data), l.read("alice/scores/run-2025-02/scores.csv")
		pages := []string{"alice/scores/run-2025-01/report.html", "alice/scores/run-2025-02/report.html"}
		old := []string{l.read(pages[0]), l.read(pages[1])}
		l.label(reportsOf(0, 0, "2025-02-03") + reportsOf(1, 8, "") + accountMark + "unknown,reported,\n")
		c := l.start("alice", "2025-02", "--json-logs")
		if o := c.ends(cli.StatusOK, "done"); o.Run != nil || strings.Contains(c.stderr, accountMark) {
			t.Errorf("%+v: %s", o, c.stderr)
		}
		for i, page := range pages {
			if l.read(page) == old[i] {
				t.Errorf("%s is not rebuilt", page)
			}
		}
		if l.read(data) != before || l.read("alice/scores/run-2025-02/scores.csv") != scores {
			t.Error("the session's data or scores have changed")
		}
		good := l.read("alice/labels.csv")
		l.label(accountOf("alice", 1) + ",\"reported\n")
		c = l.start("alice", "2025-02", "--json-logs")
		if o := c.ends(cli.StatusOK, "done"); o.Labels.Unreadable != 1 || strings.Contains(c.stderr, accountMark) {
			t.Errorf("%+v: %s", o, c.stderr)
		}
		l.write("alice/labels.csv", good)
	})

	step("a report without a date keeps its month", func(t *testing.T, l *league) {
		l.edit("alice/labels.csv", reportsOf(1, 1, ""), "")
		l.wantTrained(l.untilSession("2025-03"), map[string]int{"2025-01": 3, "2025-02": 5})
	})

	step("a repeated month keeps the first run", func(t *testing.T, l *league) {
		first, results := l.read("alice/data/2025-02/alice/accounts.csv"), l.read("alice/scores/run-2025-02/scores.csv")
		l.join(l.invite("--repeat=2025-02"), founders()...)
		o := l.runTogether("2025-02", founders()...)
		if o.Session != "run-2025-02-2" || o.Run == nil || l.read("alice/data/2025-02/alice/accounts.csv") == first {
			t.Errorf("it has not run on new data: %+v", o)
		}
		l.wantTrained(&o, map[string]int{"2025-01": 3, "2025-02": 5}) // the reports keep their months
		const kept = "alice/data/2025-02/alice.run-2025-02"
		if l.read(kept+"/accounts.csv") != first || l.read("alice/scores/run-2025-02/scores.csv") != results {
			t.Error("the first run's data or scores have changed")
		}
		l.mustRunAs("alice", "audit", "--as=alice", "--session=run-2025-02", "--data", l.path(kept))
	})

	step("a repeat that is withdrawn leaves the month done", func(t *testing.T, l *league) {
		l.label(reportsOf(7, 15, "2025-01-10"))
		l.join(l.invite("--repeat=2025-02"), "alice")
		l.untilSession("2025-02")
		l.join(l.amend("2025-02", "run-MONTH", "run-MONTH-2"), "alice")
		l.start("alice", "2025-02").ends(cli.StatusOK, "done")
	})

	step("a report that is lost is written again", func(t *testing.T, l *league) {
		if err := os.Remove(l.path("bob/scores/run-2025-01/report.html")); err != nil {
			t.Fatal(err)
		}
		l.pasteRequest("bob", l.read("bob/"+l.runTogether("2025-01", "bob").Report))
	})
}

// Inputs can change while a bank waits, possibly for days, for the others.
func TestMonthlyWhileWaiting(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	l := newLeague(t)
	l.serve()
	l.export("2025-01", 28, founders()...)
	l.export("2025-02", 28, "alice")

	t.Run("a second call with the same metrics address", func(t *testing.T) {
		l, flag := l.in(t), fmt.Sprint("--metrics=127.0.0.1:", clitest.FreePorts(t, 1))
		l.start("alice", "2025-01", flag).waitsFor("bob")
		l.start("alice", "2025-01", flag).ends(cli.StatusOK, "running")
		l.start("alice", "2025-01", "--accept").ends(cli.StatusFailed, "failed") // no acceptance is recorded
	})

	t.Run("the export changes", func(t *testing.T) {
		l := l.in(t)
		alice := l.start("alice", "2025-01").waitsFor("bob")
		l.export("2025-01", 27, "alice")
		l.start("bob", "2025-01", "--dry-run").ends(cli.StatusOK, "ready")
		l.start("charlie", "2025-01", "--dry-run").ends(cli.StatusOK, "ready")
		alice.says("Prepared 2025-01").kill()
		if sessions := l.sessions(); len(sessions) > 0 {
			t.Errorf("%+v has begun", sessions)
		}
	})

	// The process must notice the rename, or it would wait until the deadline for a session that
	// nobody joins.
	t.Run("the session is renamed", func(t *testing.T) {
		l := l.in(t)
		alice := l.start("alice", "2025-02").waitsFor("bob")
		l.join(l.amend("2025-02", "run-MONTH", "run-MONTH-2"), "alice")
		alice.waitsFor("run-2025-02-2")
	})
}

// Killing the process at each stage of a month does not change the result.
func TestMonthlyKilled(t *testing.T) {
	long.Test(t)
	t.Parallel()
	l := newLeague(t)
	l.serve()
	l.edit("alice/config.yaml", "learn: false", "learn: true")
	l.label(reportsOf(0, 5, "2025-01-10"))
	l.export("2025-01", 28, "alice")
	l.export("2025-02", 28, founders()...)
	const accounts = "alice/data/2025-02/alice/accounts.csv"
	l.untilSession("2025-02")
	want := l.read(accounts)
	if err := os.RemoveAll(l.path("alice/data")); err != nil {
		t.Fatal(err)
	}

	// killAt starts alice's month and kills the process once a path matches pattern.
	killAt := func(pattern string) {
		t.Helper()
		c := l.start("alice", "2025-02")
		ended := make(chan error, 1)
		go func() { ended <- c.wait() }()
		for tick := time.Tick(time.Millisecond); ; <-tick {
			over := len(ended) > 0
			if found, _ := filepath.Glob(l.path(pattern)); found != nil {
				break
			}
			if over {
				t.Fatalf("there is no %s: %s", pattern, c.stderr)
			}
		}
		_ = c.cmd.Process.Kill() // the process may already have exited
		<-ended
	}
	killAt("alice/data/*/*")           // while preparing data
	killAt("alice/data/2025-01/alice") // while preparing February or training
	killAt("alice/data/2025-02/alice")
	l.start("alice", "2025-02").waitsFor("bob").kill()

	bob, charlie := l.start("bob", "2025-02"), l.start("charlie", "2025-02")
	for _, round := range []int{0, 2, 6} {
		c, mark := l.start("alice", "2025-02", "--verbose"), fmt.Sprintf(`"round":%d,`, round)
		for !strings.Contains(c.lines.Text(), mark) {
			if !c.next() {
				t.Fatalf("it has not come to round %d: %s", round, c.stderr)
			}
		}
		c.kill()
	}
	killAt("alice/scores/run-2025-02*/scores.csv") // a kill in the key generation costs an attempt
	o := l.runTogether("2025-02", "alice")
	bob.ends(cli.StatusOK, "done")
	charlie.ends(cli.StatusOK, "done")

	l.wantTrained(&o, map[string]int{"2025-01": 6})
	if got := l.read(accounts); got != want || l.read("alice/"+o.Report) == "" {
		t.Errorf("the initial scores are\n%s\nand without a kill\n%s", got, want)
	}
	if left, _ := filepath.Glob(l.path("alice/data/*/*")); len(left) != 2 {
		t.Errorf("the folders of the two months are %v", left)
	}
	l.wantPlain("2025-02", o.Session, founders()...)
}

// pasteRequest runs the first "riskprop request" command shown in page, in bank's directory.
func (l *league) pasteRequest(bank, page string) {
	l.t.Helper()
	args := strings.Fields(regexp.MustCompile(`request --[^<]+`).FindString(page))
	if said, err := l.command(bank, args...).CombinedOutput(); err != nil || len(args) == 0 {
		l.t.Errorf("%q: %v: %s", args, err, said)
	}
}

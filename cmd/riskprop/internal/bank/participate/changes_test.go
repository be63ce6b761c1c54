package participate_test

import (
	"context"
	"errors"
	"os"
	"strings"
	"sync"
	"testing"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/node"
	"riskprop/party/partytest/long"
	"riskprop/party/propagate"
	"riskprop/party/riskprop"
)

// runWith runs alice's month and calls change once, at the start of the first round for which at
// returns true.
func (l *league) runWith(name string, at func(node.Event) bool, change func(stop func())) *riskprop.MonthOutcome {
	l.t.Helper()
	ctx, stop := context.WithTimeout(l.t.Context(), clitest.Timeout)
	defer stop()
	m := l.month("alice", name)
	once := sync.OnceFunc(func() { change(stop) })
	m.Trace.Observe = func(e node.Event) {
		if e.Kind == node.Began && at(e) {
			once()
		}
	}
	outcome, err := m.Run(ctx)
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		l.t.Fatal(err)
	}
	return outcome
}

func inKeygen(e node.Event) bool { return e.Round == 2 }

func atScores(e node.Event) bool { return e.Plan.Phase == propagate.Encryption }

// A bank that tries to hide its reports during an attempt sends no scores, even if it misspells the
// setting.
func TestMisspelledReportsSettingBlocksScores(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const name, visible, misspelled = "2025-01", "reports: visible", "reports: hiden"
	l := newLeague(t)
	l.serve()
	l.edit("alice/config.yaml", "learn: false", "learn: true")
	l.edit("alice/config.yaml", "reports: hidden", visible)
	l.label(reportsOf(0, 5, name+"-10"))
	l.export(name, 28, founders()...)
	l.startAll(name, "bob", "charlie")
	o := l.runWith(name, atScores, func(func()) { l.edit("alice/config.yaml", visible, misspelled) })
	if o.State != "failed" || !strings.Contains(o.Reason, "reports") {
		t.Fatalf("%+v", o)
	}
	l.wantSent(name)
}

func TestFilesThatVanishDuringAnAttempt(t *testing.T) {
	long.Test(t)
	t.Parallel()
	l := newLeague(t)
	l.serve()
	begin := func(l *league, name string) []*invocation {
		l.export(name, 28, founders()...)
		return l.startAll(name, "bob", "charlie")
	}
	l.step("the export", func(t *testing.T, l *league) {
		others := begin(l, "2025-01")
		if o := l.runWith("2025-01", inKeygen, func(func()) { l.remove("alice/exports") }); o.State != "export" {
			t.Fatalf("%+v", o)
		}
		l.wantSent("2025-01")
		l.export("2025-01", 28, "alice")
		l.finish("run-2025-01-try2", append(others, l.start("alice", "2025-01"))...)
	})
	l.step("last month's export", func(t *testing.T, l *league) {
		others := begin(l, "2025-02")
		if o := l.runWith("2025-02", atScores, func(func()) { l.remove("alice/exports/2025-01") }); o.State != "done" {
			t.Fatalf("%+v", o)
		}
		l.finish("run-2025-02", others...)
	})
	l.step("the record of the run", func(t *testing.T, l *league) {
		others := begin(l, "2025-03")
		const record = "alice/alice-2025-03-1.sent"
		afterScores := func(node.Event) bool {
			_, err := os.Stat(l.path(record))
			return err == nil
		}
		l.runWith("2025-03", afterScores, func(stop func()) { stop() })
		l.remove(record)
		l.export("2025-03", 28, "alice")
		l.finish("run-2025-03", append(others, l.start("alice", "2025-03"))...)
		l.wantSent("2025-03", "run-2025-03")
	})
}

// A bank can still replay its side of a failed attempt after correcting its export.
func TestFailedAttemptStaysAuditable(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const name, next = "2025-01", "run-2025-01-try2"
	l := newLeague(t)
	l.serve()
	l.join(l.amend(name, "covers:", "max_unmatched: 0.01\ncovers:"), founders()...)
	l.edit("alice/config.yaml", "scores:", "metrics_folder: metrics\nscores:")
	l.write("alice/metrics/README", "")
	l.export(name, 28, "bob", "charlie")
	l.export(name, 8, "alice")
	for _, c := range l.startAll(name, founders()...) {
		c.ends(cli.StatusEnded, "failed")
	}
	l.wantMetric(`month_phase.*"spent"`, false)
	if l.month("alice", "2025-02").OpenBefore() == nil {
		t.Error("the month is no longer open")
	}
	l.export(name, 28, "alice")
	l.finish(next, l.startAll(name, founders()...)...)
	for _, session := range []string{"run-2025-01", next} {
		l.mustRunAs("alice", "audit", "--as=alice", "--session", session)
	}
}

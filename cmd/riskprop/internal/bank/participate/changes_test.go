package participate_test

import (
	"context"
	"encoding/json"
	"errors"
	"os"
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

// downgradeRecord removes the fields that release 0.3.0 does not write from alice's monthly.json.
func (l *league) downgradeRecord(name string) {
	l.t.Helper()
	path := "alice/data/" + name + "/alice/monthly.json"
	record := decoded[map[string]json.RawMessage](l.t, l.read(path))
	for _, key := range []string{"codes", "visible", "attempt", "announced"} {
		delete(record, key)
	}
	text, err := json.Marshal(record)
	clitest.Check(l.t, err)
	l.write(path, string(text))
}

// With invitation format 1, a month has only one attempt. If a bank hides its reports during it, no
// scores are sent until the setting is restored.
func TestHidingReportsBlocksTheOnlyAttempt(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const hidden, visible = "reports: hidden", "reports: visible"
	l := newLeague(t, "--format=1")
	l.serve()
	l.edit("alice/config.yaml", "learn: false", "learn: true")
	l.edit("alice/config.yaml", hidden, visible)
	l.label(reportsOf(0, 5, "2025-01-10"))
	for _, c := range []struct {
		name, month, setting string
		before               func(l *league, month string)
	}{
		{"a misspelled setting", "2025-01", "reports: hiden", func(*league, string) {}},
		{"prepared by 0.3.0", "2025-02", hidden, func(l *league, month string) {
			l.untilSession(month)
			l.downgradeRecord(month)
		}},
		{"begun by 0.3.0", "2025-03", hidden, func(l *league, month string) {
			l.runWith(month, inKeygen, func(stop func()) { stop() })
			l.downgradeRecord(month)
		}},
	} {
		l.step(c.name, func(t *testing.T, l *league) {
			l.label(reportsOf(0, 5, c.month+"-10"))
			l.export(c.month, 28, founders()...)
			others := l.startAll(c.month, "bob", "charlie")
			c.before(l, c.month)
			o := l.runWith(c.month, atScores, func(func()) { l.edit("alice/config.yaml", visible, c.setting) })
			if o.State != "failed" {
				t.Fatalf("%+v", o)
			}
			l.wantSent(c.month)
			l.edit("alice/config.yaml", c.setting, visible)
			l.finish("run-"+c.month, append(others, l.start("alice", c.month))...)
		})
	}
	l.step("begun by 0.3.0 with hidden reports", func(t *testing.T, l *league) {
		const name = "2025-04"
		l.edit("alice/config.yaml", visible, hidden)
		l.export(name, 28, founders()...)
		others := l.startAll(name, "bob", "charlie")
		l.runWith(name, inKeygen, func(stop func()) { stop() })
		l.downgradeRecord(name)
		l.finish("run-"+name, append(others, l.start("alice", name))...)
	})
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
	const name = "2025-01"
	for format, next := range map[string]string{"1": "run-2025-01-2", "2": "run-2025-01-try2"} {
		t.Run("version "+format, func(t *testing.T) {
			l := newLeague(t, "--format", format)
			l.serve()
			l.join(l.amend(name, "covers:", "max_unmatched: 0.01\ncovers:"), founders()...)
			l.edit("alice/config.yaml", "scores:", "metrics_folder: metrics\nscores:")
			l.write("alice/metrics/README", "")
			l.export(name, 28, "bob", "charlie")
			l.export(name, 8, "alice")
			for _, c := range l.startAll(name, founders()...) {
				c.ends(cli.StatusEnded, "failed")
			}
			l.wantMetric(`month_phase.*"spent"`, format == "1")
			if open := l.month("alice", "2025-02").OpenBefore(); (open == nil) != (format == "1") {
				t.Errorf("open: %q", open)
			}
			l.export(name, 28, "alice")
			if format == "1" {
				l.start("alice", name).ends(cli.StatusEnded, "failed")
				l.export(name, 28, "alice")
				l.join(l.invite("--repeat", name), founders()...)
			}
			l.finish(next, l.startAll(name, founders()...)...)
			for _, session := range []string{"run-2025-01", next} {
				l.mustRunAs("alice", "audit", "--as=alice", "--session", session)
			}
		})
	}
}

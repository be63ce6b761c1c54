package participate_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/month"
	"riskprop/party/partytest/long"
)

// touch updates the modification times of the non-hidden files in folder, as cp -r does.
func (l *league) touch(folder string) { l.setTimes(folder, time.Now()) }

func (l *league) setTimes(folder string, modified time.Time) {
	l.t.Helper()
	clitest.Check(l.t, filepath.WalkDir(l.path(folder), func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() && entry.Name()[0] != '.' { // temporary files may vanish
			err = os.Chtimes(path, time.Time{}, modified)
		}
		return err
	}))
}

// editKeepingTime edits a file while preserving its modification time. Callers keep the size
// unchanged too.
func (l *league) editKeepingTime(name, old, new string) {
	l.t.Helper()
	info, err := os.Stat(l.path(name))
	clitest.Check(l.t, err)
	l.write("edited", strings.Replace(l.read(name), old, new, 1))
	clitest.Check(l.t, os.Chtimes(l.path("edited"), info.ModTime(), info.ModTime()))
	clitest.Check(l.t, os.Rename(l.path("edited"), l.path(name)))
}

// awaitScores waits until two banks have announced that they are sending scores.
func (l *league) awaitScores(name string) {
	l.t.Helper()
	l.await(name, func(_ *month.Fold, v month.View) bool { return len(v.Names(month.Sent)) >= 2 })
}

func TestSameBytesAreTheSameExport(t *testing.T) {
	long.Test(t)
	t.Parallel()
	l := newLeague(t)
	l.serve()
	l.export("2024-11", 28, "alice") // an earlier export that is never prepared
	l.export("2024-12", 28, "alice")
	const january = "alice/exports/2025-01"
	delivered := time.Now().Add(-time.Hour)
	l.step("a copy spends no month, and causes no warning", func(t *testing.T, l *league) {
		l.export("2025-01", 28, founders()...)
		l.setTimes(january, delivered)
		others := l.startAll("2025-01", "bob", "charlie")
		if o := l.runWith("2025-01", atScores, func(func()) { l.touch("alice") }); o.State != "done" {
			t.Fatalf("%+v", o)
		}
		l.finish("run-2025-01", others...)
		l.touch("alice")
		c := l.start("alice", "2025-01")
		if c.ends(cli.StatusOK, "done"); strings.Contains(c.stderr, "warning") {
			t.Error(c.stderr)
		}
	})
	l.step("an unseen edit keeps the scores back until it is undone", func(t *testing.T, l *league) {
		const payments = "alice/exports/2025-02/payments.csv"
		l.export("2025-02", 28, founders()...)
		others := l.startAll("2025-02", "bob", "charlie")
		o := l.runWith("2025-02", atScores, func(func()) {
			l.awaitScores("2025-02") // otherwise alice would withdraw from the attempt
			l.editKeepingTime(payments, "2025-02-01", "2025-02-02")
		})
		if o.State != "failed" {
			t.Fatalf("%+v", o)
		}
		l.wantSent("2025-02")
		l.export("2025-02", 28, "alice")
		l.finish("run-2025-02", append(others, l.start("alice", "2025-02"))...)
	})
	l.step("an unseen edit during the wait costs only an attempt", func(t *testing.T, l *league) {
		const data = "alice/data/2025-03/alice/"
		l.export("2025-03", 28, founders()...)
		waiting := l.start("alice", "2025-03").waitsFor("bob")
		before := l.read(data + "transactions.csv")
		l.write(data+"notes.txt", "a person's notes")
		l.editKeepingTime("alice/exports/2025-03/payments.csv", "2025-03-01", "2025-03-02")
		l.finish("run-2025-03-try2", append(l.startAll("2025-03", "bob", "charlie"), waiting)...)
		if l.read(data+"transactions.csv") == before || l.read(data+"notes.txt") == "" {
			t.Error("the month has run on the old data")
		}
	})
	l.step("one call after an upgrade records the exports of all months", func(t *testing.T, l *league) {
		l.remove("alice/alice-2025-01.export.json")
		l.setTimes(january, delivered)
		l.start("alice", "2025-03").ends(cli.StatusOK, "done")
		l.touch("alice")
		c := l.start("alice", "2025-01")
		if c.ends(cli.StatusOK, "done"); strings.Contains(c.stderr, "warning") {
			t.Error(c.stderr)
		}
	})
	l.step("a dry run notices an unseen edit of a finished month", func(t *testing.T, l *league) {
		l.editKeepingTime(january+"/payments.csv", "2025-01-01", "2025-01-02")
		c := l.start("alice", "2025-01", "--dry-run")
		if c.ends(cli.StatusOK, "done"); !strings.Contains(c.stderr, "--repeat") {
			t.Error(c.stderr)
		}
	})
	l.step("a copy revokes no acceptance", func(t *testing.T, l *league) {
		l.export("2025-04", 7, "alice")
		code := l.start("alice", "2025-04").ends(cli.StatusFailed, "alarm").AlarmCode
		l.touch("alice")
		l.start("alice", "2025-04", "--accept", code).ends(cli.StatusOK, "accepted")
		l.export("2025-04", 7, "alice")
		l.start("alice", "2025-04").waitsFor("bob").kill()
		l.remove("alice/alice-2025-04.export.json") // release 0.4.0 did not write this file
		l.touch("alice")
		l.start("alice", "2025-04").waitsFor("bob").kill()
	})
}

// If an input has changed at a bank restored from backup, the first error names that input, and
// reverting it is enough to recover.
func TestRestoredBank(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const name, labels, payments = "2025-01", "alice/labels.csv", "alice/exports/2025-01/payments.csv"
	l := newLeague(t)
	l.serve()
	l.edit("alice/config.yaml", "learn: false", "learn: true")
	l.label(reportsOf(0, 5, name+"-10"))
	l.export(name, 28, founders()...)
	l.runTogether(name, founders()...)
	const scores = "alice/scores/run-2025-01/scores.csv"
	want := l.read(scores)
	for _, c := range []struct {
		input, added, other string
		lost                []string
		learns              bool // whether enough unreported accounts remain to train a model
	}{
		{labels, reportsOf(9, 9, name), "exports", nil, true},
		{payments, "2025-01-05,,," + accountOf("alice", 1) + "," + bicOf("alice") + ",900,cash\n", "mapping",
			[]string{"alice-2025-01-1.sent"}, true},
		{labels, reportsOf(9, 15, name), "exports", // enough reports that removing them raises an alarm
			[]string{"alice-2025-01-1.sent", "alice-propagate-run-2025-01.watermark"}, false},
	} {
		for _, lost := range append(c.lost, "data", "scores") {
			l.remove("alice/" + lost)
		}
		then := l.read(c.input)
		l.write(c.input, then+c.added)
		l.wantNoRecords(func() {
			for range 2 {
				reason := l.start("alice", name).ends(cli.StatusFailed, "failed").Reason
				named := strings.Split(c.input, "/")[1]
				if !strings.Contains(reason, named) || strings.Contains(reason, c.other) {
					t.Errorf("it should name %s, and not %s: %s", named, c.other, reason)
				}
				if strings.Contains(reason, "processor") != c.learns {
					t.Errorf("it should mention the processor only for learned scores: %s", reason)
				}
			}
		})
		l.write(c.input, then)
		l.finish("run-2025-01", l.start("alice", name))
		kept, _ := filepath.Glob(l.path("alice/data/2025-01/*"))
		if l.read(scores) != want || !slices.Equal(kept, []string{l.path("alice/data/2025-01/alice")}) {
			t.Errorf("other scores, or the data are %q", kept)
		}
	}
}

// A bank is restored from backup while the others, having sent their scores, wait for it.
func TestBankRestoredDuringASession(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const name = "2025-01"
	l := newLeague(t)
	l.serve()
	l.edit("alice/config.yaml", "learn: false", "learn: true")
	l.label(reportsOf(0, 5, "2024-12"))
	l.export("2024-12", 28, "alice")
	l.export(name, 28, founders()...)
	others := l.startAll(name, "bob", "charlie")
	l.runWith(name, atScores, func(stop func()) { stop() })
	l.awaitScores(name)
	l.remove("alice/data")
	l.remove("alice/exports/2024-12")
	if o := l.start("alice", name).ends(cli.StatusFailed, "failed"); !strings.Contains(o.Reason, "2024-12") {
		t.Errorf("the missing month is not named: %s", o.Reason)
	}
	l.export("2024-12", 28, "alice")
	l.finish("run-2025-01", append(others, l.start("alice", name))...)
}

// A bank that has lost its watermark is warned once when it resumes the month's session. It is not
// warned when it only fetches the scores of the finished session.
func TestMonthWarnsOfMissingWatermark(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const name, session = "2025-01", "run-2025-01"
	const watermark = "alice/alice-propagate-" + session + ".watermark"
	l := newLeague(t)
	l.serve()
	l.export(name, 28, founders()...)
	others := l.startAll(name, "bob", "charlie")
	l.runWith(name, inKeygen, func(stop func()) { stop() })
	l.remove(watermark)
	resumed := l.start("alice", name, "--json-logs")
	l.finish(session, append(others, resumed)...)

	l.remove(watermark)
	l.remove("alice/scores")
	fetched := l.start("alice", name)
	l.finish(session, fetched)

	for c, want := range map[*invocation]int{resumed: 1, fetched: 0, others[0]: 0, others[1]: 0} {
		if got := strings.Count(c.stderr, "docs/operations.md#restoring-a-bank"); got != want {
			t.Errorf("%s: got %d warnings about the watermark, want %d: %s", c.cmd.Dir, got, want, c.stderr)
		}
	}
}

package participate_test

import (
	"context"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/analysis"
	"riskprop/party/ledger"
	"riskprop/party/partytest/long"
)

const wroteLocal = "Wrote a local report"

func localFolder(month string) string { return "alice/scores/local/" + month }

// wantLocal checks that alice's local report is marked as local, has mode 0600, and gives a reason
// containing words.
func (l *league) wantLocal(month string, words ...string) {
	l.t.Helper()
	dir := localFolder(month)
	run, page := decoded[analysis.Run](l.t, l.read(dir+"/run.json")), l.read(dir+"/local-report.html")
	if run.Local == nil || run.Session != "" || !strings.Contains(page, "<title>Local report") {
		l.t.Fatalf("it is not marked: %+v", run)
	}
	_, banner, _ := strings.Cut(page, `id="reason"`)
	banner, _, _ = strings.Cut(banner, "</p>")
	for _, word := range words {
		if !strings.Contains(run.Local.Reason, word) || !strings.Contains(banner, word) {
			l.t.Errorf("want %q in %q and in %q", word, run.Local.Reason, banner)
		}
	}
	entries, _ := os.ReadDir(l.path(dir))
	for _, entry := range entries {
		name := entry.Name()
		if name[0] == '.' { // a running process's temporary file
			continue
		}
		if l.stat(dir+"/"+name).Mode().Perm() != 0o600 || (name != "run.json" && !strings.HasPrefix(name, "local-")) {
			l.t.Errorf("%s is not private, or has the name of a joint result", name)
		}
	}
}

func (l *league) stat(name string) fs.FileInfo {
	l.t.Helper()
	info, err := os.Stat(l.path(name))
	clitest.Check(l.t, err)
	return info
}

// wantAlone compares alice's local scores with the output of "riskprop alone".
func (l *league) wantAlone(month string, flags ...string) {
	l.t.Helper()
	l.remove("alone")
	clitest.MustRun(l.t, append([]string{"alone", "--data", l.path("alice/data/" + month + "/alice"),
		"--out", l.path("alone")}, flags...)...)
	got := l.scores(localFolder(month) + "/local-scores.csv")
	clitest.Check(l.t, clitest.SameScores(got, l.scores("alone/alice/scores.csv"), 1e-6))
}

// onLocal runs a command on alice's local report.
func (l *league) onLocal(month string, args ...string) string {
	l.t.Helper()
	return clitest.MustRun(l.t, append(args, "--json", "--data", l.path("alice/data/MONTH/alice"),
		"--scores", l.path(localFolder(month)))...)
}

// wantOutcomes checks that a cases file has alerts with the outcome "reported".
func (l *league) wantOutcomes(file string) {
	l.t.Helper()
	if !strings.Contains(l.read(file), ",alice,reported,") {
		l.t.Errorf("%s lacks the outcomes:\n%s", file, l.read(file))
	}
}

func TestLocalReport(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const first, second = "2025-01", "2025-02"
	l := newLeague(t)
	l.export(first, 28, founders()...)
	flow := []string{"--with=bob,charlie", "--iterations=1"}

	l.step("no server", func(t *testing.T, l *league) {
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		m := l.month("alice", first)
		m.Trace.Loaded = func(*ledger.Ledger) {
			l.wantLocal(first, "servers")
			stop()
		}
		if o, err := m.Run(ctx); err == nil || o.Report != "" || o.LocalReport == "" {
			t.Errorf("%+v", o)
		}
		l.wantAlone(first, flow...)
	})
	l.serve()

	l.step("a new reason computes nothing", func(t *testing.T, l *league) {
		scores := localFolder(first) + "/local-scores.csv"
		before := l.stat(scores).ModTime()
		c := l.start("alice", first).waitsFor("bob")
		l.wantLocal(first, "bob", "charlie")
		o := l.start("alice", first).ends(cli.StatusOK, "running")
		l.pasteRequest("alice", l.read("alice/"+o.LocalReport))
		if o.LocalReport != "scores/local/2025-01/local-report.html" || !l.stat(scores).ModTime().Equal(before) {
			t.Errorf("%+v: %s", o, c.stderr)
		}
		c.kill()
		files := l.files(localFolder(first))
		o = l.start("alice", first, "--dry-run").ends(cli.StatusOK, "ready")
		if o.LocalReport != "" || !maps.Equal(files, l.files(localFolder(first))) {
			t.Errorf("a dry run has touched it: %+v", o)
		}
	})

	l.step("commands", func(t *testing.T, l *league) {
		if o := l.runAs("alice", "report", "--month", first); o.Status != cli.StatusFailed {
			t.Errorf("--month selects it: %+v", o)
		}
		l.onLocal(first, "explain", accountOf("alice", 0))
		o := decoded[map[string]any](t, l.onLocal(first, "report", "--alerts=5"))
		if o["report"] != nil || o["local_report"] == nil {
			t.Error(o)
		}
		l.onLocal(first, "request", "--case=1", "--all", "--out", l.path("requests"))
		l.wantLocal(first, "bob")
	})

	l.step("new labels, then the joint result", func(t *testing.T, l *league) {
		l.write("alice/scores/local/.stage.riskprop-AAAAAAAAAA.tmp/new/local-scores.csv", "of a killed call")
		c := l.start("alice", first).waitsFor("bob")
		restore := l.spoilLocal(first)
		c.says("cannot update the local report")
		restore()
		l.label(reportsOf(0, 15, ""))
		c.says(wroteLocal)
		l.wantOutcomes(localFolder(first) + "/local-cases.csv")
		l.write("bob/scores/local", "a file in the way")
		l.runTogether(first, "bob", "charlie")
		o := c.ends(cli.StatusOK, "done")
		if left, _ := os.ReadDir(l.path("alice/scores")); o.LocalReport != "" || len(left) != 1 {
			t.Errorf("%+v, %v", o, left)
		}
		l.wantPlain(first, o.Session, founders()...)
	})

	l.step("an alarm, and other exports", func(t *testing.T, l *league) {
		l.export(second, 5, "alice")
		l.start("alice", second).ends(cli.StatusFailed, "alarm")
		l.wantLocal(second, "in doubt")
		restore := l.spoilLocal(second)
		l.start("alice", second).ends(cli.StatusFailed, "alarm")
		l.wantLocal(second, "in doubt", "outdated")
		restore()
		l.label("")
		l.start("alice", second, "--accept").ends(cli.StatusOK, "accepted")
		l.wantLocal(second, "accepted")
		l.remove("alice/exports/" + second)
		l.start("alice", second).ends(cli.StatusOK, "export")
		l.wantLocal(second, "removed")
		l.export(second, 28, "alice")
		l.start("alice", second).waitsFor("bob").kill()
		l.wantAlone(second, flow...)
		o := decoded[struct{ Previous string }](t, l.onLocal(second, "report"))
		if filepath.Base(o.Previous) != "run-"+first {
			t.Errorf("it is compared with %q", o.Previous)
		}
	})

	l.step("other terms, and the deadline", func(t *testing.T, l *league) {
		l.join(l.amend(second, "delta: 0.8", "delta: 0.5\ndeadline: 1d after MONTH"), "alice")
		l.start("alice", second).ends(cli.StatusEnded, "failed")
		l.wantLocal(second, "deadline", "bob")
		l.wantAlone(second, append(flow, "--delta=0.5")...)
	})
}

func TestLocalReportOfAHangingSession(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const name = "2025-01"
	l := newLeague(t)
	l.serve()
	l.export(name, 28, founders()...)
	l.stall(name, "charlie", "alice", "bob")[0].says("waiting for charlie in round")
	l.wantLocal(name, "no result yet", "charlie")
}

// After alice misses a month, every bank can use its results for that month and the next.
func TestResultsAroundAnAbsence(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const missed, next = "2025-01", "2025-02"
	present := []string{"bob", "charlie", "dalice"} // "dalice" deliberately resembles the absent "alice"
	template := strings.Replace(absenceTemplate, "periods: 1\niterations: 1\ndelta: 0.8\n", "method: neighbourhood\n", 1)
	l := newLeagueWith(t, append([]string{"alice"}, present...), template)
	l.serve()
	l.export(missed, 28, l.banks...)

	l.step("the participants", func(t *testing.T, l *league) {
		clitest.Check(t, os.Mkdir(l.path("all"), 0o700))
		for i, c := range l.startAll(missed, present...) {
			before := len(c.says("continues without alice").stderr)
			c.ends(cli.StatusOK, "done")
			if strings.Contains(c.stderr[before:], " about the data in ") {
				t.Error(c.stderr)
			}
			bank := present[i]
			clitest.Check(t, os.Symlink(l.path(bank+"/data/"+missed+"/"+bank), l.path("all/"+bank)))
		}
		dir := "bob/scores/run-" + missed
		clitest.MustRun(t, "plain", "--data", l.path("all"), "--out", l.path("plain"), "--method=neighbourhood")
		clitest.Check(t, clitest.SameScores(l.scores(dir+"/scores.csv"), l.scores("plain/bob/scores.csv"), 1e-6))
		l.write("bob/labels.csv", "id,label\n"+accountOf("bob", 0)+",cleared\n")
		l.start("bob", missed).says("Rebuilt").ends(cli.StatusOK, "done")
		run := decoded[analysis.Run](t, l.read(dir+"/run.json"))
		if !slices.Equal(run.Absent, []string{"alice"}) || !slices.Equal(run.Banks, present) || len(run.Matching) != 2 ||
			strings.Count(l.read(dir+"/unmatched.csv"), "\n") != 1 {
			t.Errorf("%+v", run)
		}
		l.mustRunAs("bob", "explain", accountOf("bob", 1), "--month", missed)
		l.mustRunAs("bob", "report", "--alerts=5", "--month", missed)
		if page := l.read(dir + "/report.html"); !strings.Contains(page, `id="absent"`) ||
			strings.Contains(page, "not a member") {
			t.Error("the report does not say that alice was absent")
		}
		l.mustRunAs("bob", "request", "--case=1", "--all", "--out", l.path("requests"), "--month", missed)
	})

	l.step("the latecomer", func(t *testing.T, l *league) {
		l.start("alice", missed).ends(cli.StatusEnded, "failed")
		l.wantLocal(missed, "without")
		l.wantAlone(missed, "--method=neighbourhood")
		l.onLocal(missed, "request", "read", l.path("requests/bob-to-alice.csv"))
	})

	l.step("the next month", func(t *testing.T, l *league) {
		l.write("changed.yaml", strings.Replace(template, "grace: 4s", "grace: 10m", 1)) // so that no bank is excluded
		l.join(l.invite("--from", next, "--session", l.path("changed.yaml")), l.banks...)
		l.export(next, 28, l.banks...)
		l.label(reportsOf(0, 7, ""))
		o := l.runTogether(next, l.banks...)
		l.wantTrained(&o, map[string]int{missed: 8})
		l.wantOutcomes(localFolder(missed) + "/local-cases.csv")
		l.wantLocal(missed, "without")
		for bank, want := range map[string]string{"alice": "", "bob": l.path("bob/scores/run-" + missed)} {
			got := decoded[struct{ Previous string }](t, l.mustRunAs(bank, "report", "--json", "--month", next))
			if got.Previous != want || strings.Count(l.read(bank+"/scores/run-"+next+"/unmatched.csv"), "\n") != 1 {
				t.Errorf("%s has unmatched payments, or compares with %q", bank, got.Previous)
			}
		}
		clitest.MustRun(t, "compare", l.path("bob/scores/run-"+missed), l.path("bob/scores/run-"+next))
	})
}

// The ledger reader rejects an outside bank whose name differs from a member's only in punctuation.
// An absent member must not trigger that check.
func TestAbsentBankWithSimilarName(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const name = "2025-01"
	l := newLeagueWith(t, append(founders(), "a-lice"), absenceTemplate)
	l.serve()
	l.export(name, 28, founders()...)
	session := l.runTogether(name, founders()...).Session
	l.mustRunAs("bob", "report", "--month", name)
	l.mustRunAs("bob", "audit", "--as=bob", "--session", session, "--scores", l.path("bob/scores/"+session+"/scores.csv"))
	l.write("passphrase", "correct horse battery staple")
	l.mustRunAs("bob", "audit", "grant", "--session", session, "--out", l.path("grant"),
		"--passphrase-file", l.path("passphrase"))
}

// spoilLocal changes alice's labels and corrupts her data, so that rebuilding her local report
// fails.
func (l *league) spoilLocal(month string) (restore func()) {
	name := "alice/data/" + month + "/alice/transactions.csv"
	// A changed file would be rebuilt, but one that is not regular is left for its reader to report.
	clitest.Check(l.t, os.Link(l.path(name), l.path("good.csv")))
	clitest.Check(l.t, os.Symlink(l.path("alice"), l.path("spoiled.csv")))
	l.move("spoiled.csv", name)
	l.label(accountOf("alice", 0) + ",cleared\n")
	return func() { l.move("good.csv", name) }
}

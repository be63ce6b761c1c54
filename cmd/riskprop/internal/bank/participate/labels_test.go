package participate_test

import (
	"maps"
	"strings"
	"sync/atomic"
	"testing"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/party/partytest/long"
	"riskprop/party/riskprop"
)

// A damaged labels file does not block a month, but a drop in the number of reports does.
func TestDamagedLabelsAndLostReports(t *testing.T) {
	long.Test(t)
	t.Parallel()
	l := newLeague(t)
	l.edit("alice/config.yaml", "learn: false", "learn: true\n  train_on: [mule]")
	l.write("alice/config.yaml", l.read("alice/config.yaml")+"metrics_folder: metrics\n")
	l.write("alice/metrics/.keep", "")
	for _, month := range []string{"2025-01", "2025-02", "2025-03"} {
		l.export(month, 28, founders()...)
	}
	six := strings.Replace(reportsOf(0, 5, "14.01.2025"), "reported", "mule", 1)
	wantMetric := func(t *testing.T, kind, value string) {
		t.Helper()
		series := `riskprop_monthly_label_problems{kind="` + kind + `",party="alice"} ` + value + "\n"
		if got := l.read("alice/metrics/riskprop-alice-monthly.prom"); !strings.Contains(got, series) {
			t.Errorf("no %s in %s", series, got)
		}
	}

	l.step("the last outcomes stand in for a damaged file", func(t *testing.T, l *league) {
		l.label(six + "a bad line in the first file\n")
		l.wantTrained(l.untilSession("2025-02"), map[string]int{"2025-01": 6})
		data := l.files("alice/data")
		for i, damage := range []func(){
			func() { l.write("alice/labels.csv", "") },
			func() { l.remove("alice/labels.csv") },
			func() { l.write("alice/labels.csv", "IBAN,Outcome,Date\n"+six) },
			func() { l.write("alice/labels.csv", "id,label,when\n"+six) },
			func() { l.label(`"` + six) },
			func() { l.label(reportsOf(0, 5, "02/01/2025")) },
			func() { l.write("alice/labels.yaml", "version: 1\nreported: 1\n") },
		} {
			damage()
			if o := l.untilSession("2025-02"); o.Labels.Unreadable == 0 || !maps.Equal(data, l.files("alice/data")) {
				t.Errorf("damage %d: %+v, %v", i, o.Labels, o.Trained)
			}
		}
		l.remove("alice/labels.yaml")
	})

	l.step("the month runs, and the bank is told", func(t *testing.T, l *league) {
		l.serve()
		l.label(reportsOf(0, 0, "2025-02") + reportsOf(9, 9, accountOf("alice", 9)) + "x,<b>" + accountMark + "\n")
		c := l.start("alice", "2025-02", "--json-logs").waitsFor("bob")
		wantMetric(t, "unreadable", "1")
		wantMetric(t, "unknown", "1")
		l.runTogether("2025-02", "bob", "charlie")
		o := c.ends(cli.StatusOK, "done")
		l.wantTrained(&o, map[string]int{"2025-01": 6, "2025-02": 1})
		page := l.read("alice/" + o.Report)
		for _, text := range []string{c.stderr, c.stdout.String(), page} {
			if !strings.Contains(text, "labels.csv:3") || strings.Contains(text, accountMark) != (text == page) {
				t.Error(text)
			}
		}
		if !strings.Contains(page, "&lt;b&gt;"+accountMark) {
			t.Error("the page does not name the unknown word as text")
		}

		l.label(six)
		l.start("alice", "2025-02").ends(cli.StatusOK, "done")
		wantMetric(t, "unreadable", "0")
		cases := l.read("alice/scores/run-2025-02/cases.csv")
		if strings.Contains(l.read("alice/"+o.Report), `id="outcomes"`) {
			t.Error("the page keeps its warning")
		}
		l.mustRunAs("alice", "report", "--month=2025-02")
		if got := l.read("alice/scores/run-2025-02/cases.csv"); got != cases {
			t.Errorf("report:\n%s\nmonthly:\n%s", got, cases)
		}
	})

	l.step("a fall is an alarm until it is undone or accepted", func(t *testing.T, l *league) {
		l.label("")
		l.start("alice", "2025-02").ends(cli.StatusOK, "done")
		wantMetric(t, "lost", "6")
		l.label("a bad line does not hide the fall\n")
		l.start("alice", "2025-02", "--json-logs").says("6 to 0").ends(cli.StatusOK, "done")
		l.start("alice", "2025-03").ends(cli.StatusFailed, "alarm")
		closed := strings.ReplaceAll(reportsOf(0, 5, "2025-02"), "reported", "cleared") // February's alerts
		// A labels alarm does not exclude March from training.
		l.label(closed + reportsOf(0, 5, "2025-03"))
		l.export("2025-04", 28, "alice")
		l.wantTrained(l.untilSession("2025-04"), map[string]int{"2025-03": 6})
		l.label(six)
		l.wantTrained(l.untilSession("2025-03"), map[string]int{"2025-01": 6})
		l.label(strings.Replace(six, "reported", "closed", 3))
		o := l.start("alice", "2025-03").ends(cli.StatusFailed, "alarm")
		l.start("alice", "2025-03", "--accept", o.AlarmCode).ends(cli.StatusOK, "accepted")
		wantMetric(t, "lost", "0")
		l.untilSession("2025-03")
		l.label(reportsOf(0, 3, "2025-01"))
		l.untilSession("2025-03")

		l.edit("alice/config.yaml", "learn: true", "learn: false")
		l.label("")
		if o := l.untilSession("2025-03"); o.Labels.Lost != 4 {
			t.Errorf("without a model: %+v", o.Labels)
		}
		l.start("alice", "2025-03", "--accept").ends(cli.StatusOK, "accepted")
		wantMetric(t, "lost", "0")
	})
}

func TestReportsOfClosedAccountsAtTheEndOfAMonth(t *testing.T) {
	long.NoRace(t)
	t.Parallel()
	l := newLeague(t)
	l.edit("alice/config.yaml", "learn: false", "learn: true")
	l.export("2025-01", 28, "alice")
	l.export("2025-02", 28, "alice")
	for _, file := range []string{"payments.csv", "customers.csv"} {
		path := "alice/exports/2025-02/" + file
		l.write(path, strings.ReplaceAll(l.read(path), accountOf("alice", 5), "opened"))
	}
	l.label(reportsOf(0, 5, "2025-01-31T23:30:00-05:00") + reportsOf(6, 6, "2025-03-01"))
	l.wantTrained(l.untilSession("2025-02"), map[string]int{"2025-01": 6})
}

func TestTruncatedEarlierMonth(t *testing.T) {
	long.Test(t)
	t.Parallel()
	l := newLeague(t)
	l.edit("alice/config.yaml", "learn: false", "learn: true")
	l.export("2025-01", 28, "alice")
	l.export("2025-02", 28, "alice")
	l.label(reportsOf(0, 5, "2025-01-20"))
	l.untilSession("2025-01")
	path := "alice/data/2025-01/alice/transactions.csv"
	text := l.read(path)
	l.write(path, text[:strings.LastIndex(text[:len(text)*9/10], "\n")+1])

	var warnings atomic.Int32
	l.untilSession("2025-02", func(m *riskprop.Month) {
		m.Hooks.Progress = func(e riskprop.Event) {
			if e.Kind == riskprop.Warning && strings.Contains(e.Text, "2025-01") &&
				strings.Contains(e.Text, "transactions.csv") {
				warnings.Add(1)
			}
		}
	})
	if warnings.Load() != 1 {
		t.Errorf("got %d warnings about January, want 1", warnings.Load())
	}
	l.wantFile(path, text)
}

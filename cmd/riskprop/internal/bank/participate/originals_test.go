package participate_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/party/partytest/long"
)

// The hidden originals, which releases up to 0.8.0 did not write.
const scoresOriginal, casesOriginal = ".riskprop-scores.csv.zst", ".riskprop-cases.csv.zst"

// longPrefix starts the 18-digit ids that exportNumbers gives alice's accounts.
const longPrefix = "4817000000000010"

var longID = regexp.MustCompile(longPrefix + `\d\d`)

// rounded returns text with alice's ids rounded to 15 digits, and so to that of her first account.
func rounded(text string) string { return longID.ReplaceAllString(text, longPrefix+"00") }

// exportNumbers is like export, but numbers alice's accounts consecutively after prefix.
func (l *league) exportNumbers(month, prefix string) {
	l.t.Helper()
	l.export(month, 28, founders()...)
	for _, bank := range founders() {
		for _, name := range []string{"/payments.csv", "/customers.csv"} {
			path := bank + "/exports/" + month + name
			l.write(path, strings.ReplaceAll(l.read(path), accountMark+"alice-", prefix))
		}
	}
}

// The timer's report stays the same whatever happens to last month's tables.
func TestSpreadsheetChangesNoReport(t *testing.T) {
	long.Test(t)
	t.Parallel()
	l := newLeague(t)
	stop := l.serve()
	earlier, last := monthsAgo(2), monthsAgo(1)
	before, now := "alice/scores/run-"+earlier+"/", "alice/scores/run-"+last+"/"
	for _, month := range []string{earlier, last} {
		l.exportNumbers(month, longPrefix)
		l.runTogether(month, founders()...)
	}
	stop()
	scores, cases, page := l.read(before+"scores.csv"), l.read(now+"cases.csv"), l.read(now+"report.html")
	if !strings.Contains(cases, ",repeated,") {
		t.Fatal("no alert is repeated")
	}
	timer := func(l *league) string {
		c := l.launch("alice", "monthly", "--json")
		c.ends(cli.StatusOK, "done")
		if strings.Contains(c.stderr, longPrefix) {
			l.t.Errorf("the log names an account: %s", c.stderr)
		}
		return c.stderr
	}

	l.step("an upgrade adds originals, and rebuilds nothing", func(t *testing.T, l *league) {
		originals := []string{before + scoresOriginal, before + casesOriginal, now + scoresOriginal, now + casesOriginal}
		for _, path := range originals {
			l.remove(path)
		}
		if text := timer(l); strings.Count(text, "\n") > 2 {
			t.Errorf("want only that the month is done: %s", text)
		}
		for _, path := range originals {
			l.read(path)
		}
	})

	l.step("edits, without a server", func(t *testing.T, l *league) {
		explain := []string{"explain", "--month", last, "--json", longPrefix + "03"}
		explained := l.runAs("alice", explain...)
		edits := []func(string) string{
			rounded,
			func(text string) string { return text[:len(text)/2] },
			func(text string) string { return strings.ReplaceAll(text, ",0.", ",0.0") },
		}
		for _, edit := range edits {
			for _, path := range []string{before + "scores.csv", before + "cases.csv", now + "scores.csv"} {
				l.saveLater(path, edit(l.read(path))+"NOTE\n")
			}
			got := l.runAs("alice", explain...)
			if got.Status != 0 || got.Stdout != explained.Stdout || !strings.Contains(got.Stderr, "original") {
				t.Errorf("got %+v, want a warning and %s", got, explained.Stdout)
			}
			l.mustRunAs("alice", "report", "--month", last)
			l.wantFile(now+"cases.csv", cases)
			l.remove(now + "report.html")
			timer(l)
			l.wantFile(now+"report.html", page)
		}
	})

	l.step("no original and no server", func(t *testing.T, l *league) {
		l.remove(before + scoresOriginal)
		l.saveLater(before+"scores.csv", rounded(scores))
		notes := l.annotate(now+"cases.csv", "NOTE")
		timer(l)
		l.label("ACCT-gone,cleared,2020-01\n")
		if text := timer(l); !strings.Contains(text, "--month "+earlier) {
			t.Errorf("no remedy: %s", text)
		}
		l.wantFile(now+"report.html", page)
		l.wantFile(now+"cases.csv", notes)
		l.mustRunAs("alice", "report", "--month", last) // recommended to do without the comparison
		if strings.Contains(l.read(now+"cases.csv"), ",repeated,") {
			t.Error("the report is compared with rounded ids")
		}
	})

	l.serve()
	l.step("the timer recovers the scores", func(t *testing.T, l *league) {
		notes := l.annotate(before+"cases.csv", "NOTE")
		l.wantNoRecords(func() { timer(l) })
		l.wantFile(before+"cases.csv", notes)
		l.wantFile(before+"scores.csv", scores)
		l.wantFile(now+"cases.csv", cases)
		l.read(before + scoresOriginal)
	})

	l.step("no original while last month is repeated", func(t *testing.T, l *league) {
		l.join(l.invite("--repeat", earlier), founders()...)
		l.start("alice", earlier).waitsFor("bob").kill()
		l.remove(before + scoresOriginal)
		l.saveLater(before+"scores.csv", rounded(scores))
		l.label("")
		l.start("alice", last).ends(cli.StatusOK, "done")
		l.wantFile(now+"cases.csv", cases)
	})
}

func TestMangledLabels(t *testing.T) {
	long.Test(t)
	t.Parallel()
	for name, c := range map[string]struct {
		prefix string
		mangle func(string) string
	}{
		"rounded":    {longPrefix, rounded},
		"lost zeros": {"00519076", func(text string) string { return strings.ReplaceAll(text, "00519", "519") }},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLeague(t)
			l.serve()
			l.edit("alice/config.yaml", "learn: false", "learn: true")
			var reports string
			for i := 1; i <= 6; i++ {
				reports += fmt.Sprintf("%s%02d,reported,2025-01-10\n", c.prefix, i)
			}
			l.exportNumbers("2025-01", c.prefix)
			l.exportNumbers("2025-02", c.prefix)

			l.label(c.mangle(reports)) // before riskprop has saved a copy
			if o := l.start("alice", "2025-01").ends(cli.StatusFailed, "alarm"); len(o.Alarms) != 1 {
				t.Errorf("%+v", o)
			}
			l.label(reports)
			l.runTogether("2025-01", founders()...)
			cases := l.read("alice/scores/run-2025-01/cases.csv")

			l.label(c.mangle(reports))
			for _, key := range []string{"outcomes_file", "unknown_to_0.8.0"} {
				l.edit("alice/data/2025-01/alice/monthly.json", "outcomes_file", key)
				if got := l.runAs("alice", "report", "--month=2025-01"); got.Status != cli.StatusFailed ||
					!strings.Contains(got.Stderr, "labels.csv:2") {
					t.Errorf("report does not refuse the line: %+v", got)
				}
			}
			o := l.runTogether("2025-02", founders()...)
			if o.Trained["2025-01"] != 6 || o.Labels.Unreadable != 6 {
				t.Errorf("%+v, with the labels %+v", o, o.Labels)
			}
			l.wantFile("alice/scores/run-2025-01/cases.csv", cases)

			l.remove("alice/labels.csv")
			rows := [][]string{{"id", "label", "date"}}
			for line := range strings.Lines(c.mangle(reports)) {
				rows = append(rows, strings.Split(strings.TrimSpace(line), ","))
			}
			l.write("alice/labels.xlsx", workbook(t, rows, "Sheet1"))
			call := l.start("alice", "2025-02")
			if o := call.ends(cli.StatusOK, "done"); o.Labels.Reported != 6 || o.Labels.Unreadable != 6 ||
				strings.Contains(call.stderr, c.prefix[2:]) {
				t.Errorf("%+v: %s", o.Labels, call.stderr)
			}
		})
	}
}

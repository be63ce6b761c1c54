package analysis

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"riskprop/party/bank/store"
	"riskprop/party/ledger"
	"riskprop/party/partytest/long"
)

// play takes the given steps. A step such as "03" reports that month of 2026 with the alerts a and
// b, "03-" reports it with x and y, and any other step is a line to add to the labels.
func (p *testBank) play(steps string) {
	for _, step := range strings.Fields(steps) {
		if strings.Contains(step, ",") {
			p.labels += " " + step
			continue
		}
		ranking := "abxy"
		if strings.HasSuffix(step, "-") {
			ranking = "xyzw"
		}
		p.lastReport = ""
		p.report("run-2026-"+step[:2], ranking)
	}
}

// alertsOf returns the month of the alert that each outcome of account a belongs to, as read for
// training.
func (p *testBank) alertsOf(export bool) string {
	text := "id,label,date\n" + strings.Join(strings.Fields(p.labels), "\n") + "\n"
	if export {
		text = strings.Replace(strings.ReplaceAll(text, "\n", ",1\n"), "1", "alert", 1)
	}
	labels := ledger.ReadJournal(ledger.File{Data: []byte(text)}, ledger.JournalFormat{}).Labels(new(ledger.Ledger))
	bank := store.Bank{Name: "here", Scores: p.dir, Data: filepath.Join(p.data, "MONTH")}
	var months []string
	for _, o := range ReadListings(bank, store.Month("2027-01").History()).Tie(labels, "a") {
		months = append(months, strings.TrimPrefix(o.Alert+"-", "2026-")[:min(2, len(o.Alert)+1)])
	}
	return strings.Join(months, " ")
}

func TestOutcomeBelongsToItsAlert(t *testing.T) {
	for _, c := range []struct{ name, steps, want string }{
		{"the day of the payments", "03 a,SAR,2026-03-09", "03"},
		{"the day of the decision", "03 a,SAR,2026-04-20", "03"},
		{"a decision long after", "03 04- a,cleared,2027-01-09", "03"},
		{"no date", "03 04- a,SAR", "03"},
		{"a month that had listed it", "03 04 a,SAR,2026-04-20", "04"},
		{"a month that listed it afterwards", "03 a,SAR,2026-04-20 04", "03"},
		{"a month that did not list it", "03 04- a,SAR,2026-04-20", "03"},
		{"the latest open alert", "03 04 a,SAR,2026-09-01", "04"},
		{"one decision for each alert", "03 04 a,SAR,2026-09-01 a,SAR,2026-09-02", "04 03"},
		{"never after its date", "03 05 a,SAR,2026-04-01", "03"},
		{"before any alert", "03 a,SAR,2026-02-01", "-"},
		{"added before the alert", "a,SAR,2026-04-20 03", "-"},
		{"the alert was closed", "03 a,cleared,2026-03 a,SAR,2026-07-01", "03 -"},
		{"listed as reported", "03 a,SAR,2026-03 04 a,SAR,2026-07-01", "03 -"},
		{"high again", "03 a,cleared,2026-04-20 04 a,cleared,2026-05-20", "03 04"},
		{"a second report in the month of the first one's date", "03 a,SAR,2026-04-20 04 a,SAR,2026-04-02", "03 04"},
		{"withdrawn on its date", "03 a,SAR,2026-04-20 a,cleared,2026-04-20", "03"},
		{"not withdrawn by its alert's month", "03 a,SAR,2026-04-20 a,cleared,2026-03", "03 03"},
		{"reconsidered on the same day", "03 a,cleared,2026-04-20 a,SAR,2026-04-20", "03 03"},
		{"reconsidered, with two alerts", "02 03 a,cleared,2026-04-20 a,SAR,2026-04-20", "03 03"},
		{"the next alert on the same day", "03 a,cleared,2026-08-01 04 a,SAR,2026-08-01", "03 04"},
		{"reported after the clearance", "03 a,cleared,2026-04-05 a,SAR,2026-04-20", "03 -"},
		{"an unreadable date", "03 a,SAR,soon", "-"},
	} {
		t.Run(c.name, func(t *testing.T) {
			p := newMonthlyBank(t)
			p.play(c.steps)
			if got := p.alertsOf(false); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

// An alert that was listed as reported takes no decision, even if its line was missing for a while.
func TestCorrectedLineKeepsItsAlert(t *testing.T) {
	for _, steps := range []string{"a,SAR,2026-05-02", "04 a,SAR,2026-05-20"} {
		p := newMonthlyBank(t)
		p.play("03 a,SAR,2026-05-20 04")
		p.labels = ""
		p.play(steps)
		if got := p.alertsOf(false); got != "03" {
			t.Errorf("%s: got %q", steps, got)
		}
	}
}

func TestRowsOfAnExportAreTiedInOrderOfDate(t *testing.T) {
	for _, rows := range []string{"a,SAR,2026-04-20 a,cleared,2026-08-01", "a,cleared,2026-08-01 a,SAR,2026-04-20"} {
		p := newMonthlyBank(t)
		p.play("03 " + rows)
		if got := p.alertsOf(true); got != "- 03" { // an export's clearances come first
			t.Errorf("%s: got %q", rows, got)
		}
	}
}

func TestEarnedCountsOutcomeForItsAlert(t *testing.T) {
	long.Gate(t)
	for steps, want := range map[string][]string{
		"03 07- a,SAR,2027-01-09 b,cleared,2027-01-09":  {"110 000 000", "002 000 000", "112 000 000"},
		"03 a,cleared,2026-04-05 a,SAR,2026-04-20 07- ": {"101 000 000", "002 000 000", "103 000 000"},
		"03 a,cleared,2026-04-05 a,SAR,2026-05-20 07- ": {"011 000 000", "002 000 000", "013 000 000"},
		"03 07 a,SAR,2027-01-09":                        {"101 000 000", "101 000 000", "101 000 000"},
		"03 07 a,SAR,2026-07-09":                        {"002 000 000", "101 000 000", "101 000 000"},
		"03 07 a,cleared,2026-03-09":                    {"011 000 000", "002 000 000", "011 000 000"},
		"03 07 a,SAR,2026-09-01 a,cleared,2026-10-01":   {"011 000 000", "101 000 000", "101 000 000"},
	} {
		p := newMonthlyBank(t)
		p.play(steps)
		ranking := map[bool]string{false: "abxy", true: "xyzw"}[strings.Contains(steps, " 07- ")]
		p.want(p.report("run-2026-07", ranking), want...)
	}
}

// A report on an earlier alert is no decision on this month's, and no button may withdraw it.
func TestReportOfEarlierAlertIsMarked(t *testing.T) {
	for steps, want := range map[string]string{"03 a,SAR,2026-04-20 04": "2026-04-20", "03 04 a,SAR,2026-04-20": ""} {
		p := newMonthlyBank(t)
		p.play(steps)
		r := p.report("run-2026-04", "abxy")
		alert := r.work().entries["a"]
		if got := r.earlierReport(alert); got != want || alert.Status != StatusReported {
			t.Errorf("%s: %s, with the earlier report %q", steps, alert.Status, got)
		}
		if line, found := newRecording(r.renderer()).Choices(alert)[ledger.Cleared]; found {
			t.Errorf("%s: the page offers %s", steps, line)
		}
	}
}

// An alert has the status that it would have if each outcome were dated in its alert's month.
func TestAlertShowsItsOwnOutcome(t *testing.T) {
	for steps, want := range map[string]string{
		"03 a,SAR,2026-08-01 04 a,cleared,2026-04-05": "reported cleared",
		"03 04 a,cleared,2026-04-03 a,SAR":            "reported reported",
		"03 04 a,SAR a,cleared,2026-04-03":            "cleared cleared",
		"03 a,SAR,2026-04-20 04 a,cleared,2026-04-05": "reported cleared",
		"03 a,cleared,2026-08-01 04 a,SAR,2026-07-01": "reported reported",
		"03 04 a,cleared,2026-03 a,SAR,2026-04":       "reported reported",
		"03 a,cleared,2026-04-05 a,SAR,2026-04-20 04": "reported reported",
		"03 04 a,cleared,2026-09-01 a,SAR,2026-08-01": "reported cleared",
		"03 04 a,SAR,2026-04-02 a,cleared,2026-04-05": "reported reported",
	} {
		p := newMonthlyBank(t)
		p.play(steps)
		status := func(month string) Status { return p.report("run-2026-"+month, "abxy").work().entries["a"].Status }
		if got := fmt.Sprint(status("03"), " ", status("04")); got != want {
			t.Errorf("%s: got %s, want %s", steps, got, want)
		}
	}
}

func TestListedAlertsSurviveLostResults(t *testing.T) {
	long.Gate(t)
	for name, lose := range map[string]func(dir string) error{
		"file":    func(dir string) error { return os.Remove(filepath.Join(dir, store.FrozenFile)) },
		"damaged": func(dir string) error { return os.Truncate(filepath.Join(dir, store.FrozenFile), 9) },
		"folder":  os.RemoveAll,
	} {
		t.Run(name, func(t *testing.T) {
			p := newMonthlyBank(t)
			p.play("02 a,cleared,2026-03-20 03 b,cleared,2026-04-01 03") // y moves up
			p.check(lose(filepath.Join(p.dir, jointMarch)))
			p.labels += " x,cleared,2026-03"
			for _, folder := range []string{jointMarch, jointMarch, repeatedMarch} {
				p.wantOpenCases(p.report(folder, "abxy"), "a2026-03-20 y")
			}
			p.labels += " a,SAR,2026-06-01"
			p.check(lose(filepath.Join(p.dir, "run-2026-02")))
			if got := p.alertsOf(false); got != "02 03" {
				t.Errorf("the outcomes belong to %q", got)
			}
		})
	}
}

// asReleased rewrites the records of a month without the given keys, and removes its spare.
func (p *testBank) asReleased(month string, keys ...string) {
	name := "run-2026-" + month + "/" + store.FrozenFile
	text := p.file(name)
	for _, key := range keys {
		text = regexp.MustCompile(`(?s),\n  "`+key+`": \{.*?\n  \}`).ReplaceAll(text, nil)
	}
	p.check(os.WriteFile(filepath.Join(p.dir, name), text, 0o600))
	p.check(os.RemoveAll(filepath.Join(p.data, "2026-"+month)))
}

func TestMonthWithoutRecordGoesByDates(t *testing.T) {
	for _, c := range []struct {
		steps, month string
		without      []string
		want         string
	}{
		{"03 a,SAR,2026-05-20", "03", []string{"before"}, "03"}, // 0.10.0 has frozen the alert
		{"a,SAR,2026-05-20 03", "03", []string{"before"}, "-"},
		{"03 a,SAR,2026-05-20 04", "04", []string{"before"}, "03"},
		{"03 a,SAR,2026-04-20 04", "04", []string{"before"}, "-"},
		{"03 a,SAR,2026-05-20", "03", []string{"before", "listed"}, "-"},
		{"03 04 a,SAR,2026-04-20", "04", []string{"before", "listed"}, "-"},
	} {
		p := newMonthlyBank(t)
		p.play(c.steps)
		p.asReleased(c.month, c.without...)
		if got := p.alertsOf(false); got != c.want {
			t.Errorf("%s, without %q: got %q, want %q", c.steps, c.without, got, c.want)
		}
	}
}

// Whatever is reported or added later, an outcome keeps its alert, and that alert is not pending.
func TestTiesAreStable(t *testing.T) {
	long.Gate(t)
	for seed := range uint64(30) {
		random, p := rand.New(rand.NewPCG(seed, 0)), newMonthlyBank(t)
		var steps, before string
		for n := range 10 {
			step := fmt.Sprintf("%02d", 1+random.IntN(5))
			if random.IntN(2) == 0 { // each line has a day of its own, so that none withdraws another
				step = fmt.Sprintf("a,%s,2026-%02d-%02d", []string{"SAR", "cleared"}[n%2], 1+random.IntN(9), n+1)
			}
			steps += " " + step
			p.play(step)
			now := p.alertsOf(false)
			if !strings.HasPrefix(now, before) {
				t.Fatalf("%s: the alerts changed from %q to %q", steps, before, now)
			}
			before = now
		}
		for _, month := range slices.DeleteFunc(strings.Fields(before), func(m string) bool { return m == "-" }) {
			r := p.report("run-2026-"+month, "abxy")
			v, frozen := r.verdicts(r.history.own)["a"]
			if r.work().entries["a"].Status.Open() || (frozen && v.outcome == outcomePending) {
				t.Errorf("%s: the alert of %s is open or pending", steps, month)
			}
		}
	}
}

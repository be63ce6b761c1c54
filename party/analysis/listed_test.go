package analysis

import (
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"riskprop/party/partytest/long"
)

// The folders of one month's reports.
const (
	localMarch    = "local/2026-03"
	jointMarch    = "run-2026-03"
	repeatedMarch = "run-2026-03-2"
)

func newMonthlyBank(t *testing.T) *testBank {
	p := newTestBank(t)
	p.monthly = true
	p.data = t.TempDir()
	return p
}

// report writes a report in which both rankings list the accounts in the given order.
func (p *testBank) report(folder, ranking string) *Report { return p.run(folder, ranking, ranking) }

func TestOnlyLaterClearanceClosesAlert(t *testing.T) {
	long.Gate(t)
	for _, c := range []struct{ before, after, want string }{
		{"b,cleared,2026-03-20", "", "a b2026-03-20 c"},
		{"b,cleared,2026-03", "", "a b2026-03 c"},
		{"b,cleared,2026-05-08", "", "a b2026-05-08 c"},
		{"b,cleared", "", "a bundated c"},
		{"b,cleared,2026-03-20 b,cleared,2026-03-20", "", "a b2026-03-20 c"},
		{"b,SAR,2026-02 b,cleared,2026-04-02", "", "a b2026-04-02 c"},
		{"b,cleared,2026-05-08", "b,cleared,2026-02", "a b2026-05-08 c"},
		{"", "b,cleared,2026-02", "a b2026-02 c"},
		{"", "b,cleared,2026-03-20", "a c"},
		{"", "b,cleared,2026-05-08", "a c"},
		{"", "b,cleared", "a c"},
		{"b,cleared,2026-05-08", "b,cleared,2026-05-08", "a c"},
		{"b,cleared,2026-05-08", "b,cleared,2026-03", "a c"},
		{"b,cleared,2026-02", "b,cleared,2026-02", "a c"},
		{"b,cleared", "b,cleared", "a c"},
		{"b,cleared,2026-03", "b,SAR,2026-03", "a c"},
		{"", "b,SAR,2026-03-09 b,cleared,2026-03-09", "a c"},
	} {
		for first, last := range map[string]string{localMarch: jointMarch, jointMarch: repeatedMarch} {
			p := newMonthlyBank(t)
			p.labels = c.before + " x,SAR,2026-01 y,SAR,2026-01"
			p.report(first, "xyabcd")
			p.labels += " " + c.after
			p.wantOpenCases(p.report(first, "xyabcd"), c.want)
			p.wantOpenCases(p.run(localMarch, "xyabcd", "yxabcd"), c.want) // corrected data swap x and y
			p.wantOpenCases(p.report(last, "xyabcd"), c.want)
		}
	}
}

func TestClearanceOfUnlistedAccountClosesNothing(t *testing.T) {
	p := newMonthlyBank(t)
	p.wantOpenCases(p.report(localMarch, "abcdef"), "a b")
	p.labels = "a,cleared,2026-03 d,cleared,2026-03 e,cleared,2026-04-08"
	p.wantOpenCases(p.report(jointMarch, "dabcef"), "d2026-03 b c")

	// The joint report has listed d, but e and f only move up now.
	p.labels += " b,cleared,2026-03 d,cleared,2026-03"
	for range 2 {
		p.wantOpenCases(p.report(jointMarch, "dabcef"), "c e2026-04-08 f")
	}
	p.labels += " e,cleared,2026-04-08 f,cleared,2026-03"
	p.wantOpenCases(p.report(jointMarch, "dabcef"), "c")
	p.wantOpenCases(p.report(repeatedMarch, "fedcba"), "c")
}

func TestEditsOfTheEarlierLine(t *testing.T) {
	const wrong, right = "a,cleared,2026-03-20", "a,cleared,2026-02-20"
	for _, c := range []struct {
		versions []string // of the labels, each followed by a report
		closed   bool
	}{
		{[]string{wrong, wrong + " " + wrong, right + " " + wrong}, true},
		{[]string{"a,cleared", "a,cleared a,cleared", right + " a,cleared"}, true},
		{[]string{wrong, right}, false},
		{[]string{wrong, wrong + " " + right, right + " " + wrong}, false},
		{[]string{wrong, wrong + " " + wrong, wrong}, false},
		{[]string{wrong, wrong + " " + wrong, wrong, right + " " + wrong}, false},
		{[]string{"a,cleared,2026-01", right + " a,cleared,2026-01"}, false},
	} {
		p := newMonthlyBank(t)
		for _, p.labels = range c.versions {
			p.report(jointMarch, "abc")
		}
		for _, folder := range []string{jointMarch, repeatedMarch} {
			if got := p.report(folder, "abc").Statuses()[StatusCleared] == 1; got != c.closed {
				t.Errorf("%q in %s: closed is %v", c.versions, folder, got)
			}
		}
	}
}

func TestConcurrentReportsRecordAllAlerts(t *testing.T) {
	p := newMonthlyBank(t)
	p.report(jointMarch, "abcdef")
	first := p.file(jointMarch + "/alerts.json")
	var reports []*Report
	for _, p.alertLimit = range []int{5, 3} {
		r := p.report(jointMarch, "abcdef")
		p.check(os.WriteFile(filepath.Join(r.RunFolder, "alerts.json"), first, 0o600)) // as both have read it
		p.check(os.RemoveAll(p.data))
		reports = append(reports, r)
	}
	for _, r := range reports {
		_, err := r.RecordAlerts()
		p.check(err)
	}
	p.labels = "e,cleared,2026-03"
	p.alertLimit = 5
	p.wantOpenCases(p.report(jointMarch, "abcdef"), "a b c d f")
}

func TestClosedAlertStaysClosedWhileUnlisted(t *testing.T) {
	p := newMonthlyBank(t)
	p.report(localMarch, "abcd")
	p.labels = "a,cleared,2026-03"
	p.wantOpenCases(p.report(localMarch, "bcd"), "b c") // the export is missing a
	p.wantOpenCases(p.report(jointMarch, "bcda"), "b c")
	p.wantOpenCases(p.report(repeatedMarch, "abcd"), "b c")
}

// Without the month's record, clearances close alerts by their dates, also in later reports.
func TestClosedWorkSurvivesLostRecord(t *testing.T) {
	long.Gate(t)
	const record = jointMarch + "/alerts.json"
	overwrite := func(p *testBank, text []byte) { p.check(os.WriteFile(filepath.Join(p.dir, record), text, 0o600)) }
	for name, lose := range map[string]func(*testBank){
		"folder":  func(p *testBank) { p.check(os.RemoveAll(filepath.Join(p.dir, jointMarch))) },
		"file":    func(p *testBank) { p.check(os.Remove(filepath.Join(p.dir, record))) },
		"damaged": func(p *testBank) { overwrite(p, []byte("{")) },
		"0.9.0": func(p *testBank) {
			overwrite(p, regexp.MustCompile(`,\s*"listed": {[^}]*}`).ReplaceAll(p.file(record), nil))
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := newMonthlyBank(t)
			p.report(localMarch, "cdab") // an earlier record, which lists other alerts
			p.report(jointMarch, "abcd")
			p.labels = "a,cleared,2026-03 b,cleared,2026-04-08"
			lose(p)
			p.check(os.RemoveAll(p.data))
			for _, folder := range []string{repeatedMarch, jointMarch, repeatedMarch} {
				p.wantOpenCases(p.report(folder, "abcd"), "c d")
			}
			p.lastReport = ""
			p.wantOpenCases(p.report("run-2026-04", "abcd"), "a2026-03 b2026-04-08 c d")
		})
	}
}

func TestUndatedClearanceSurvivesLostFolder(t *testing.T) {
	p := newMonthlyBank(t)
	p.report(localMarch, "abcd")
	p.labels = "a,cleared"
	p.check(os.RemoveAll(filepath.Join(p.dir, localMarch)))
	p.check(os.RemoveAll(p.data))
	for _, folder := range []string{localMarch, jointMarch} {
		p.wantOpenCases(p.report(folder, "abcd"), "b c")
	}
}

func TestReopenedAlertCountsAsOpen(t *testing.T) {
	p := newMonthlyBank(t)
	p.report("run-2026-02", "abcd")
	p.lastReport = ""
	p.labels = "a,cleared,2026-03-20 c,cleared,2026-02"
	r := p.run(jointMarch, "acbd", "acbd", "run-2026-02")
	want := map[Status]int{StatusNew: 2, StatusRepeated: 2, StatusReported: 0, StatusCleared: 0}
	if got := r.Statuses(); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	for _, row := range []string{`,a,here,repeated,.*,2026-03-20,`, `,c,here,new,.*,2026-02,`} {
		if !regexp.MustCompile(row).Match(p.file(jointMarch + "/cases.csv")) {
			t.Errorf("no row %s in\n%s", row, p.file(jointMarch+"/cases.csv"))
		}
	}
	if page := string(r.html()); strings.Contains(page, `class="status cleared"`) {
		t.Error("the page shows a cleared alert")
	}
	if own := r.history.own; !slices.Equal(own.Joint, []string{"b", "d"}) || !slices.Equal(own.Local, own.Joint) {
		t.Errorf("the frozen lists are %q and %q", own.Joint, own.Local)
	}
}

// The record of listed alerts changes which alerts are open, but not what joining has earned.
func TestListingDoesNotChangeEarned(t *testing.T) {
	long.Gate(t)
	var results [2][]string
	for i, p := range []*testBank{newTestBank(t), newMonthlyBank(t)} {
		for _, step := range []struct{ labels, folder, joint, local string }{
			{"k,cleared,2026-03-20 e,cleared,2026-02 e,open,2026-03", localMarch, "kacbdef", "kacbdef"},
			{"a,cleared,2026-03 b,cleared,2026-04-01", jointMarch, "kabdecf", "kacbdef"},
			{"k,cleared,2026-03-20 d,SAR,2026-03 e,cleared c,cleared,2026-03", jointMarch, "kabdecf", "kacbdef"},
			{"b,SAR,2026-03", repeatedMarch, "fkabdec", "kacbdef"},
			{"f,cleared,2026-03", repeatedMarch, "fkabdec", "kacbdef"},
		} {
			p.labels += " " + step.labels
			p.run(step.folder, step.joint, step.local)
			if step.folder != localMarch {
				results[i] = append(results[i], string(p.file(step.folder+"/earned.json")))
			}
		}
	}
	if !slices.Equal(results[0], results[1]) || results[0][0] == results[0][1] {
		t.Errorf("without the record:\n%s\nwith it:\n%s", results[0], results[1])
	}
}

package analysis

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"riskprop/party/bank/store"
	"riskprop/party/internal/page/pagetest"
	"riskprop/party/ledger"
	"riskprop/party/ledger/ledgertest"
	"riskprop/party/partytest/long"
)

// testBank simulates a bank's monthly runs. Its account ids are single letters, and its default
// capacity is two alerts.
type testBank struct {
	*testing.T
	dir, labels string
	data        string // parent of the months' data folders, or "" if there are none
	capacity    int
	alertLimit  int // number of open alerts, as set by report --alerts

	monthly    bool   // whether the runs are those of riskprop monthly
	lastReport string // folder name of the latest run, as in monthly.json
}

func newTestBank(t *testing.T) *testBank { return &testBank{T: t, dir: t.TempDir(), capacity: 2} }

func (p *testBank) check(err error) {
	p.Helper()
	if err != nil {
		p.Fatal(err)
	}
}

// run builds a result and writes it to folder, as a party would. joint and local list the accounts
// in rank order with and without the other banks.
func (p *testBank) run(folder, joint, local string, previous ...string) *Report {
	var accounts string
	var scores []ledger.Score
	for i, id := range strings.Split(local, "") {
		s := ledger.Score{ID: id, Initial: float64(40-i) / 100, Final: float64(90-strings.Index(joint, id)) / 100}
		accounts += fmt.Sprintf("%s,%v,\n", id, s.Initial)
		scores = append(scores, s)
	}
	run := Run{Session: filepath.Base(folder), Banks: banks, Delta: []float64{0.5}, Periods: 1}
	if month, found := strings.CutPrefix(folder, "local/"); found {
		run.Session, run.Local = "", &Local{}
		run.Parameters = map[string]string{"covers": month}
	}
	l := read(p.T, ledgertest.Rules().Itemized(), accounts, "")
	result := newResult(run, l, scores)
	result.RunFolder = filepath.Join(p.dir, folder)
	if p.data != "" {
		result.Folder = filepath.Join(p.data, run.month())
	}
	var before *Previous
	for _, dir := range previous {
		var err error
		before, err = result.ReadPrevious(filepath.Join(p.dir, dir), nil)
		p.check(err)
	}
	text := "id,label,date\n" + strings.Join(strings.Fields(p.labels), "\n") + "\n"
	r := NewReport(result, Options{
		Labels:  ledger.ReadJournal(ledger.File{Data: []byte(text)}, ledger.JournalFormat{}).Labels(l),
		History: result.ReadHistory(result.RunFolder, before),
		Limits:  Limits{Capacity: p.capacity, Alerts: p.alertLimit},
		Freeze:  true, Monthly: p.monthly, LastReport: p.lastReport,
	})
	_, err := r.RecordAlerts()
	p.check(err)
	p.lastReport = filepath.Base(folder)
	p.check(r.Write(r.RunFolder))
	return r
}

// want checks r.Earned against rows: one per month, then the total. A row such as "010 100 001"
// counts the alerts found by both rankings, the joint one only and the local one only. Each group's
// digits are reported, cleared and pending.
func (p *testBank) want(r *Report, rows ...string) {
	p.Helper()
	digits := strings.NewReplacer("} {", " ", "{", "", "}", "", " ", "")
	var got []string
	for _, m := range r.Earned().Months {
		if m.Tallies != nil {
			m.State = digits.Replace(fmt.Sprint(*m.Tallies))
		}
		got = append(got, m.State)
	}
	got = append(got, digits.Replace(fmt.Sprint(r.Earned().Total)))
	if !slices.Equal(got, rows) {
		p.Errorf("with %q: got %q, want %q", p.labels, got, rows)
	}
	pagetest.Check(p.T, r.html())
}

// wantOpenCases checks r's open cases. In want, each is an account id, followed by the date of any
// earlier clearance, and by "*" if only the local ranking found it.
func (p *testBank) wantOpenCases(r *Report, want string) {
	p.Helper()
	var got []string
	for _, c := range r.OpenCases() {
		m := r.Members(&c)[0]
		got = append(got, m.ID+m.ClearedEarlier+map[bool]string{true: "*"}[m.LocalOnly])
	}
	if strings.Join(got, " ") != want {
		p.Errorf("with %q: got %q, want %q", p.labels, got, want)
	}
}

func (p *testBank) file(name string) []byte {
	text, err := os.ReadFile(filepath.Join(p.dir, name))
	p.check(err)
	return text
}

// jointOnly freezes r and returns the number of alerts that the bank would not have found alone.
func jointOnly(r *Report) int {
	r.Freeze()
	return r.Earned().Total.JointOnly.Sum()
}

func TestFrozenAlertsDoNotChange(t *testing.T) {
	p := newTestBank(t)
	p.labels = "k,SAR,2026-01"
	p.wantOpenCases(p.run("run-2026-01", "kabdc", "kacdb"), "a b c*")
	first := p.file("run-2026-01/alerts.json")
	p.labels += " b,SAR d,SAR a,cleared"
	for _, p.capacity = range []int{1, 4} {
		p.want(p.run("run-2026-01", "kabdc", "kacdb"), "010 100 001", "010 100 001")
	}
	if !bytes.Equal(first, p.file("run-2026-01/alerts.json")) {
		t.Error("the frozen alerts have changed")
	}
}

func TestEarnedOverMonths(t *testing.T) {
	p := newTestBank(t)
	p.run("run-2026-01", "abcd", "cdab")
	p.run("run-2026-02", "abcd", "adbc")
	p.run("local/2026-03", "abcd", "abcd")
	p.run("run-2026-05", "xy", "xy")
	p.labels = "a,SAR,2026-01 b,SAR c,cleared,2026-01 c,SAR,2026-04 d,cleared,2026-01 d,SAR,2026-02"
	p.want(p.run("run-2026-04", "xy", "xy"), // accounts a to d no longer exist
		"000 200 020", "100 100 100", stateLocal, "002 000 000", "002 200 110")
}

// Local-only alerts are listed last, so they tend to be decided a month late. The delay alone must
// not change which group gets credit for them.
func TestLateDecisionKeepsAlertGroup(t *testing.T) {
	for date, total := range map[string]string{"2026-01": "000 100 100", "": "000 100 100", "2026-02": "100 100 000"} {
		p := newTestBank(t)
		p.capacity = 1
		p.run("run-2026-01", "ab", "ba")
		p.labels = "a,SAR,2026-01"
		p.run("run-2026-02", "ab", "ba")
		p.labels += " b,SAR," + date
		p.want(p.run("run-2026-02", "ab", "ba"), "000 100 100", "100 000 000", total)
	}
}

func TestLocalOnlyAlertsMoveUp(t *testing.T) {
	p := newTestBank(t)
	p.wantOpenCases(p.run("run-2026-01", "abxcd", "cdxab"), "a b c* d*")
	p.capacity = 1
	p.wantOpenCases(p.run("run-2026-01", "abxcd", "cdxab"), "a c*")
	p.labels = "a,SAR c,cleared"
	p.wantOpenCases(p.run("run-2026-01", "abxcd", "cdxab"), "b d*")
}

func TestExplicitAlertLimitIsNotExceeded(t *testing.T) {
	p := newTestBank(t)
	p.labels = "k,cleared,2025-12-03"
	p.wantOpenCases(p.run("run-2026-01", "kabc", "kacb"), "k2025-12-03 a b c*")
	p.alertLimit = 2
	r := p.run("run-2026-01", "kabc", "kacb")
	p.wantOpenCases(r, "k2025-12-03 a")
	if got := r.renderer().earnedView().Unlisted; !slices.Equal(got, []string{"c"}) {
		t.Errorf("the page names %q", got)
	}
	for _, text := range []string{string(r.html()), string(p.file("run-2026-01/cases.csv")), r.Explain(r.Accounts[0])} {
		if !strings.Contains(text, "2025-12-03") {
			t.Errorf("no date of the clearance in %.200s", text)
		}
	}
}

func TestEarnedOutcomes(t *testing.T) {
	for _, c := range []struct{ before, after, want string }{
		{"", "a,SAR a,cleared", "010"},
		{"", "a,cleared a,SAR", "100"},
		{"", "a,SAR,2026-03-01 a,cleared,2026-03-09", "100"},
		{"", "a,SAR,2025-12", "100"},
		{"", "a,cleared a,SAR,2026-05", "010"},
		{"", "a,SAR,2026-05-31", "100"},
		{"", "a,SAR,2026-06-01", "001"},
		{"a,cleared,2026-01 a,open,2026-03", "", "001"},
		{"a,SAR,2025-12 a,cleared,2026-01 a,open,2026-03", "a,cleared", "010"},
	} {
		p := newTestBank(t)
		p.labels = c.before
		p.run("run-2026-03", "a", "a")
		p.labels += " " + c.after
		p.want(p.run("run-2026-03", "a", "a"), c.want+" 000 000", c.want+" 000 000")
	}
}

func TestEarnedOfRepeatedMonth(t *testing.T) {
	p := newTestBank(t)
	p.run("z-2026-01", "abcd", "acbd")
	p.labels = "b,SAR"
	p.run("run-2026-01", "badc", "badc")
	p.check(Supersede(filepath.Join(p.dir, "z-2026-01"), "run-2026-01"))
	p.labels += " a,SAR"
	p.want(p.run("local/2026-02", "x", "x"), "101 100 000", stateLocal, "101 100 000")
}

func TestEarnedWithDamagedOrMissingFiles(t *testing.T) {
	p := newTestBank(t)
	p.run("run-2026-01", "a", "a")
	for _, name := range []string{"run-2026-01/alerts.json", "run-2026-01/run.json"} {
		good := p.file(name)
		for _, text := range []string{"", "null", `{"version":2}`, `{"version":1,"joint":["a"]}`} {
			p.check(os.WriteFile(filepath.Join(p.dir, name), []byte(text), 0o600))
			p.want(p.run("run-2026-02", "b", "b"), stateDamaged, "001 000 000", "001 000 000")
		}
		p.check(os.WriteFile(filepath.Join(p.dir, name), good, 0o600))
	}
	p.want(p.run("run-2026-02", "b", "b"), "001 000 000", "001 000 000", "002 000 000")
	path := filepath.Join(p.dir, "run-2026-01", store.FrozenFile)
	p.check(os.Truncate(path, 9))
	p.want(p.run("run-2026-01", "a", "a"), stateDamaged, "000 000 000")
	p.check(os.Remove(path))
	p.want(p.run("run-2026-01", "a", "a"), stateUnrecorded, "000 000 000")
}

// The page has the comparison, and links to it, once a compared alert has an outcome or a month is
// unreadable.
func TestComparisonNeedsAnOutcome(t *testing.T) {
	p := newTestBank(t)
	want := func(r *Report, shown bool) {
		t.Helper()
		page := string(r.html())
		if strings.Contains(page, `id="earned"`) != shown || strings.Contains(page, `href="#earned"`) != shown {
			t.Errorf("with %q: want the comparison: %v", p.labels, shown)
		}
	}
	p.labels = "d,SAR"
	want(p.run("run-2026-01", "abcd", "acbd"), false)
	p.labels += " c,cleared"
	want(p.run("run-2026-01", "abcd", "acbd"), true)
	p.check(os.Truncate(filepath.Join(p.dir, "run-2026-01", store.FrozenFile), 9))
	want(p.run("run-2026-02", "x", "x"), true)
}

func TestEarnedFollowsPreviousRuns(t *testing.T) {
	p := newTestBank(t)
	p.run("jan/here", "a", "a")
	p.run("feb/here", "ab", "ab", "jan/here")
	p.want(p.run("mar/here", "abc", "acb", "feb/here"), "001 000 000", "002 000 000", "001 001 001", "002 000 001")
	if e := p.run("jan/here", "a", "a", "mar/here").Earned(); len(e.Months) != 3 {
		t.Errorf("a cycle gives %+v", e)
	}
}

func TestTiesYieldNoJointOnlyAlerts(t *testing.T) {
	r := thirtyAccounts(t, func(int) ledger.Score { return ledger.Score{Initial: 0.2, Final: 0.2} })
	r.limits.MinTurnover = new(0.0)
	if jointOnly(r) != 0 || r.Earned().Total.Both.Pending != 10 {
		t.Errorf("%+v", r.Earned().Total)
	}
}

func TestClearedEarlier(t *testing.T) {
	long.Gate(t)
	for _, c := range []struct{ before, after, want string }{
		{"b,cleared,2026-01-09", "", "a b2026-01-09 c"},
		{"b,cleared,2026-01-15", "", "a b2026-01-15 c"},
		{"", "b,cleared,2026-02", "a b2026-02 c"},
		{"b,cleared", "", "a bundated c"},
		{"b,cleared,2026-03", "", "a c"},
		{"b,cleared b,cleared,2026-03", "", "a c"},
		{"b,cleared,2026-03 b,cleared", "", "a c"},
		{"", "b,cleared", "a c"},
		{"b,cleared", "b,cleared", "a c"},
		{"b,cleared,2026-01", "b,cleared", "a c"},
		{"b,cleared,2026-01", "b,cleared,2026-04", "a c"},
		{"b,cleared,2026-01", "b,SAR", "a c"},
	} {
		for _, first := range []string{"run-2026-03", "local/2026-03"} {
			p := newTestBank(t)
			p.labels = c.before + " x,SAR,2026-01 y,SAR,2026-01 d,cleared,2026-01"
			p.run(first, "xyabcd", "xyabcd")
			p.labels += " " + c.after
			p.wantOpenCases(p.run("local/2026-03", "xyabcd", "yxabcd"), c.want) // corrected data swaps x and y
			p.wantOpenCases(p.run("run-2026-03", "xyabcd", "xyabcd"), c.want)
		}
	}
}

func TestSmallCountsAreAttributedToChance(t *testing.T) {
	p := newTestBank(t)
	p.capacity = 6
	p.run("run-2026-01", "abcdefuvwxyz", "uvwxyzabcdef")
	p.labels = "a,SAR b,SAR c,SAR d,SAR e,SAR f,SAR"
	if v := p.run("run-2026-01", "abcdefuvwxyz", "uvwxyzabcdef").renderer().earnedView(); !v.Chance {
		t.Errorf("6 against a group that nobody has investigated: %+v", v)
	}
	p.labels = ""
	for _, id := range strings.Split("abcdefuvwxyz", "") {
		p.labels += " " + id + ",cleared"
	}
	for reports, id := range strings.Split("abcdefg", "") {
		if v := p.run("run-2026-01", "abcdefuvwxyz", "uvwxyzabcdef").renderer().earnedView(); v.Chance != (reports < 6) {
			t.Errorf("%d against 0: %+v", reports, v)
		}
		p.labels += " " + id + ",SAR"
	}
}

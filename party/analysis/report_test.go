package analysis

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"riskprop/bus/disk"
	"riskprop/party/internal/page/pagetest"
	"riskprop/party/ledger"
	"riskprop/party/ledger/ledgertest"
	"riskprop/party/partytest/long"
)

// sample returns a result with two cases and one withheld score. It embeds text in account ids and
// a label to simulate untrusted input.
func sample(t *testing.T, text string) *Report {
	t.Helper()
	text = strings.Map(func(c rune) rune { // ids cannot contain control characters
		if c < ' ' {
			return -1
		}
		return c
	}, text)
	if runes := []rune(text); len(runes) > 90 {
		text = string(runes[:90])
	}
	quoted := `"` + strings.ReplaceAll(text, `"`, `""`)
	l := read(t, ledgertest.Rules(), quoted+`a",0.8,`+"\n"+quoted+`b",0.1,5`+"\nc,0.2,\nd,0.01,\n",
		quoted+`x",there,`+quoted+`b",here,45,0,`+"\n"+quoted+`a",here,c,here,10,0,`+"\n")
	scores := []ledger.Score{{ID: text + "a", Initial: 0.8, Final: 0.8}, {ID: text + "b", Initial: 0.1, Final: 0.5}, {ID: "c", Initial: 0.2, Withheld: true},
		{ID: "d", Initial: 0.01, Final: 0.01}}
	r := Draft(newResult(Run{Session: "run", Consortium: "e3cb-f2d3", Banks: banks, Delta: []float64{0.5}, Periods: 1,
		LeftOut:    LeftOut{Peers: []Peer{{"there", 3, 0, 2, 1}, {"yonder", 3, 1, 2, 3}}},
		Parameters: map[string]string{"covers": "2026-Q4"}}, l, scores))
	r.labels.ByID = map[string]string{text + "b": "layer" + text}
	return r
}

// Accounts that the bank has already reported are neither true nor false positives.
func TestJudgeIgnoresReportedAccounts(t *testing.T) {
	scores := []ledger.Score{{ID: "a", Final: 0.8}, {ID: "b", Final: 0.1}, {ID: "c", Final: 0.2}}
	q := Judge(scores, map[string]string{"a": ledger.Reported, "b": "layer"})
	if q.Curve.AtFifth() != 0.5 || len(q.Found) != 1 {
		t.Errorf("%+v", q)
	}
}

// Account b moves from 3rd to 2nd because c's joint score is withheld. This must not be presented
// as a benefit of the joint run.
func TestWithheldScoresAreNoGain(t *testing.T) {
	r := sample(t, "")
	if b, _ := r.Find("b"); b.Rank != 2 || b.RankAlone != 3 || r.placeAlone(b) != 2 || r.Story() != "" {
		t.Errorf("%+v: place %d, %q", b, r.placeAlone(b), r.Story())
	}
}

// TestReport checks the HTML report's text and accessibility.
func TestReport(t *testing.T) {
	text := pagetest.Read(t, sample(t, "").html()).Text
	for _, want := range []string{
		"Most payments with yonder were excluded: 4 of 7", "2 open cases 3 new alerts 0 repeated",
		"x at there → b", "Ask there about x", "x there 45.00", "0.4450 from other banks",
		"c new 10.00 0.00 It received 10 from the customer a (score 0.80).", "Its joint score is withheld",
		"1 only here, 2 only there, 3 with different amounts",
		"withheld for that reason: 1.", "None 3 One 1 Two 0", "Reporting period 2026-Q4", "e3cb-f2d3",
		"Payments from outside are included with a score of 0",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("the page does not say %q: %s", want, text)
		}
	}
	pagetest.Check(t, sample(t, "").html())
	if strings.Contains(strings.ToLower(text), "known") {
		t.Error("the page says known, which in scores.csv means something else than in labels.csv")
	}
	single := sample(t, "")
	single.Run.Session, single.Run.Delta = "", []float64{0.8000000000001819}
	pagetest.Check(t, single.html())
	text = pagetest.Read(t, single.html()).Text
	if strings.Contains(text, "Disclosure") || !strings.Contains(text, "δ of each iteration 0.8 Rules") {
		t.Errorf("a bank alone learns nothing about others, and δ is 0.8: %s", text)
	}
	l := read(t, ledger.Rules{}, "", "")
	pagetest.Check(t, Draft(newResult(Run{Delta: []float64{0.5}, Periods: 1}, l,
		nil)).html()) // a bank without accounts
}

// The explanation must cover risk from other banks that arrives indirectly, through another of the
// bank's customers.
func TestReasonThroughOwnBank(t *testing.T) {
	r := sample(t, "")
	a := Account{Score: ledger.Score{ID: "c", Final: 0.5}, Rank: 1, OtherBanks: 0.5, Income: 10, List: New}
	if got := strings.Join(r.Reasons(a), " "); !strings.Contains(got, "10 from the customer a ") ||
		!strings.Contains(got, "other banks raised") {
		t.Error(got)
	}
}

func TestExplanationShowsAllScoreComponents(t *testing.T) {
	a := Account{Score: ledger.Score{Initial: 0.3, Final: 1}, Self: 0.2, OwnBank: 0.35, OtherBanks: 0.45}
	r := sample(t, "")
	got := regexp.MustCompile(`\d\.\d+`).FindAllString(r.explainer().rankLine(a)+r.explainer().explainScore(a), -1)
	if want := []string{"0.3000", "1.0000", "0.2000", "0.3500", "0.4500", "1.0000"}; !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}

// Payments from non-member banks must be listed as excluded only if Rules.Outside is false.
func TestOutsidePaymentsFollowRules(t *testing.T) {
	for included, want := range map[bool]int{true: 0, false: 1} {
		l := read(t, ledger.Rules{Outside: included}, "a,0.5,\n", "x,elsewhere,a,here,10,0,\n")
		r := Draft(newResult(Run{Banks: banks, Delta: []float64{0.5}, Periods: 1}, l, []ledger.Score{{ID: "a",
			Initial: 0.5, Final: 0.5}}))
		name := "rows with payments from non-participating banks, which " + outsideTreatment(r.Run.Rules)
		if r.Run.LeftOut.FromOutside != want || !slices.Contains(r.renderer().rowCounts(), row{name, "1"}) {
			t.Errorf("outside counts: %t, %+v, %+v", included, r.Run.LeftOut, r.renderer().rowCounts())
		}
	}
}

// Untrusted text must be displayed literally, even in a real browser, and must not alter the
// report's HTML structure.
func TestReportEscapesUntrustedText(t *testing.T) {
	harmless, hostile := sample(t, strings.Repeat("x", 90)).html(), sample(t, pagetest.Hostile).html()
	if !slices.Equal(pagetest.Read(t, harmless).Elements, pagetest.Read(t, hostile).Elements) || bytes.Contains(hostile, []byte("\u202e")) {
		t.Error("text from outside has changed the page")
	}
	if text := pagetest.Browse(t, hostile); !strings.Contains(text, "&lt;script&gt;alert") {
		t.Errorf("the browser shows %s", text)
	}
}

// Size must return between one and two times the actual size of the result files, including the
// originals. The scores are random, because regular ones would compress far better than real ones.
func TestSize(t *testing.T) {
	long.Gate(t)
	const many = 30_000
	var accounts, transactions strings.Builder
	var scores []ledger.Score
	rng := rand.New(rand.NewPCG(1, 2))
	for i := range many {
		id := fmt.Sprintf("NL91ABNA%010d", i)
		score := ledger.Score{ID: id, Initial: rng.Float64(), Final: rng.Float64()}
		fmt.Fprintf(&accounts, "%s,%v,\n", id, score.Initial)
		fmt.Fprintf(&transactions, "x%d,there,%s,here,10,0,\n", i, id)
		scores = append(scores, score)
	}
	l := read(t, ledger.Rules{}, accounts.String(), transactions.String())
	dir := t.TempDir()
	if err := Draft(newResult(Run{Banks: banks, Delta: []float64{0.5}, Periods: 1}, l, scores)).Write(dir); err != nil {
		t.Fatal(err)
	}
	files, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	var size int64
	for _, file := range files {
		info, err := file.Info()
		if err != nil {
			t.Fatal(err)
		}
		size += info.Size()
	}
	if most := Size(many); size > most || 2*size < most {
		t.Errorf("%d accounts: the files have %d bytes, and Size is %d", many, size, most)
	}
}

// thirtyAccounts returns a result with 30 accounts, the last of which received a payment from
// another bank.
func thirtyAccounts(t *testing.T, score func(i int) ledger.Score) *Report {
	t.Helper()
	var accounts strings.Builder
	var scores []ledger.Score
	for i := range 30 {
		s := score(i)
		s.ID = fmt.Sprintf("a%02d", i)
		fmt.Fprintf(&accounts, "%s,%v,\n", s.ID, s.Initial)
		scores = append(scores, s)
	}
	l := read(t, ledgertest.Rules(), accounts.String(), "x,there,a29,here,10,0,\n")
	return Draft(newResult(Run{Session: "run", Banks: banks, Delta: []float64{0.5}, Periods: 1}, l, scores))
}

func TestReportSeparatesThousandsInCounts(t *testing.T) {
	r := thirtyAccounts(t, func(int) ledger.Score { return ledger.Score{Initial: 0.5, Final: 0.5} })
	r.Run.AlertShare = 0.1
	r.Run.Opened = 12345
	if want := "12,345 joint scores"; !strings.Contains(string(r.html()), want) {
		t.Errorf("the report is missing %q", want)
	}
}

// When most scores are zero, those accounts tie at a high rank. If one gains a score in the joint
// run, it must still count as a joint-only alert.
func TestJointOnlyAmongZeroScores(t *testing.T) {
	r := thirtyAccounts(t, func(i int) ledger.Score { return map[int]ledger.Score{0: {Initial: 1, Final: 1}, 29: {Final: 0.5}}[i] })
	if jointOnly(r) != 1 || r.Story() != "a29 rises from last to 2nd of 30 when the banks work together" {
		t.Errorf("%d unseen; %s", jointOnly(r), r.explainer().ranks(r.Accounts[1]))
	}
}

// An account that moves up only because other scores are withheld must not count as a joint-only
// alert.
func TestJointOnlyIgnoresWithheldScores(t *testing.T) {
	r := thirtyAccounts(t, func(i int) ledger.Score {
		x := float64(30-i) / 100
		switch {
		case i < 5:
			return ledger.Score{Initial: x, Withheld: true}
		case i == 29:
			return ledger.Score{Initial: x, Final: 0.5}
		}
		return ledger.Score{Initial: x, Final: x}
	})
	if r.limits.MinTurnover = new(0.0); jointOnly(r) != 1 {
		t.Errorf("%d unseen", jointOnly(r))
	}
}

func content(t *testing.T, file disk.File) []byte {
	t.Helper()
	text := bytes.NewBuffer(file.Data)
	if file.Text != nil {
		if err := file.Text(text); err != nil {
			t.Fatal(err)
		}
	}
	return text.Bytes()
}

// Find must still work after a caller reorders or shortens the exported Accounts field.
func TestFindSearchesTheAccounts(t *testing.T) {
	r := sample(t, "")
	r.Cases()
	slices.Reverse(r.Accounts)
	removed := r.Accounts[0].ID
	r.Accounts = r.Accounts[1:]
	for _, want := range r.Accounts {
		if got, _ := r.Find(want.ID); got.ID != want.ID {
			t.Errorf("found %q for %q", got.ID, want.ID)
		}
	}
	if _, found := r.Find(removed); found {
		t.Errorf("found %q, which was removed", removed)
	}
}

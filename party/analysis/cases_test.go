package analysis

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"riskprop/party/bank/store"
	"riskprop/party/config"
	"riskprop/party/human"
	"riskprop/party/internal/page/pagetest"
	"riskprop/party/ledger"
	"riskprop/party/ledger/ledgertest"
	"riskprop/party/partytest/long"
	"riskprop/schema"
)

// monthlyResult returns a result for the period covers, in which ids are ranked in the order given.
func monthlyResult(t *testing.T, covers string, ids ...string) *Report {
	t.Helper()
	var accounts string
	var scores []ledger.Score
	for i, id := range ids {
		x := 0.9 / float64(1+2*i)
		accounts, scores = accounts+fmt.Sprintf("%s,%v,100\n", id, x), append(scores, ledger.Score{ID: id, Initial: x, Final: x})
	}
	run := Run{Session: "run", Banks: banks, Delta: []float64{0.5}, Periods: 1, Parameters: map[string]string{"covers": covers}}
	return Draft(newResult(run, read(t, ledgertest.Rules().Itemized(), accounts, ""), scores))
}

func TestFollow(t *testing.T) {
	dir := t.TempDir()
	for name, r := range map[string]*Report{
		"z": monthlyResult(t, "2026-09", "b"), "october": monthlyResult(t, "2026-10", "nl91abna0417164300", "007", "b"),
		"december": monthlyResult(t, "2026-12", "b"), "quarter": monthlyResult(t, "2026-Q1", "strange"),
	} {
		if err := r.Write(filepath.Join(dir, name)); err != nil {
			t.Fatal(err)
		}
	}
	r := monthlyResult(t, "2026-11", "b", "NL91ABNA0417164300", "007")
	found := r.FindPrevious(dir)
	if err := r.Follow(found); err != nil || found != filepath.Join(dir, "october") {
		t.Fatal(found, err)
	}
	var got []string
	for _, e := range r.renderer().report().Table {
		got = append(got, fmt.Sprintf("%s/%d", e.Status, e.PreviousRank))
	}
	if fmt.Sprint(got) != "[new/3 repeated/1 /2]" { // IBANs match despite case, which may vary by protocol
		t.Error(got)
	}
	for name, r := range map[string]*Report{"december": r, "quarter": r, "october": monthlyResult(t, "2026-11", "b",
		"7")} {
		if r.Follow(filepath.Join(dir, name)) == nil {
			t.Errorf("%s is accepted, though it is later, has other accounts, or has leading zeros that were lost", name)
		}
	}
	if found := monthlyResult(t, "2026-Q4", "b").FindPrevious(dir); found != "" {
		t.Errorf("a run without a month follows %s", found)
	}
}

// If a month has several runs, FindPrevious picks the one that --month selects, regardless of
// session names.
func TestFindPreviousPicksCurrentRunOfMonth(t *testing.T) {
	dir := t.TempDir()
	for session, maxRuns := range map[string]string{"run-2026-10-old": "1", "run-2026-10-fixed": "2"} {
		r := monthlyResult(t, "2026-10", "b")
		r.Run.Session = session
		r.Run.Parameters["max_runs"] = maxRuns
		if err := r.Write(filepath.Join(dir, session)); err != nil {
			t.Fatal(err)
		}
	}
	r := monthlyResult(t, "2026-11", "b")
	_, current, err := (&config.Party{Name: r.Run.Bank, Data: "data", Scores: dir}).Results("2026-10")
	if found := r.FindPrevious(dir); err != nil || found != current || filepath.Base(found) != "run-2026-10-fixed" {
		t.Errorf("%s and %s: %v", found, current, err)
	}
}

// The page caps the number of cases, accounts and payments shown, so this input is the worst case
// for its size: ids have the maximum length, and each alert forms its own case with more
// counterparties than are shown.
func TestPageStaysSmall(t *testing.T) {
	long.Gate(t)
	const accounts, alerts, partners = 1100, 200, 30
	id := func(kind string, i int) string { return fmt.Sprintf("%s%0*d", kind, ledger.MaxID-1, i) }
	var rows, payments strings.Builder
	var scores []ledger.Score
	outcomes := make(map[string]string)
	for i := range accounts {
		fmt.Fprintf(&rows, "%s,0.5,1234567\n", id("a", i))
		scores = append(scores, ledger.Score{ID: id("a", i), Initial: 0.5, Final: 0.9 - float64(i)/1e4})
		if i%2 == 0 {
			outcomes[id("a", i)] = ledger.Reported
		}
		for j := range partners * min(1, max(0, alerts-i)) {
			fmt.Fprintf(&payments, "%s,there,%s,here,1234567.89,%d,transfer\n", id("x", i*partners+j/2), id("a", i), j%3)
			fmt.Fprintf(&payments, "%s,here,%s,yonder,1234567.89,%d,transfer\n", id("a", i), id("y", i*partners+j/2), j%3)
		}
	}
	r := Draft(newResult(Run{Session: "run", Banks: banks, Delta: []float64{0.5}, Periods: 3},
		read(t, ledgertest.Rules().Itemized(), rows.String(), payments.String()), scores))
	r.labels.Outcomes = outcomes
	if size := len(r.html()); len(r.Cases()) != alerts || len(r.renderer().report().Table) != DefaultTop || size > 5e6 {
		t.Errorf("%d cases, %d bytes", len(r.Cases()), size)
	}
}

// A case asks about a shop only if the alert paid it much more than its other customers did.
func TestAsk(t *testing.T) {
	for paid, want := range map[int]int{60: 0, 9000: 1} {
		accounts, payments := "mule,1,\n", fmt.Sprintf("mule,here,shop,there,%d,0,\n", paid)
		for i := range 12 {
			accounts, payments = accounts+fmt.Sprintf("c%d,0,\n", i), payments+fmt.Sprintf("c%d,here,shop,there,50,0,\n", i)
		}
		list := Draft(Alone(read(t, ledgertest.Rules().Itemized(), accounts, payments), banks, []float64{0.5})).Cases()
		if len(list) != 1 || len(list[0].Ask) != want || len(list[0].Counterparties) != 1 {
			t.Errorf("%d: %+v", paid, list)
		}
	}
}

// A counterparty's note mentions smaller sums only if other customers really paid it less.
func TestNoteOnSums(t *testing.T) {
	for _, c := range []struct {
		others, each int
		smaller      bool
	}{{2, 9000, false}, {12, 9000, false}, {12, 50, true}} {
		accounts, payments := "mule,1,\n", "mule,here,shop,there,9000,0,\n"
		for i := range c.others {
			accounts, payments = accounts+fmt.Sprintf("c%d,0,\n", i), payments+fmt.Sprintf("c%d,here,shop,there,%d,0,\n", i, c.each)
		}
		list := Draft(Alone(read(t, ledgertest.Rules().Itemized(), accounts, payments), banks, []float64{0.5})).Cases()
		if note := list[0].Counterparties[0].Note(); note == "" || strings.Contains(note, "smaller") != c.smaller {
			t.Errorf("%+v: %q", c, note)
		}
	}
}

// When a ring has more mules than the alert limit, the surplus mules must not make their common
// payer look like an ordinary employer.
func TestRingLargerThanAlertLimit(t *testing.T) {
	var accounts, payments string
	var scores []ledger.Score
	for i := range 100 {
		s := ledger.Score{ID: fmt.Sprint("c", i), Initial: 0.01, Final: 0.01}
		payer := "employer"
		if i < 30 {
			s.Final, payer = 0.9-float64(i)/1000, "herder"
		}
		accounts, payments = accounts+s.ID+",0.01,\n", payments+fmt.Sprintf("%s,there,%s,here,9000,0,\n", payer, s.ID)
		scores = append(scores, s)
	}
	l := read(t, ledgertest.Rules().Itemized(), accounts, payments)
	list := Draft(newResult(Run{Banks: banks, Delta: []float64{0.5}, Periods: 1}, l, scores)).Cases()
	if len(list) != 1 || len(list[0].Alerts) != 10 || len(list[0].Ask) != 1 || list[0].Counterparties[0].Payer.Suspects != 20 {
		t.Errorf("%+v", list)
	}
}

// With either method, bob has a single case in the built-in example, which asks about alice's mule
// and two accounts at charlie.
func TestExampleCase(t *testing.T) {
	for _, method := range []string{schema.Flow, schema.Neighbourhood} {
		list := exampleResult(t, config.Parameters{Method: method}).Cases()
		const want = "[{alice true [NL-ALICE-0017]} {charlie true [NL-CHARLIE-0012 NL-CHARLIE-0029]}]"
		if len(list) != 1 {
			t.Fatalf("%s: %d cases", method, len(list))
		}
		if slices.Sort(list[0].Ask[1].Accounts); fmt.Sprint(list[0].Ask) != want {
			t.Errorf("%s: %v", method, list[0].Ask)
		}
	}
}

func TestRoute(t *testing.T) {
	var fan string
	for i := range 40 {
		fan += fmt.Sprintf("x%d,there,a,here,900,0,\n", i)
	}
	fan += "a,here,y,far,20000,0,\na,here,z,there,15000,0,\na,here,s,yonder,5,0,"
	for payments, want := range map[string][2]string{
		"":  {"", ""},
		fan: {"40 accounts at there", "2 accounts at far and there (> 99 %) and 1 other"},

		",,a,here,100,0,\na,here,,,100,0,withdrawal":       {"own funds", "cash"},
		",,a,here,50,0,\nx,there,a,here,50,0,":             {"own funds (50 %) and x at there", ""},
		"a,here,N/A,far,100,0,\na,here,,,100,0,withdrawal": {"", "cash (50 %) and unnamed accounts"},
	} {
		r := Draft(Alone(read(t, ledgertest.Rules().Itemized(), "a,1,\n", payments), banks, []float64{0.5}))
		if from, through, to := r.Cases()[0].Route(); [2]string{from, to} != want || through != "a" {
			t.Errorf("%q, %q, %q; want %q", from, through, to, want)
		}
	}
}

// Random cases always produce a well-formed page with no broken links.
func TestRandomPages(t *testing.T) {
	random := rand.New(rand.NewPCG(26, 1))
	for round := range max(8, long.Count(40)) { // 8 rounds cover each set of rules at least twice
		own := 1 + random.IntN(60)
		var accounts, payments string
		var scores []ledger.Score
		for i := range own {
			s := ledger.Score{ID: fmt.Sprint("a", i), Initial: float64(random.IntN(3)) / 2, Withheld: random.IntN(8) == 0}
			if !s.Withheld {
				s.Final = float64(random.IntN(5)) / 4
			}
			accounts, scores = accounts+fmt.Sprintf("%s,%v,\n", s.ID, s.Initial), append(scores, s)
		}
		for range random.IntN(3 * own) {
			ends := []string{fmt.Sprintf("a%d,here", random.IntN(own)), fmt.Sprintf("a%d,here", random.IntN(own)),
				fmt.Sprintf("x%d,there", random.IntN(30)), "N/A,far", ","}
			ends = []string{ends[0], ends[1+random.IntN(4)]}
			first := random.IntN(2)
			payments += fmt.Sprintf("%s,%s,%d,0,withdrawal\n", ends[first], ends[1-first], 1<<random.IntN(16))
		}
		rules := ledger.Rules{OwnFunds: true, Reconcile: round%2 == 0, Neighbourhood: round%4 == 0, Itemize: true}
		r := Draft(newResult(Run{Session: "run", Banks: banks, Delta: []float64{0.5}, Periods: 1}, read(t, rules,
			accounts, payments), scores))
		r.limits.Alerts = round
		page := r.html()
		if pagetest.Check(t, page); bytes.Contains(page, []byte("NaN ")) || bytes.Contains(page, []byte("%!")) || t.Failed() {
			t.Fatalf("round %d:\n%s%s", round, accounts, payments)
		}
	}
}

func TestMoney(t *testing.T) {
	for x, want := range map[float64]string{
		0: "0.00 0 0", 65.93: "65.93 65.93 65.93", 999.996: "1,000.00 1,000 999.996", 84720: "84,720.00 84,720 84720",
		1234567.8: "1,234,567.80 1,234,568 1234567.8",
	} {
		if got := human.Money(x) + " " + human.Roughly(x) + " " + plainAmount(x); got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
}

// An outcome for an unknown id causes a warning. Otherwise a typo would silently leave the alert
// open.
func TestUnknownAccountWithAnOutcome(t *testing.T) {
	l := read(t, ledger.Rules{}, "007001,0.5,\n", "")
	for _, label := range []string{ledger.Reported, ledger.Cleared} {
		dir := t.TempDir()
		err := os.WriteFile(filepath.Join(dir, store.LabelsFile), []byte("id,label\n7001,"+label+"\n"), 0o600)
		if err != nil {
			t.Fatal(err)
		}
		labels, err := ReadLabels(dir, l)
		if err != nil || len(labels.Warnings) != 1 || !strings.Contains(labels.Warnings[0].Detail, "7001") {
			t.Errorf("%s: %q, %v", label, labels.Warnings, err)
		}
	}
}

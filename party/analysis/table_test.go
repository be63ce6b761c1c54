package analysis

import (
	"bytes"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"riskprop/exampledata"
	"riskprop/party/ledger"
	"riskprop/party/ledger/ledgertest"
	"riskprop/party/propagate/plain"
)

// banks lists the member banks of the small test fixtures.
var banks = []string{"here", "there", "yonder"}

// read parses the ledger of bank "here" from CSV rows without headers.
func read(t *testing.T, rules ledger.Rules, accounts, transactions string) *ledger.Ledger {
	t.Helper()
	l, err := ledgertest.Read(rules, "here", banks,
		ledger.File{Name: "A.csv", Data: []byte("id,risk_score,own_funds\n" + accounts)},
		ledger.File{Name: "T.csv", Data: []byte("id_source,bank_source,id_destination,bank_destination,amount,period,kind\n" + transactions)})
	if err != nil {
		t.Fatal(err)
	}
	return l
}

// TestStory checks the analysis of an account in the built-in example's laundering chain.
func TestStory(t *testing.T) {
	var ledgers []*ledger.Ledger
	for _, f := range exampledata.Folders() {
		l, err := ledgertest.Read(ledger.Rules{}, f.Bank, []string{"alice", "bob", "charlie"},
			ledger.File{Data: f.Accounts}, ledger.File{Data: f.Transactions})
		if err != nil {
			t.Fatal(err)
		}
		ledgers = append(ledgers, l)
	}
	run := Run{Session: "run", Delta: []float64{0.5, 0.5, 0.5}, Periods: 3}
	r := Draft(newResult(run, ledgers[1], plain.Propagate(ledgers, run.Delta, run.Periods)[1].Scores))
	a := r.Accounts[1]
	if a.ID != "NL-BOB-0008" || a.Rank != 2 || a.RankAlone != 40 || a.Percentile != 95 || a.List != New || a.ForeignPayers != 4 ||
		a.MainBank != "alice" || !(math.Abs(a.MainShare-0.95) <= 0.01) || a.OtherBanks < 0.99*a.Final {
		t.Errorf("%+v", a)
	}
	if got := r.Story(); got != "NL-BOB-0008 rises from last to 2nd of 40 when the banks work together" {
		t.Error(got)
	}
}

// The test uses one iteration with δ = 0.5, so the expected score components follow directly from
// the payments.
func TestScoreComponents(t *testing.T) {
	l := read(t, ledgertest.Rules(), "a,0.8,\nb,0.4,50\nc,0,\nd,0.6,\n",
		"a,here,b,here,25,0,\nx,there,b,here,25,0,\nx,there,c,here,10,0,\na,here,d,here,5,0,wages\n")
	scores := []ledger.Score{{ID: "a", Initial: 0.8, Final: 0.8}, {ID: "b", Initial: 0.4, Final: 0.525},
		{ID: "c", Final: 0.25}, {ID: "d", Initial: 0.6, Withheld: true}}
	run := Run{Delta: []float64{0.5}, Periods: 1}
	table := table(newNetwork(l.Compact(), run), scores, run)
	for i, want := range []struct {
		id                     string
		rank, alone            int
		self, ownBank, foreign float64
		list                   List
	}{
		{"a", 1, 1, 0.8, 0, 0, Known},
		{"b", 2, 3, 0.3, 0.1, 0.125, Known}, // income is half own funds and a quarter each from a and x
		{"c", 3, 4, 0, 0, 0.25, New},
		{"d", 0, 2, 0.3, 0.4, 0, ""}, // final score is withheld
	} {
		a := table[i]
		if a.ID != want.id || a.Rank != want.rank || a.RankAlone != want.alone || a.List != want.list ||
			!(math.Abs(a.Self-want.self)+math.Abs(a.OwnBank-want.ownBank)+math.Abs(a.OtherBanks-want.foreign) <= 1e-11) {
			t.Errorf("%+v, want %+v", a, want)
		}
	}
	if b := table[1]; b.ForeignPayers != 1 || b.MainBank != "here" || b.MainShare != 0.25 {
		t.Errorf("%+v", b)
	}
}

// Scores that differ only by rounding errors from the encrypted computation must share a rank.
func TestRanks(t *testing.T) {
	r := newRanking([]float64{0.5, 0.25, 0.25 + 1e-11, 0.1})
	for score, want := range map[float64][2]int{0.5: {1, 3}, 0.25: {2, 1}, 0.1: {4, 0}} {
		if rank, lower := r.of(score); rank != want[0] || lower != want[1] {
			t.Errorf("%v ranks %d, with %d below it", score, rank, lower)
		}
	}
	for rank, want := range map[int]string{1: "1st", 2: "2nd", 3: "3rd", 4: "4th", 11: "11th", 12: "12th", 21: "21st", 113: "113th", 200: "last"} {
		if got := ordinal(rank, 200); got != want {
			t.Errorf("%d is %s", rank, got)
		}
	}
}

// In scores.csv, the score components must add up exactly. The file must be readable by
// ParseScores, and must contain no spreadsheet formulas or other banks' account ids.
func TestScoresFileFormat(t *testing.T) {
	l := read(t, ledger.Rules{}, "=1+2,0.3,\n'a,0.1,\nw,0.2,\n", "secret,there,=1+2,here,3,0,\n'a,here,=1+2,here,7,0,\n")
	scores := []ledger.Score{{ID: "'a", Initial: 0.1, Final: 0.05}, {ID: "=1+2", Initial: 0.3, Final: 1. / 3}, {ID: "w", Initial: 0.2, Withheld: true}}
	var written bytes.Buffer
	run := Run{Delta: []float64{0.5}, Periods: 1}
	if err := writeScores(&written, Run{}, table(newNetwork(l.Compact(), run), scores, run)); err != nil {
		t.Fatal(err)
	}
	text := written.Bytes()
	const want = "id,initial_score,risk_score,rise,rank,rank_alone,percentile,part_self,part_own_bank,part_other_banks,foreign_payers,main_payer_bank,main_payer_share,list,amount_in,amount_out\n" +
		"'=1+2,0.300000000000,0.333333333333,0.033333333333,1,1,50.00,0.150000000000,0.035000000000,0.148333333333,1,here,0.7000,known,10,0\n" +
		"''a,0.100000000000,0.050000000000,-0.050000000000,2,3,0.00,0.050000000000,0.000000000000,0.000000000000,0,,,known,0,7\n" +
		"w,0.200000000000,,,,2,,0.100000000000,0.000000000000,,0,,,,0,0\n"
	if string(text) != want {
		t.Errorf("got\n%s\nwant\n%s", text, want)
	}
	back, err := ledger.ParseScores(ledger.File{Name: "S.csv", Data: text})
	if err != nil || len(back) != 3 || back[0].ID != "'a" || back[1].ID != "=1+2" || !back[2].Withheld {
		t.Errorf("%+v, %v", back, err)
	}
	if strings.Contains(string(text), "secret") {
		t.Error("the file names an account of another bank")
	}
}

// The rounded components must add up to the rounded total.
func TestApportion(t *testing.T) {
	if got := apportion(0.1, 0.1/3, 0.1/3, 0.1/3); !slices.Equal(got, []string{"0.0334", "0.0333", "0.0333"}) {
		t.Errorf("%q", got)
	}
}

// The correlation is 1 for identical rankings and -1 for reversed ones. Tied accounts get the mean
// of their positions.
func TestCorrelation(t *testing.T) {
	for want, second := range map[string][4]int{"1.000": {1, 2, 3, 4}, "-1.000": {4, 3, 2, 1}, "0.949": {1, 2, 2, 4},
		"none": {1, 1, 1, 1}} {
		var list []Move
		for i, rank := range second {
			list = append(list, Move{Ranks: [2]int{i + 1, rank}})
		}
		got := "none"
		if c := correlation(list); c != nil {
			got = fmt.Sprintf("%.3f", *c)
		}
		if got != want {
			t.Errorf("%v: %s, want %s", second, got, want)
		}
	}
}

// Rebuilding a result from an already populated Run, as the explain command does, must preserve the
// ranks and the withheld count.
func TestRebuildResultFromPopulatedRun(t *testing.T) {
	r := sample(t, "")
	var scores []ledger.Score
	for _, a := range r.Accounts {
		scores = append(scores, a.Score)
	}
	again := Draft(newResult(r.Run, r.ledger, scores))
	if got, want := again.explainer().ranks(again.Accounts[0]), r.explainer().ranks(r.Accounts[0]); got != want || again.Run.Withheld != 1 {
		t.Errorf("%s, want %s; %d scores are withheld, not 1", got, want, again.Run.Withheld)
	}
}

// Comparing two runs must report differences in min_sources and in the excluded payment kinds.
func TestSettingsDifferences(t *testing.T) {
	minSources := func(k string) map[string]string {
		return Run{Session: "run", Parameters: map[string]string{"min_sources": k}}.settings()
	}
	if got, want := differences(minSources("0"), minSources("3")), []Difference{{"min_sources", "0", "3"}}; !slices.Equal(got, want) {
		t.Errorf("%s, want %s", got, want)
	}
	leaveOut := func(kinds ...string) map[string]string { return Run{Rules: ledger.Rules{LeaveOut: kinds}}.settings() }
	if got, want := differences(leaveOut(), leaveOut("wages")), []Difference{{"left out", "none", "wages"}}; !slices.Equal(got, want) {
		t.Errorf("%s, want %s", got, want)
	}
}

// When the joint score is withheld, Explain must still show the score and rank computed from the
// bank's own data.
func TestExplainWithheld(t *testing.T) {
	r := sample(t, "")
	const want = "c: 0.2000 before. The final score is withheld, since it could reveal that of an account at another bank. Alone, it ranks 2nd of 4 with 0.5000.\n"
	if got := r.Explain(r.Accounts[3]); !strings.HasPrefix(got, want) {
		t.Errorf("%s, want %s", got, want)
	}
}

// Every account that enters the top of the ranking must be listed, even if it previously had a high
// rank because all zero scores tie.
func TestCompareRanksListsNewEntries(t *testing.T) {
	var scores [2][]ledger.Score
	for i := range 1000 {
		id := fmt.Sprint("a", i)
		scores[0] = append(scores[0], ledger.Score{ID: id})
		scores[1] = append(scores[1], ledger.Score{ID: id, Final: float64(max(0, 15-i)) / 100})
	}
	c := compareRanks([2]Run{}, scores)
	if c.Top != 100 || len(c.Left) != 0 || len(c.Entered) != 15 || c.Entered[14] != (Move{"a14", [2]int{1000, 15}}) {
		t.Errorf("%+v", c)
	}
}

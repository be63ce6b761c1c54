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
	"riskprop/party/plain"
)

// banks are those of small examples; read returns the ledger of one of them, here, from the lines
// of its files.
var banks = []string{"here", "there", "yonder"}

func read(t *testing.T, rules ledger.Rules, accounts, transactions string) *ledger.Ledger {
	t.Helper()
	l, err := ledger.Read(rules, "here", banks, ledger.File{Name: "A.csv", Data: []byte("id,risk_score,own_funds\n" + accounts)},
		ledger.File{Name: "T.csv", Data: []byte("id_source,bank_source,id_destination,bank_destination,amount,period,kind\n" + transactions)})
	if err != nil {
		t.Fatal(err)
	}
	return l
}

// TestStory looks at an account on the launderers' path of the built-in example.
func TestStory(t *testing.T) {
	var ledgers []*ledger.Ledger
	for _, f := range exampledata.Folders() {
		l, err := ledger.Read(ledger.Rules{}, f.Bank, []string{"alice", "bob", "charlie"}, ledger.File{Data: f.Accounts}, ledger.File{Data: f.Transactions})
		if err != nil {
			t.Fatal(err)
		}
		ledgers = append(ledgers, l)
	}
	run := Run{Session: "run", Delta: []float64{0.5, 0.5, 0.5}, Periods: 3}
	r := newResult(run, ledgers[1], plain.Propagate(ledgers, run.Delta, run.Periods)[1].Scores)
	a := r.Accounts[1]
	if a.ID != "NL-BOB-0008" || a.Rank != 2 || a.RankAlone != 40 || a.Percentile != 95 || a.List != New || a.ForeignPayers != 4 ||
		a.MainBank != "alice" || !(math.Abs(a.MainShare-0.95) <= 0.01) || a.OtherBanks < 0.99*a.Final {
		t.Errorf("%+v", a)
	}
	if got := r.Story(); got != "NL-BOB-0008 rises from last to 2nd of 40 when the banks work together" {
		t.Error(got)
	}
}

// TestParts: after one iteration with δ = 0.5, the parts of a score can be seen from the payments.
func TestParts(t *testing.T) {
	l := read(t, ledger.DefaultRules(), "a,0.8,\nb,0.4,50\nc,0,\nd,0.6,\n",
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
		{"b", 2, 3, 0.3, 0.1, 0.125, Known}, // half its own funds, a quarter each from a and x
		{"c", 3, 4, 0, 0, 0.25, New},
		{"d", 0, 2, 0.3, 0.4, 0, ""}, // whose final score nobody knows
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

// TestRanks: scores that differ only by the rounding of the encryption have the same rank.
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

// TestFormat: the file adds up to the last digit, is read by those who know only its first columns,
// and holds no formula that a program for tables would compute, and no account of another bank.
func TestFormat(t *testing.T) {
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

// TestApportion: rounded parts add up to the rounded sum.
func TestApportion(t *testing.T) {
	if got := apportion(0.1, 0.1/3, 0.1/3, 0.1/3); !slices.Equal(got, []string{"0.0334", "0.0333", "0.0333"}) {
		t.Errorf("%q", got)
	}
}

// TestCorrelation: 1 for the same order, -1 for the opposite one; equal ranks share their places.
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

// TestReadAgain: explain completes a run that has been described before, and ranks as the report
// does.
func TestReadAgain(t *testing.T) {
	r := sample(t, "")
	var scores []ledger.Score
	for _, a := range r.Accounts {
		scores = append(scores, a.Score)
	}
	again := newResult(r.Run, r.ledger, scores)
	if got, want := again.explainer().ranks(again.Accounts[0]), r.explainer().ranks(r.Accounts[0]); got != want || again.Run.Withheld != 1 {
		t.Errorf("%s, want %s; %d scores are withheld, not 1", got, want, again.Run.Withheld)
	}
}

// TestOtherSources: runs that withhold different scores have not the same parameters.
func TestOtherSources(t *testing.T) {
	least := func(k string) map[string]string {
		return Run{Session: "run", Parameters: map[string]string{"min_sources": k}}.settings()
	}
	if got, want := differences(least("0"), least("3")), []Difference{{"min_sources", "0", "3"}}; !slices.Equal(got, want) {
		t.Errorf("%s, want %s", got, want)
	}
	leaveOut := func(kinds ...string) map[string]string { return Run{Rules: Rules{LeaveOut: kinds}}.settings() }
	if got, want := differences(leaveOut(), leaveOut("wages")), []Difference{{"left out", "none", "wages"}}; !slices.Equal(got, want) {
		t.Errorf("%s, want %s", got, want)
	}
}

// TestExplainWithheld: what the bank knows alone is not withheld.
func TestExplainWithheld(t *testing.T) {
	r := sample(t, "")
	const want = "c: 0.2000 before. The final score is withheld, since it could reveal that of an account at another bank. Alone, it ranks 2nd of 4 with 0.5000.\n"
	if got := r.Explain(r.Accounts[3]); !strings.HasPrefix(got, want) {
		t.Errorf("%s, want %s", got, want)
	}
}

// TestMoves: all who have entered the head are named, also if they come from the high rank that
// all scores of 0 share.
func TestMoves(t *testing.T) {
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

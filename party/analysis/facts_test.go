package analysis_test

import (
	"fmt"
	"math"
	"path/filepath"
	"strings"
	"testing"

	"riskprop/party/analysis"
	"riskprop/party/bank/store"
	"riskprop/party/config"
	"riskprop/party/ledger"
	"riskprop/schema"
)

// outlierBooks returns a bank whose account m is an outlier in four behaviours.
func outlierBooks() *books {
	b := newBooks()
	for i := range 4 { // too few customers for any behaviour to be flagged as unusual
		c := customer(fmt.Sprint("c", i))
		b.scores[c.ID] = 0
		b.pay(elsewhere("employer"), c, 100)
	}
	m := customer("m")
	b.scores[m.ID] = 0.8
	b.pay(cashDesk, m, 700)
	b.pay(m, cashDesk, 1300)
	b.pay(elsewhere("x"), m, 4000)
	b.pay(m, elsewhere("x"), 50)
	return b
}

// statedBehaviours lists the behaviours mentioned in the reasons for account id, with
// "neighbour:<id>" for a neighbouring customer.
func statedBehaviours(r *analysis.Report, id string) string {
	a, _ := r.Find(id)
	var list []string
	for _, text := range r.Reasons(a) {
		if m := neighbourSentence.FindStringSubmatch(text); m != nil {
			list = append(list, "neighbour:"+m[3])
		}
		for _, s := range factSentences {
			if s.pattern.MatchString(text) {
				list = append(list, s.behaviour)
			}
		}
	}
	return strings.Join(list, " ")
}

func withReasons(t *testing.T, b *books, text string) *analysis.Report {
	t.Helper()
	r := b.alone(t)
	r.Folder = t.TempDir()
	putFile(t, r.Folder, store.ReasonsFile, []byte(text))
	return r
}

const reasonsHeader = "id,score,behaviour,level,log_odds\n"

func TestChoiceAndOrderOfFacts(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ name, lines, want string }{
		{"strong ones first", "0.8,own_funds,high 0.8,in_sum,high 0.8,cash,high", "cash in_sum own_funds"},
		{"reversed", "0.8,cash,high 0.8,in_sum,high 0.8,own_funds,high", "cash in_sum own_funds"},
		{"trivia", "0.8,out_amount_min,low 0.8,mutual,high 0.8,out_amount_max,high 0.8,out_payments,high", ""},
		{"another score", "0.7,mutual,high 0.8,cash,high 0.800002,in_sum,high", "cash"},
		{"typical figure", "0.8,in_payments,high 0.8,cash,high", "cash"},
		{"other level", "0.8,in_sum,low 0.8,cash,high", "cash"},
		{"other level of a fixed kind", "0.8,own_funds,low 0.8,cash,high", "cash"},
		{"no sentence", "0.8,lag,high 0.8,cash,high", "cash"},
		{"one topic", "0.8,in_sum,high 0.8,in_amount_max,high 0.8,cash,high", "cash in_amount_max"},
	} {
		text := reasonsHeader
		for line := range strings.FieldsSeq(c.lines) {
			text += "m," + line + ",1\n"
		}
		r := withReasons(t, outlierBooks(), text)
		if got := statedBehaviours(r, "m"); got != c.want || len(r.Warnings()) > 0 {
			t.Errorf("%s: %q, want %q; warnings %q", c.name, got, c.want, r.Warnings())
		}
	}
}

// For each laundering pattern, the most characteristic fact comes first, and no fact repeats money
// already covered by another.
func TestFactsOfSchemes(t *testing.T) {
	t.Parallel()
	b := newBooks()
	b.timeColumn = "date"
	pay := func(from, to ledger.Endpoint, amount, day float64) {
		b.rows = append(b.rows, booking{from: from, to: to, amount: amount, count: 1, day: day})
	}
	for i := range 80 { // a third of the customers spend their whole salary on payday
		c := customer(fmt.Sprint("c", i))
		b.scores[c.ID] = 0
		pay(elsewhere("employer"), c, 100, 1)
		pay(c, elsewhere("shop"), 100, float64(1+i%3*10))
	}
	for id, day := range map[string]float64{"chain": 2, "slow": 20} {
		pay(elsewhere("x"), customer(id), 7120, 1)
		pay(customer(id), elsewhere("y"), 7120, day)
	}
	for i := range 30 {
		pay(cashDesk, customer("smurf"), float64(9500+i), float64(i))
		pay(customer("fan"), elsewhere(fmt.Sprint("to", i)), 3, 1)
		pay(elsewhere(fmt.Sprint("from", i%6)), customer("fan"), 3, 20)
	}
	pay(customer("c0"), customer("friend"), 5000, 1)
	b.outcomes["c0"] = ledger.Reported
	wanted := map[string]string{"chain": "quick", "slow": "in_amount_max out_amount_max", "smurf": "own_funds",
		"fan": "out_counterparties in_counterparties", "friend": "neighbour:c0 in_amount_max"}
	for id := range wanted {
		b.scores[id] = 0.8
	}
	r := b.alone(t)
	for id, want := range wanted {
		if got := statedBehaviours(r, id); got != want {
			t.Errorf("%s: %q, want %q", id, got, want)
		}
	}
	smurf, _ := r.Find("smurf")
	if got := r.Reasons(smurf)[1]; !strings.Contains(got, "30 payments of 9,500 to 9,529") {
		t.Errorf("%q hides the structuring", got)
	}
}

// The reasons name the customer that contributed most to the score, even if it has neither the
// largest payment nor the highest score.
func TestStrongestNeighbourIsNamed(t *testing.T) {
	t.Parallel()
	b := outlierBooks()
	for id, n := range map[string]struct{ score, paid float64 }{
		"large": {0.3, 9000}, "risky": {1, 2000}, "strong": {0.8, 8000},
	} {
		b.scores[id] = n.score
		b.pay(customer(id), customer("m"), n.paid)
	}
	r := withReasons(t, b, reasonsHeader+"m,0.8,mutual,high,3\nm,0.8,cash,high,2\nm,0.8,own_funds,high,1\n")
	if got, want := statedBehaviours(r, "m"), "cash neighbour:strong"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
}

// An amount that is negligible relative to the account's turnover is not given as a reason, however
// unusual it is.
func TestTrivialFactIsSkipped(t *testing.T) {
	t.Parallel()
	b := outlierBooks()
	b.pay(elsewhere("x"), customer("m"), 1_000_000)
	r := withReasons(t, b, reasonsHeader+"m,0.8,cash,high,2\nm,0.8,in_sum,high,1\n")
	if got := statedBehaviours(r, "m"); got != "in_sum" {
		t.Errorf("%q, want in_sum", got)
	}
}

// Even if noise makes the neighbourhood risk g negative, the reasons must not invent a neighbouring
// customer.
func TestNegativeRiskNamesNoNeighbour(t *testing.T) {
	t.Parallel()
	b := newBooks()
	b.scores = map[string]float64{"a": 0.5, "b": 0.5, "lone": 0.5}
	b.pay(customer("b"), customer("a"), 100)
	b.pay(elsewhere("x"), customer("lone"), 100)
	p := config.Parameters{Method: schema.Neighbourhood, Noise: 0.05}
	l := b.ledger(t, home, p.Rules())
	m, err := p.Propagate(1)
	if err != nil {
		t.Fatal(err)
	}
	var scores []ledger.Score
	for _, a := range l.Accounts {
		scores = append(scores, l.Rules.Score(a, -0.01))
	}
	r := analysis.Draft(analysis.Joint(m, consortium, l, l.Unmatched(), scores))
	lone, _ := r.Find("lone")
	if text := strings.Join(r.Reasons(lone), " "); strings.Contains(text, "the customer") {
		t.Error(text)
	}
}

// If only some rows are undated, the typical value is still computed over all accounts.
func TestTypicalShareWithSomeDates(t *testing.T) {
	t.Parallel()
	b := newBooks()
	b.timeColumn = "date"
	for id, day := range map[string]float64{"a": 1, "b": 1, "undated": math.NaN()} {
		b.scores[id] = 0.8
		b.rows = append(b.rows, booking{elsewhere("x"), customer(id), 100, 1, day, 1},
			booking{customer(id), elsewhere("y"), 100, 1, day, 1})
	}
	r := withReasons(t, b, reasonsHeader+"undated,0.8,quick,high,1\n")
	if got := statedBehaviours(r, "undated"); got != "" {
		a, _ := r.Find("undated")
		t.Errorf("all accounts pass on everything at once, and one has %q", r.Reasons(a))
	}
}

// A malformed reasons.csv causes a warning and drops the model's facts, but the case is still
// shown.
func TestDamagedReasons(t *testing.T) {
	t.Parallel()
	const good = reasonsHeader + "m,0.8,cash,high,1\n"
	for text, place := range map[string]string{
		good + "m,much,in_sum,high,1\n": ":3:",
		good + "m,0.8,in_sum\n" + good:  ":3:",
		"id,score\nm,0.8\n":             ":",
	} {
		r := withReasons(t, outlierBooks(), text)
		place = filepath.Join(r.Folder, store.ReasonsFile) + place
		if warnings := r.Warnings(); len(warnings) != 1 || !strings.Contains(warnings[0].String(), place) {
			t.Errorf("%q: the warnings %q lack %s", text, warnings, place)
		}
		out := publish(t, r)
		if len(out.page.find(".case")) != 1 || out.members(1)[customer("m")]["role"] != "alert" {
			t.Errorf("%q: the case is missing from the page or from %v", text, out.rows)
		}
		if !strings.Contains(out.page.text(), store.ReasonsFile+":") {
			t.Errorf("%q: the page has no warning", text)
		}
		if got := statedBehaviours(r, "m"); got != "" {
			t.Errorf("%q gives the facts %q", text, got)
		}
	}
}

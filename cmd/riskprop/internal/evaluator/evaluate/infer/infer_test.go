package infer

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"gonum.org/v1/gonum/floats"

	"riskprop/crypto/fixed"
	"riskprop/exampledata"
	"riskprop/party/config"
	"riskprop/party/ledger"
	"riskprop/party/ledger/ledgertest"
	_ "riskprop/party/partytest/hermetic"
	"riskprop/party/propagate/plain"
	"riskprop/schema"
)

var methods = []string{schema.Flow, schema.Neighbourhood}

// read returns the ledgers of alice and bob. The id of an account starts with its bank's initial,
// and a payment is "source destination amount".
func read(t *testing.T, method string, scores map[string]float64, payments ...string) []*ledger.Ledger {
	t.Helper()
	names := map[byte]string{'a': "alice", 'b': "bob", 'x': "elsewhere"}
	var ledgers []*ledger.Ledger
	for _, bank := range []string{"alice", "bob"} {
		accounts, rows := []byte("id,risk_score\n"), []byte("id_source,bank_source,id_destination,bank_destination,amount\n")
		for id, score := range scores {
			if id[0] == bank[0] {
				accounts = fmt.Appendf(accounts, "%s,%.6f\n", id, score)
			}
		}
		for _, payment := range payments {
			if p := strings.Fields(payment); p[0][0] == bank[0] || p[1][0] == bank[0] {
				rows = fmt.Appendf(rows, "%s,%s,%s,%s,%s\n", p[0], names[p[0][0]], p[1], names[p[1][0]], p[2])
			}
		}
		l, err := ledgertest.Read(config.Parameters{Method: method}.Rules(), bank, []string{"alice", "bob"},
			ledger.File{Data: accounts}, ledger.File{Data: rows})
		if err != nil {
			t.Fatal(err)
		}
		ledgers = append(ledgers, l)
	}
	return ledgers
}

// run propagates scores in the clear. It returns the first bank's view, its final scores, and the
// values that the other banks sent it.
func run(ledgers []*ledger.Ledger) (v *View, opened Opened, sent []float64) {
	first, roots, values := make(map[string]int), []float64(nil), []float64(nil)
	matched := ledger.Match(ledgers)
	for i, l := range ledgers {
		first[l.Bank], roots = len(roots), append(roots, NewView(l, matched[i], 0.8, 3).Roots...)
		for _, a := range l.Accounts {
			values = append(values, a.Score)
		}
	}
	v = NewView(ledgers[0], matched[0], 0.8, 3)
	for next := range plain.Join(ledgers).Steps([]float64{0.8, 0.8, 0.8}, 1) {
		for f, account := range v.Foreign {
			bank := slices.IndexFunc(ledgers, func(l *ledger.Ledger) bool { return l.Bank == account.Bank })
			i, _ := ledgers[bank].Index(account.ID)
			i += first[account.Bank]
			sent = append(sent, values[i]/roots[i]*v.Guessed[f])
		}
		values = slices.Clone(next)
	}
	return v, Opened{Values: values[:len(ledgers[0].Accounts)]}, sent
}

func near(got, want []float64, tolerance float64) bool {
	return slices.EqualFunc(got, want, func(x, y float64) bool { return math.Abs(x-y) <= tolerance })
}

// byID returns the elements of values that correspond to bob's accounts with the given ids.
func byID(v *View, values []float64, ids ...string) (list []float64) {
	for _, id := range ids {
		list = append(list, values[slices.Index(v.Foreign, ledger.Endpoint{Bank: "bob", ID: id})])
	}
	return list
}

func dense(rows ...[]float64) operator {
	var m sparse
	for i, row := range rows {
		for k, value := range row {
			m = append(m, entry{int32(i), int32(k), value})
		}
	}
	return operator{len(rows[0]),
		func(x []float64) []float64 { y := make([]float64, len(rows)); m.addTo(y, x); return y },
		func(y []float64) []float64 { x := make([]float64, len(rows[0])); m.addTransposedTo(x, y); return x }}
}

func TestSolvers(t *testing.T) {
	regular, wide := dense([]float64{2, 1}, []float64{1, 3}), dense([]float64{1, 1, 0}, []float64{0, 1, 1})
	identity := func(x []float64) []float64 { return x }
	nonNegative := func(a operator, prior []float64, bounds ...Bound) []float64 {
		return nonNegativeLeastSquares(a, bounds, prior, 1e-9, 200)
	}
	tall := dense([]float64{1}, []float64{1})
	diagonal := dense([]float64{1, 0, 0}, []float64{0, 1, 0}, []float64{0, 0, 1})
	for name, c := range map[string]struct{ got, want []float64 }{
		"regular":      {dampedLeastSquares(regular, identity, []float64{0, -5}, 0), []float64{1, -2}},
		"shortest":     {dampedLeastSquares(wide, identity, []float64{3, 0}, 0), []float64{2, 1, -1}},
		"damped":       {dampedLeastSquares(dense([]float64{1}), identity, []float64{6}, 2), []float64{2}},
		"nothing":      {dampedLeastSquares(wide, identity, []float64{0, 0}, 0), []float64{0, 0, 0}},
		"not negative": {nonNegative(wide, filled(3, 0), Bound{3, 3}, Bound{0, 0}), []float64{3, 0, 0}},
		"at zero":      {nonNegative(tall, filled(1, 0), Bound{1, 1}, Bound{-2, -2}), []float64{0}},
		"bounds": {nonNegative(diagonal, filled(3, 2), Bound{0, 1}, Bound{1, 3}, Bound{3, 4}),
			[]float64{1, 2, 3}},
	} {
		if !near(c.got, c.want, 1e-3) {
			t.Errorf("%s: %v, want %v", name, c.got, c.want)
		}
	}
}

func TestBestGuess(t *testing.T) {
	guess, share := BestGuess([]float64{0.9, 0.3, 0.1, 0.319, 0.301})
	if !(math.Abs(guess-0.3095) <= 0.001) || share != 0.6 {
		t.Errorf("%v is near a share of %v", guess, share)
	}
}

// Given the values actually sent, a bank's View reproduces the result of the plaintext propagation.
func TestViewAgreesWithPlain(t *testing.T) {
	n, err := exampledata.World{}.Generate(exampledata.Size{Banks: 3, Accounts: 600, Seed: 1})
	if err != nil {
		t.Fatal(err)
	}
	folders, err := n.Export(exampledata.Layout{Periods: 1})
	if err != nil {
		t.Fatal(err)
	}
	for _, method := range methods {
		var ledgers []*ledger.Ledger
		for _, f := range folders {
			l, err := ledgertest.Read(config.Parameters{Method: method, MinAmount: fixed.Units(100_000)}.Rules(),
				f.Bank,
				exampledata.BankNames(3), ledger.File{Data: f.Accounts}, ledger.File{Data: f.Transactions})
			if err != nil {
				t.Fatal(err)
			}
			ledgers = append(ledgers, l)
		}
		v, opened, sent := run(ledgers)
		foreign, _ := v.equations(opened, nil)
		if !near(v.effect().times(sent), foreign, 1e-12) {
			t.Errorf("%s: the model differs from the propagation", method)
		}
		if a, b := dot(foreign, foreign), dot(v.effect().transposed(foreign), sent); a == 0 || !(math.Abs(a-b) <= 1e-9) {
			t.Errorf("%s: the transposed matrix gives %v, want %v", method, b, a)
		}
	}
}

// b1 is a1's only payer at a member bank, so a1's result reveals b1's score. The result of a2 then
// reveals b2's.
func TestScores(t *testing.T) {
	v, opened, _ := run(read(t, schema.Flow, map[string]float64{"a1": 0.1, "a2": 0.1, "b1": 0.7, "b2": 0.2},
		"b1 a1 50", "x a1 500", "b1 a2 30", "b2 a2 70"))
	if len(v.Dominant) != 1 || v.Foreign[v.Dominant[0]].ID != "b1" {
		t.Errorf("dominant are %v of %v", v.Dominant, v.Foreign)
	}
	sent, _ := v.Scores(opened)
	if got := byID(v, sent.Likeliest, "b1", "b2"); !near(got, []float64{0.7, 0.2}, 1e-3) {
		t.Errorf("%v", got)
	}
}

// If most scores are 0, two equations suffice to identify the reported account among three payers.
func TestReported(t *testing.T) {
	for _, method := range methods {
		v, opened, _ := run(read(t, method, map[string]float64{"a1": 0, "a2": 0, "b1": 1, "b2": 0, "b3": 0},
			"b1 a1 10", "b2 a1 20", "b2 a2 50", "b3 a2 50"))
		if got := byID(v, v.Reported(opened, nil)[0], "b1", "b2", "b3"); got[0] < 0.5 ||
			max(got[1], got[2]) > got[0]/2 {
			t.Errorf("%s: %v", method, got)
		}
	}
}

// Only a1's score is opened, and b1 and b2 pay it equal amounts. The upper bound on a2 shows that
// b2 is not reported, and the lower bound on a3 shows that b3 is.
func TestBounds(t *testing.T) {
	for _, method := range methods {
		scores := map[string]float64{"a1": 0, "a2": 0, "a3": 0, "b1": 1, "b2": 0, "b3": 1}
		v, opened, _ := run(read(t, method, scores, "b1 a1 10", "b2 a1 10", "b2 a2 10", "b3 a3 10"))
		opened.Closed = []bool{false, true, true}
		blind, _ := v.Scores(opened)
		guesses := v.Reported(opened, filled(3, 0))
		without := byID(v, guesses[0], "b1", "b2", "b3")
		opened.Bounds = []Bound{{}, {0, opened.Values[1] + 0.01}, {0.9 * opened.Values[2], math.Inf(1)}}
		with := v.Reported(opened, filled(3, 0))
		if !slices.EqualFunc(with[len(with)-len(guesses):], guesses, slices.Equal) {
			t.Errorf("%s: a guess is lost by the bounds", method)
		}
		for _, guess := range [][]float64{with[0], v.Bounded(opened, blind).Expected} {
			if got := byID(v, guess, "b1", "b2", "b3"); !(min(got[0], got[2]) > 0.5 && got[1] < 0.25) {
				t.Errorf("%s: %v", method, got)
			}
		}
		if !(without[1] > 0.25 && without[2] == 0) {
			t.Errorf("%s: without the bounds, %v", method, without)
		}
	}
}

func TestSuspected(t *testing.T) {
	got := Suspected(read(t, schema.Flow, map[string]float64{"a1": 1, "a2": 0, "b1": 0, "b2": 1}, "b2 a2 4", "a1 b1 4")[0])
	if got[ledger.Endpoint{Bank: "bob", ID: "b1"}] <= 0 || got[ledger.Endpoint{Bank: "bob", ID: "b2"}] != 0 {
		t.Errorf("%v", got)
	}
}

// Inference must not depend on the value of a closed account, whose score is not released.
func TestClosedValuesAreIgnored(t *testing.T) {
	v, opened, _ := run(read(t, schema.Neighbourhood, map[string]float64{"a1": 0.3, "a2": 0, "b1": 1, "b2": 0.4},
		"b1 a1 10", "a2 b2 20", "a1 a2 5"))
	opened.Closed = []bool{false, true}
	opened.Bounds = []Bound{{}, {0, 0.5}}
	all := func() []float64 {
		sent, _ := v.Scores(opened)
		guesses := v.Reported(opened, filled(2, 1))
		return slices.Concat(append(guesses, sent.Expected, v.Bounded(opened, sent).Expected)...)
	}
	before := all()
	if opened.Values[1] = 7; !slices.Equal(all(), before) {
		t.Errorf("%v, then %v", before, all())
	}
}

func TestNoForeignAccount(t *testing.T) {
	for _, method := range methods {
		v, opened, _ := run(read(t, method, map[string]float64{"a1": 0.3, "b1": 1}))
		if sent, _ := v.Scores(opened); sent.Expected != nil || v.Reported(opened, nil) != nil {
			t.Errorf("%s: something is inferred", method)
		}
	}
}

// Each payer's income comes from outside the consortium, so its score decays by a known factor. A
// chain of fictitious accounts reveals each iteration separately, and subtracting iterations
// cancels the noise they share.
func TestChainsCancelCommonDraw(t *testing.T) {
	const payers = 400
	random := rand.New(rand.NewPCG(1, 2))
	scores, payments := make(map[string]float64), []string(nil)
	for i := range payers {
		for _, banks := range []string{"ab", "ba"} {
			payer, payee := fmt.Sprint(banks[:1], "p", i), fmt.Sprint(banks[1:], "q", i)
			scores[payer], scores[payee] = random.Float64(), 0
			payments = append(payments, "x "+payer+" 100", payer+" "+payee+" 50")
		}
	}
	recovered := func(chains bool, noise Noise) float64 {
		ledgers := read(t, schema.Flow, scores, payments...)
		if l := ledgers[0]; chains {
			ledgers[0] = NewView(l, l.Unmatched(), 0.8, 3).Chained(l, fixed.Units(1))
		}
		v, opened, sent := run(ledgers)
		draws := make([]float64, len(sent))
		for f := range v.Foreign {
			common := noise.Common * random.NormFloat64()
			for t := range v.mix {
				v.at(draws, t)[f] = common + noise.Fresh*random.NormFloat64()
			}
		}
		floats.AddScaled(opened.Values, 1, v.effect().times(draws))
		opened.Noise = noise
		_, initial := v.Scores(opened)
		floats.AddScaled(initial.Likeliest, -1, v.at(sent, 0))
		share := Within(initial.Likeliest)
		t.Logf("chains %v, noise %+v: %.0f %% of the initial scores are recovered", chains, noise, 100*share)
		return share
	}
	common, both := Noise{Common: 0.05}, Noise{Common: 0.05, Fresh: 0.05}
	if recovered(false, common) > 0.1 || recovered(true, common) < 0.99 || recovered(true, both) > 0.2 {
		t.Error("want that chains cancel the common draw, and no more")
	}
}

package fixed

import (
	"errors"
	"math/big"
	"testing"

	"pgregory.net/rapid"

	"riskprop/party/partytest/long"
)

// These tests compare the fixed-point arithmetic with exact rational arithmetic.
//
// # The error of an iteration
//
// Consider an account with m incoming payments, whose shares of its income are ρ_1 + ... + ρ_m = 1.
// In exact arithmetic its score changes from x to
//
//	x' = (1-δ)·x + δ·Σ ρ_j·s_j
//
// where s_j are the scores of the sources. In fixed-point arithmetic it changes from y to
//
//	y' = (1-δ^)·y + Σ ω_j·t_j
//
// where t_j are the scores of the sources, δ^ = [Delta]/2^w and ω_j = w_j/2^w. The ω_j sum to δ^,
// and the step itself does not round. Let ε bound the errors of all accounts before the step, so
// that |y-x| <= ε and |t_j-s_j| <= ε. Adding and subtracting (1-δ^)·x and δ^·Σ ρ_j·s_j gives
//
//	y' - x' = [(1-δ^)·(y-x) + Σ ω_j·(t_j-s_j)] + (δ-δ^)·(x - Σ ρ_j·s_j) + Σ (ω_j - δ^·ρ_j)·s_j
//
//   - The expression in brackets is a weighted mean of errors, so it is at most ε.
//   - All scores are in [0, 1], so |x - Σ ρ_j·s_j| <= 1. And |δ-δ^| <= η·2^-w, where η = 1/2 if δ
//     was rounded to the nearest integer and η = 1 if Delta had to keep it below 1.
//   - Each weight is rounded down or up to an integer, so ω_j - δ^·ρ_j is in (-1, 1)·2^-w, and
//     these differences sum to 0. Let f_j be the fractional parts and r = Σ f_j the number of units
//     lost by rounding down. The weights with the r largest f_j are rounded up. Together they gain
//     r - Σ_up f_j. The largest r of m numbers sum to at least r/m of the total, so the gain is at
//     most r - r²/m <= m/4. With s_j in [0, 1], the absolute value of the last sum is at most
//     (m/4)·2^-w. For m = 1 it is 0.
//
// So ε grows by at most (η + m/4)·2^-w in each iteration, for the largest m. An account without
// income changes from x to (1-δ)·x, and its error grows by η·2^-w. Scores are rounded at the start,
// so initially ε = 2^-(f+1). After J iterations
//
//	|y - x| <= 2^-(f+1) + J·(η + m/4)·2^-w
//
// For f = 32, w = 40, J = 10 and m = 10,000 this is 2.3·10^-8.

// network is a payment graph with a score for each account. incomes[a] lists the payments that
// account a receives.
type network struct {
	scores  []float64
	incomes [][]income
}

type income struct {
	source int
	amount Amount
}

// exact returns the scores after one propagation step in exact rational arithmetic.
func (n network) exact(old []*big.Rat, delta float64) []*big.Rat {
	d := new(big.Rat).SetFloat64(delta)
	rest := new(big.Rat).Sub(big.NewRat(1, 1), d)
	next := make([]*big.Rat, len(old))
	for a, x := range old {
		total, risk := new(big.Int), new(big.Rat)
		for _, in := range n.incomes[a] {
			total.Add(total, in.amount.Big())
		}
		next[a] = new(big.Rat).Mul(rest, x)
		for _, in := range n.incomes[a] {
			risk.Add(risk, new(big.Rat).Mul(new(big.Rat).SetFrac(in.amount.Big(), total), old[in.source]))
		}
		next[a].Add(next[a], risk.Mul(risk, d))
	}
	return next
}

// fixed returns the scores after one propagation step in fixed-point arithmetic, using [Weights].
func (n network) fixed(old []*big.Int, delta float64, bits int) []*big.Int {
	next := make([]*big.Int, len(old))
	for a, x := range old {
		amounts := make([]Amount, len(n.incomes[a]))
		for j, in := range n.incomes[a] {
			amounts[j] = in.amount
		}
		weights := Weights(Delta(delta, bits), amounts, bits)
		next[a] = new(big.Int).Mul(x, new(big.Int).SetUint64(weights[0]))
		for j, in := range n.incomes[a] {
			next[a].Add(next[a], new(big.Int).Mul(old[in.source], new(big.Int).SetUint64(weights[1+j])))
		}
	}
	return next
}

// bound returns the error bound 2^-(f+1) + J·(η + m/4)·2^-w.
func (n network) bound(f, w, steps int, delta float64) *big.Rat {
	eta, most := big.NewRat(1, 2), 0
	if scaled(delta, w).Uint64() == 1<<w {
		eta.SetInt64(1)
	}
	for _, list := range n.incomes {
		if len(list) > 1 {
			most = max(most, len(list))
		}
	}
	step := eta.Add(eta, big.NewRat(int64(most), 4))
	step.Mul(step, big.NewRat(int64(steps), 1)).Quo(step, new(big.Rat).SetInt(new(big.Int).Lsh(big.NewInt(1), uint(w))))
	return step.Add(step, new(big.Rat).SetFrac(big.NewInt(1), new(big.Int).Lsh(big.NewInt(1), uint(f+1))))
}

// check runs the exact and fixed-point computations side by side and fails if their difference
// exceeds the error bound. It returns the largest ratio of error to bound.
func (n network) check(t interface{ Fatalf(string, ...any) }, f, w, steps int, delta float64) float64 {
	exact, integers := make([]*big.Rat, len(n.scores)), make([]*big.Int, len(n.scores))
	for a, x := range n.scores {
		exact[a], integers[a] = new(big.Rat).SetFloat64(x), Score(x, f)
	}
	worst := 0.0
	for step := range steps + 1 {
		if step > 0 {
			exact, integers = n.exact(exact, delta), n.fixed(integers, delta, w)
		}
		one, bound := new(big.Int).Lsh(big.NewInt(1), uint(f+w*step)), n.bound(f, w, step, delta)
		for a, y := range integers {
			if y.Sign() < 0 || y.Cmp(one) > 0 {
				t.Fatalf("account %d has %v at the scale %v after %d steps", a, y, one, step)
			}
			err := new(big.Rat).SetFrac(y, one)
			if err.Sub(err, exact[a]).Abs(err); err.Cmp(bound) > 0 {
				t.Fatalf("account %d is off by %v after %d steps, the bound is %v",
					a, err.FloatString(20), step, bound.FloatString(20))
			}
			part, _ := err.Quo(err, bound).Float64()
			worst = max(worst, part)
		}
	}
	return worst
}

func TestErrorStaysWithinItsBound(t *testing.T) {
	worst := 0.0
	rapid.Check(t, func(t *rapid.T) {
		n := network{scores: make([]float64, rapid.IntRange(1, 6).Draw(t, "accounts"))}
		for a := range n.scores {
			n.scores[a] = rapid.Float64Range(0, 1).Draw(t, "score")
			list := make([]income, rapid.IntRange(0, 8).Draw(t, "incomes"))
			for j := range list {
				list[j] = income{rapid.IntRange(0, len(n.scores)-1).Draw(t, "source"), drawAmount(t, "amount")}
			}
			n.incomes = append(n.incomes, list)
		}
		f, w := rapid.IntRange(1, 40).Draw(t, "f"), rapid.IntRange(1, 50).Draw(t, "w")
		steps, delta := rapid.IntRange(1, 4).Draw(t, "steps"), rapid.Float64Range(0, 0.9999).Draw(t, "delta")
		worst = max(worst, n.check(t, f, w, steps, delta))
	})
	t.Logf("the largest error was %.2f of its bound", worst)
}

// The test builds the worst case for the error bound derived at the top of this file. Of m equal
// payments, half have their weights rounded up and come from accounts with score 1; the rest come
// from accounts with score 0. The weights then cause an error of m/4 units, the most that the bound
// allows.
func TestErrorBoundOfTheWeightsIsAttained(t *testing.T) {
	const m, w, f = 8, 10, 20
	n := network{incomes: make([][]income, m+1)}
	amount := mustAmount(t, "3")
	for j := range m {
		n.incomes[m] = append(n.incomes[m], income{j, amount})
		score := 0.0
		if j < m/2 {
			score = 1
		}
		n.scores = append(n.scores, score)
	}
	n.scores = append(n.scores, 0.5) // equals the mean of the sources, so rounding δ has no effect
	delta := 0.5 + 4.0/1024          // 516 weight units over 8 payments, or 64.5 each
	after := n.fixed(integers(n.scores, f), delta, w)[m]
	half := new(big.Int).Lsh(big.NewInt(1), f+w-1)
	if units := after.Sub(after, half).Rsh(after, f); units.Int64() != m/4 {
		t.Errorf("the error is %v units, want %d", units, m/4)
	}
}

// The test checks [Weights] against the rounding bound derived at the top of this file: if r of m
// weights are rounded up, they gain at most r - r²/m <= m/4 units in total. That gain is the
// account's error when those r payers have score 1 and the others have score 0. Rounding up any
// other r weights would gain at least as much.
func TestRoundingOfWeightsGainsLittle(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		bits := rapid.IntRange(4, MaxWeightBits).Draw(t, "bits")
		delta := rapid.Uint64Range(0, 1<<bits-1).Draw(t, "delta")
		amounts, total := make([]Amount, rapid.IntRange(1, 12).Draw(t, "incomes")), Amount{}
		for j := range amounts {
			amounts[j] = drawAmount(t, "amount")
			total = total.Add(amounts[j])
		}
		gain, up := new(big.Rat), int64(0)
		for j, w := range Weights(delta, amounts, bits)[1:] {
			product := new(big.Int).Mul(new(big.Int).SetUint64(delta), amounts[j].Big())
			share := new(big.Rat).SetFrac(product, total.Big())
			diff := share.Sub(new(big.Rat).SetInt(new(big.Int).SetUint64(w)), share)
			if diff.Cmp(big.NewRat(-1, 1)) <= 0 || diff.Cmp(big.NewRat(1, 1)) >= 0 {
				t.Fatalf("weight %d is off by %v", j, diff)
			}
			if diff.Sign() > 0 {
				gain.Add(gain, diff)
				up++
			}
		}
		m := int64(len(amounts))
		if gain.Cmp(big.NewRat(up*m-up*up, m)) > 0 || gain.Cmp(big.NewRat(m, 4)) > 0 {
			t.Fatalf("%d of %d weights are rounded up and gain %v units", up, m, gain)
		}
	})
}

func integers(scores []float64, f int) (list []*big.Int) {
	for _, x := range scores {
		list = append(list, Score(x, f))
	}
	return list
}

// The weights of an account with income sum to exactly 2^w, so its new score is an exact weighted
// mean (party/PROTOCOL.md, section 3.6). If all accounts have the same score, it must therefore
// stay the same, however the weights are rounded. In particular, a score of 1 must not overflow.
func TestNewScoreIsWeightedMean(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		score := rapid.SampledFrom([]float64{0, 1, 0.3, 1e-9}).Draw(t, "score")
		n := network{scores: []float64{score, score, score}}
		for range n.scores {
			list := make([]income, rapid.IntRange(1, 9).Draw(t, "incomes"))
			for j := range list {
				list[j] = income{rapid.IntRange(0, 2).Draw(t, "source"), drawAmount(t, "amount")}
			}
			n.incomes = append(n.incomes, list)
		}
		l := Packing{
			ScoreBits:  rapid.IntRange(1, 40).Draw(t, "f"),
			WeightBits: rapid.IntRange(1, MaxWeightBits).Draw(t, "w"),
			Steps:      rapid.IntRange(1, 4).Draw(t, "steps"),
		}
		scores := integers(n.scores, l.ScoreBits)
		want := new(big.Int).Lsh(scores[0], uint(l.WeightBits*l.Steps))
		for range l.Steps {
			scores = n.fixed(scores, rapid.Float64Range(0, 0.9999).Draw(t, "delta"), l.WeightBits)
		}
		for a, x := range scores {
			if x.Cmp(want) != 0 {
				t.Fatalf("account %d has %v, want %v", a, x, want)
			}
		}
		if _, err := l.UnpackUpTo(pack(l, scores), len(scores), 1); err != nil {
			t.Fatal(err)
		}
	})
}

// The error bound must hold in extreme cases: a single account, a single payment, 10,000 incoming
// payments, and the smallest and largest amounts, separately and together.
func TestExtremesAgainstExactArithmetic(t *testing.T) {
	long.NoRace(t)
	least, most := mustAmount(t, "0.0001"), mustAmount(t, "9223372036854775808")
	mixed := func(count int) (n network) {
		list := make([]income, count)
		for j := range list {
			list[j] = income{j + 1, least}
			if j%3 == 0 {
				list[j].amount = most
			}
		}
		n.scores, n.incomes = make([]float64, count+1), make([][]income, count+1)
		for j := range n.scores {
			n.scores[j] = float64(j%7) / 6
		}
		n.incomes[0] = list
		return n
	}
	for _, c := range []struct {
		what  string
		n     network
		delta float64
	}{
		{"one account", network{[]float64{1}, [][]income{nil}}, 0.5},
		{"one account, score 0", network{[]float64{0}, [][]income{nil}}, 0.5},
		{"one edge, from itself", network{[]float64{0.7}, [][]income{{{0, least}}}}, 0.999},
		{"one edge of the least amount", network{[]float64{0.7, 0}, [][]income{nil, {{0, least}}}}, 0.5},
		{"one edge of the largest amount", network{[]float64{0.7, 0}, [][]income{nil, {{0, most}}}}, 0.5},
		{"least and largest", network{[]float64{1, 0, 0.5}, [][]income{nil, {{0, least}, {2, most}}, nil}}, 0.5},
		{"delta just below 1", network{[]float64{1, 0}, [][]income{{{1, least}}, {{0, most}}}}, 0.9999999999999999},
		{"delta 0", network{[]float64{1, 0}, [][]income{{{1, least}}, {{0, most}}}}, 0},
		{"10,000 in-edges", mixed(10_000), 0.5},
	} {
		for _, w := range []int{8, 40, MaxWeightBits} {
			if part := c.n.check(t, 32, w, 2, c.delta); part > 1 {
				t.Errorf("%s, %d bits: %v of the bound", c.what, w, part)
			}
		}
	}
}

// A slot outside [0, scale] must produce an error, never a wrong score (party/PROTOCOL.md, section
// 3.4). Any overflow into the guard bits must be detected and attributed to its slot. The test also
// tries weights whose sum is one too large, and a negative number, which wraps to just below the
// modulus.
func TestSlotOverflowIsDetected(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		l := Packing{32, 40, rapid.IntRange(1, 4).Draw(t, "steps")}
		one := new(big.Int).Lsh(big.NewInt(1), uint(l.ScaleBits()))
		slots := make([]*big.Int, rapid.IntRange(1, 6).Draw(t, "slots"))
		for i := range slots {
			slots[i] = one
		}
		at := rapid.IntRange(0, len(slots)-1).Draw(t, "at")
		// Scale a random 64-bit value to the slot's headroom above a score of 1.
		excess := new(big.Int).SetUint64(rapid.Uint64().Draw(t, "excess"))
		headroom := new(big.Int).Lsh(big.NewInt(1), uint(l.SlotBits()))
		headroom.Sub(headroom, one).Sub(headroom, big.NewInt(1))
		excess.Mul(excess, headroom).Rsh(excess, 64).Add(excess, big.NewInt(1))
		slots[at] = new(big.Int).Add(one, excess)
		_, err := l.UnpackUpTo(pack(l, slots), len(slots), 1)
		if slot, ok := errors.AsType[*SlotError](err); !ok || slot.Index != at {
			t.Fatalf("an excess of %v in slot %d: %v", excess, at, err)
		}
	})
	l := Packing{32, 40, 3}
	weights := []uint64{1 << 39, 1<<39 + 1} // the sum is 2^40+1, one too large
	x := Score(1, l.ScoreBits)
	for range l.Steps {
		x.Mul(x, new(big.Int).SetUint64(weights[0]+weights[1]))
	}
	modulus := new(big.Int).Lsh(big.NewInt(1), 511)
	for what, m := range map[string]*big.Int{
		"weights with a unit too much": x, "minus one": modulus.Sub(modulus, big.NewInt(1)),
	} {
		if _, err := l.UnpackUpTo(m, 1, 1); !isSlotError(err) {
			t.Errorf("%s: %v", what, err)
		}
	}
}

func isSlotError(err error) bool {
	_, ok := errors.AsType[*SlotError](err)
	return ok
}

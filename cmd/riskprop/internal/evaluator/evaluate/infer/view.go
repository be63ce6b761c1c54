// Package infer computes what a bank that follows the protocol can learn from its own results.
//
// A bank's opened (decrypted) values are known linear combinations of the values sent by foreign
// accounts, meaning accounts at other banks. With alert_share, the bank also learns bounds on the
// values that stay hidden. [View.Scores] solves this system for ordinary customers' scores, and
// [View.Reported] for the few high scores. Both use only one bank's data. They give lower bounds on
// leakage: a better method may infer more.
package infer

import (
	"cmp"
	"math"
	"slices"

	"gonum.org/v1/gonum/floats"

	"riskprop/party/ledger"
)

// A foreign source dominates an account if it supplies more than this fraction of the account's
// incoming weight from other banks.
const dominance = 0.8

// View is one bank's model of a propagation over one period. Each iteration is
//
//	own values = inner · own values + outer · foreign values
//
// Vectors of foreign values hold one block per iteration, each ordered like Foreign.
type View struct {
	Foreign []ledger.Endpoint // accounts at other banks that send values to this bank
	// Dominant holds the indexes in Foreign of the dominant sources. Each supplies over 80% of the
	// weight that one of this bank's accounts receives from other banks.
	Dominant []int

	// The neighbourhood method divides each sent value by the square root of the account's weighted
	// degree. Roots holds this divisor for the bank's own accounts, and Guessed estimates it for
	// Foreign. With the flow method, all divisors are 1.
	Roots, Guessed []float64

	inner, outer    sparse
	initial         []float64 // initial scores of the bank's accounts, normally without their private parts
	isNeighbourhood bool      // whether the method is neighbourhood rather than flow
	mix             []float64 // weight of each iteration in the sent score; see Sent
	senders         []int     // indexes of the bank's accounts that send values to other banks
}

// NewView returns the view of the bank with ledger l and matching m. delta and iterations configure
// the flow method; the neighbourhood method ignores them.
func NewView(l *ledger.Ledger, m ledger.Matching, delta float64, iterations int) *View {
	v := &View{isNeighbourhood: l.Rules.Neighbourhood}
	totals := v.collect(l, m)
	v.Roots, v.Guessed = filled(len(totals), 1), filled(len(v.Foreign), 1)
	if l.Rules.Neighbourhood {
		v.neighbourhood(totals)
	} else {
		v.flow(totals, delta, iterations, l.Rules.OwnFunds)
	}
	v.findDominant()
	return v
}

// collect fills v.inner and v.outer with arc weights and returns each account's total incoming
// weight.
func (v *View) collect(l *ledger.Ledger, m ledger.Matching) []float64 {
	totals, sends := make([]float64, len(l.Accounts)), make([]bool, len(l.Accounts))
	numbers := make(map[ledger.Endpoint]int32)
	for i, a := range l.Accounts {
		numbers[ledger.Endpoint{Bank: l.Bank, ID: a.ID}], v.initial = int32(i), append(v.initial, a.Sent())
	}
	for a := range l.Arcs(m) {
		if a.Destination.Bank != l.Bank {
			sends[numbers[a.Source]] = true
			continue
		}
		to, weight := numbers[a.Destination], a.Amount.Float()
		if l.Rules.Neighbourhood {
			weight = math.Sqrt(weight)
		}
		totals[to] += weight
		// Use the peer's spelling of the id, solely so that callers can look up the true score.
		a.Source.ID = cmp.Or(m.Spelled[a.Entry], a.Source.ID)
		switch from, known := numbers[a.Source]; {
		case a.FromOutside() || a.Effect == ledger.Unconfirmed || weight == 0:
		case a.Source.Bank == l.Bank:
			v.inner = append(v.inner, entry{to, from, weight})
		default:
			if !known {
				from = int32(len(v.Foreign))
				numbers[a.Source], v.Foreign = from, append(v.Foreign, a.Source)
			}
			v.outer = append(v.outer, entry{to, from, weight})
		}
	}
	for account, yes := range sends {
		if yes {
			v.senders = append(v.senders, account)
		}
	}
	v.inner, v.outer = v.inner.merged(), v.outer.merged()
	return totals
}

// dominated returns the entries of v.outer whose source dominates the receiving account; see
// [dominance]. It compares the source's direct contribution with the account's total foreign
// weight, including weight relayed by the bank's other accounts.
func (v *View) dominated() sparse {
	kept := make([]float64, len(v.initial))
	var ones []float64 // 1 in iterations that contribute to the sent score, otherwise 0
	for _, share := range v.mix {
		ones = append(ones, filled(len(v.Foreign), math.Ceil(share))...)
	}
	sums := v.effect().times(ones)
	for _, e := range v.inner {
		if e.row == e.column {
			kept[e.row] += e.value
		}
	}
	return slices.DeleteFunc(slices.Clone(v.outer), func(e entry) bool {
		weight := 0.0
		for range v.mix {
			weight = weight*kept[e.row] + e.value
		}
		return weight <= dominance*sums[e.row]
	})
}

func (v *View) findDominant() {
	for _, e := range v.dominated() {
		v.Dominant = append(v.Dominant, int(e.column))
	}
	slices.Sort(v.Dominant)
	v.Dominant = slices.Compact(v.Dominant)
}

// flow rescales the weights for the flow method, and sets v.mix to each iteration's relative
// contribution to a final score.
func (v *View) flow(totals []float64, delta float64, iterations int, ownFunds bool) {
	for _, m := range []sparse{v.inner, v.outer} {
		for i, e := range m {
			m[i].value *= delta / totals[e.row]
		}
	}
	for a, total := range totals {
		keep := 1 - delta
		if total == 0 && ownFunds {
			keep = 1
		}
		v.inner = append(v.inner, entry{int32(a), int32(a), keep})
	}
	for t := range iterations {
		v.mix = append(v.mix, math.Pow(1-delta, float64(iterations-1-t)))
	}
	floats.Scale(1/dot(v.mix, filled(iterations, 1)), v.mix)
}

// neighbourhood rescales the weights for the neighbourhood method, whose sent score is the second
// iteration's value. It estimates a foreign account's degree as the part visible to the bank plus
// the median degree of the bank's own accounts.
func (v *View) neighbourhood(totals []float64) {
	v.mix = []float64{0, 1}
	if len(v.senders) > 0 {
		v.Guessed = filled(len(v.Foreign), slices.Sorted(slices.Values(totals))[len(totals)/2])
	}
	v.outer.addTransposedTo(v.Guessed, filled(len(totals), 1))
	for f, degree := range v.Guessed {
		v.Guessed[f] = math.Sqrt(degree)
	}
	for a, total := range totals {
		v.Roots[a] = math.Sqrt(total)
	}
	for i, e := range v.inner {
		v.inner[i].value /= v.Roots[e.row] * v.Roots[e.column]
	}
	for i, e := range v.outer {
		v.outer[i].value /= v.Roots[e.row] * v.Guessed[e.column]
	}
}

// Sent returns an account's "sent score", a weighted mean of the values that it sends during a
// propagation. values[t] is the account's value before iteration t.
func (v *View) Sent(values []float64) float64 { return dot(v.mix, values) }

// iterate runs all iterations and returns the bank's final values. In each iteration, the foreign
// callback receives the bank's current values and returns the values sent by other banks.
func (v *View) iterate(initial []float64, foreign func(t int, own []float64) []float64) []float64 {
	own := initial
	for t := range v.mix {
		next := make([]float64, len(own))
		// The neighbourhood method adds the initial scores to the first iteration's result.
		if v.isNeighbourhood && t == 0 {
			copy(next, initial)
		}
		v.inner.addTo(next, own)
		v.outer.addTo(next, foreign(t, own))
		own = next
	}
	return own
}

// at returns the subslice of values for iteration t.
func (v *View) at(values []float64, t int) []float64 {
	return values[t*len(v.Foreign):][:len(v.Foreign)]
}

// effect returns the linear map from foreign values to their contribution to the bank's final
// values.
func (v *View) effect() operator {
	zero := make([]float64, len(v.initial))
	times := func(sent []float64) []float64 {
		return v.iterate(zero, func(t int, _ []float64) []float64 { return v.at(sent, t) })
	}
	transposed := func(own []float64) []float64 {
		sent := make([]float64, len(v.mix)*len(v.Foreign))
		for t := len(v.mix) - 1; t >= 0; t-- {
			v.outer.addTransposedTo(v.at(sent, t), own)
			if t > 0 {
				before := make([]float64, len(own))
				v.inner.addTransposedTo(before, own)
				own = before
			}
		}
		return sent
	}
	return operator{len(v.mix) * len(v.Foreign), times, transposed}
}

// steady is like [View.effect], but assumes that each foreign account sends the same value in every
// iteration.
func (v *View) steady() operator {
	effect := v.effect()
	return operator{len(v.Foreign),
		func(x []float64) []float64 { return effect.times(slices.Repeat(x, len(v.mix))) },
		func(y []float64) []float64 { return v.predict(filled(len(v.mix), 1), 0, effect.transposed(y)) }}
}

// Opened holds the information that a session reveals to a bank.
type Opened struct {
	Values []float64 // decrypted value per account, or its mean over several runs on the same data
	Closed []bool    // whether each account's value is hidden; nil if none is
	Noise  Noise     // noise contained in Values
	Bounds []Bound   // per-account bounds on hidden values, learned with alert_share; may be nil
}

// Bound is an interval known to contain a value.
type Bound struct{ Low, High float64 }

// Noise holds the standard deviations of a sender's noise. Common noise is drawn once for all
// iterations, and Fresh noise once per iteration.
type Noise struct{ Common, Fresh float64 }

// own returns the final values that the bank would have if all foreign values were zero.
func (v *View) own() []float64 {
	silent := make([]float64, len(v.Foreign))
	return v.iterate(v.initial, func(int, []float64) []float64 { return silent })
}

// fit solves for the non-negative foreign values that best explain the values and bounds in o,
// while staying close to prior. effect maps foreign values to their contribution to the bank's
// results.
func (v *View) fit(o Opened, effect operator, prior []float64, damping float64, iterations int) []float64 {
	// A normalized upper bound of 3 or more is rarely reached and slows the solver. A closed
	// account with such a bound is skipped unless it has a useful lower bound.
	const loose = 3
	rows, bounds := effect.inverseNorms(), make([]Bound, len(o.Values))
	for a, own := range v.own() {
		b := Bound{o.Values[a], o.Values[a]}
		if o.Closed != nil && o.Closed[a] {
			if o.Bounds == nil || (o.Bounds[a].Low <= own && !((o.Bounds[a].High-own)*rows[a] < loose)) {
				rows[a] = 0
				continue
			}
			b = o.Bounds[a]
		}
		bounds[a] = Bound{(b.Low - own) * rows[a], (b.High - own) * rows[a]}
	}
	return nonNegativeLeastSquares(effect.scaled(rows), bounds, prior, damping, iterations)
}

// equations sets up one equation per account. foreign holds the other banks' contribution to each
// opened value, and rows is a copy of the scaling factors. Both are zero for closed accounts, which
// removes their equations.
func (v *View) equations(o Opened, factors []float64) (foreign, rows []float64) {
	foreign, rows = slices.Clone(o.Values), slices.Clone(factors)
	floats.Sub(foreign, v.own())
	for a, closed := range o.Closed {
		if closed {
			foreign[a], rows[a] = 0, 0
		}
	}
	return foreign, rows
}

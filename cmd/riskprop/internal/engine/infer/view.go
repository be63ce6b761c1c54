// Package infer computes what a bank that follows the protocol can learn from its own results.
//
// The values that a bank has opened are linear equations, with weights that it knows, in the values
// that accounts at other banks have sent. The flags of alert_share add inequalities. [View.Scores]
// solves them for the scores of ordinary customers, and [View.Reported] for the few that are high.
// Both take only what one bank has. They are lower bounds: a better method may infer more.
package infer

import (
	"cmp"
	"math"
	"slices"

	"gonum.org/v1/gonum/floats"

	"riskprop/party/ledger"
)

// dominance is the share of an account's foreign weight above which one source dominates it.
const dominance = 0.8

// View is one bank's model of a propagation over one period. Each iteration is
//
//	own values = inner · own values + outer · foreign values
//
// Foreign values are listed iteration after iteration, each in the order of Foreign.
type View struct {
	Foreign  []ledger.Endpoint // the accounts at other banks that send to this one
	Dominant []int             // indexes of those that have over 80 % of some account's foreign weight

	// The neighbourhood method sends a value divided by the root of the account's weighted degree.
	// Roots has that divisor for the bank's own accounts, and Guessed has its guess for Foreign.
	// With the flow method all are 1.
	Roots, Guessed []float64

	inner, outer sparse
	initial      []float64 // scores of the bank's accounts
	again        bool      // the first iteration adds them again
	mix          []float64 // by iteration: its share in the score as sent
	senders      []int     // own accounts that send to other banks
}

// NewView returns the view of the bank that has this ledger and matching. The flow method runs the
// given iterations with one δ; the neighbourhood method ignores both.
func NewView(l *ledger.Ledger, m ledger.Matching, delta float64, iterations int) *View {
	v := &View{again: l.Rules.Neighbourhood}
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

// collect fills the matrices with the weights of the arcs, and returns each account's total.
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
		a.Source.ID = cmp.Or(m.Spelled[a.Entry], a.Source.ID) // only a name, by which a caller finds the truth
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

// dominated returns the entries of outer whose source dominates their account. Weight that comes
// through other accounts of the bank counts as that of other sources.
func (v *View) dominated() sparse {
	kept := make([]float64, len(v.initial))
	var ones []float64 // in the iterations that make up the score as sent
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

// flow turns the weights into those of the flow method. The score as sent is the mix of the
// iterations that a final score holds.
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

// neighbourhood turns the weights into those of the neighbourhood method. The score as sent is that
// of the second iteration. A foreign degree is guessed as the part that the bank sees, plus the
// median degree of its own accounts.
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

// Sent returns an account's score as sent, given its value before each iteration.
func (v *View) Sent(values []float64) float64 { return dot(v.mix, values) }

// iterate returns the bank's values after the last iteration. Before each, foreign gets the current
// ones and returns what the other banks send.
func (v *View) iterate(initial []float64, foreign func(t int, own []float64) []float64) []float64 {
	own := initial
	for t := range v.mix {
		next := make([]float64, len(own))
		if v.again && t == 0 {
			copy(next, initial)
		}
		v.inner.addTo(next, own)
		v.outer.addTo(next, foreign(t, own))
		own = next
	}
	return own
}

// at returns the part of all foreign values that belongs to iteration t.
func (v *View) at(values []float64, t int) []float64 {
	return values[t*len(v.Foreign):][:len(v.Foreign)]
}

// effect is the matrix by which foreign values change the bank's final ones.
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

// steady is [View.effect] if each foreign account sends the same in every iteration.
func (v *View) steady() operator {
	effect := v.effect()
	return operator{len(v.Foreign),
		func(x []float64) []float64 { return effect.times(slices.Repeat(x, len(v.mix))) },
		func(y []float64) []float64 { return v.predict(filled(len(v.mix), 1), 0, effect.transposed(y)) }}
}

// Opened is what a bank has from a session, apart from its ledger.
type Opened struct {
	Values []float64 // by account, as decrypted; or the mean of several runs over the same data
	Closed []bool    // by account: its value is not known. Nil: all are opened
	Noise  Noise     // in these values
	Bounds []Bound   // by account: what the flags of alert_share say about a closed value. Nil: nothing
}

// Bound is an interval that holds a value.
type Bound struct{ Low, High float64 }

// Noise has the deviations of the draws that a sender adds: one for all iterations, and one for
// each.
type Noise struct{ Common, Fresh float64 }

// own returns the part of the bank's values that no other bank contributes to.
func (v *View) own() []float64 {
	silent := make([]float64, len(v.Foreign))
	return v.iterate(v.initial, func(int, []float64) []float64 { return silent })
}

// fit returns foreign values near a prior whose effect agrees with the opened values and the bounds.
func (v *View) fit(o Opened, effect operator, prior []float64, damping float64, iterations int) []float64 {
	const loose = 3 // foreign values hardly reach this, and a useless bound slows the solver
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

// equations returns the part of the opened values that came from other banks, and a factor for each
// equation: 0 if the account is closed, and otherwise the one given.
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

package infer

import (
	"cmp"
	"slices"

	"gonum.org/v1/gonum/floats"

	"riskprop/party/ledger"
)

// Reported returns some guesses who is reported, each with a suspicion for each of [View.Foreign].
// A reported account has a score of 1 where most have nearly 0, so non-negative least squares finds
// it even among several sources. Which guess is best depends on the data and the noise.
//
// Where accounts are closed, further guesses use their bounds, and fall back on suspected: what the
// bank thinks of each foreign account beforehand, on any scale.
func (v *View) Reported(o Opened, suspected []float64) (guesses [][]float64) {
	if len(v.Foreign) == 0 {
		return nil
	}
	if o.Bounds != nil {
		guesses = v.informed(o, suspected)
	}
	o.Bounds = nil // a rough model of the foreign values can do better without them
	if slices.Contains(o.Closed, true) {
		guesses = append(guesses, v.informed(o, suspected)...)
	}
	effect, steady := v.effect(), v.steady()
	solve := func(a operator, damping float64, iterations int) []float64 {
		return v.fit(o, a, make([]float64, a.columns), damping, iterations)
	}
	damped := solve(steady, 0.3, 40)
	guesses = append(guesses, solve(steady, 0.03, 80), damped)
	if v.again { // the guessed degrees may do more harm than good
		undone := slices.Clone(damped)
		floats.Div(undone, v.Guessed)
		return append(guesses, undone)
	}
	return append(guesses, v.at(solve(effect, 1e-4, 200), 0)) // with flow, the 1 fades after the first iteration
}

// informed returns guesses that start from what the bank suspects.
func (v *View) informed(o Opened, suspected []float64) [][]float64 {
	prior := func(weight float64) []float64 { // its mean is that of the bank's own scores, times weight
		half := weight * mean(v.initial) / 2
		x := filled(len(v.Foreign), half)
		floats.AddScaled(x, half/cmp.Or(mean(suspected), 1), suspected)
		return x
	}
	byIteration := v.fit(o, v.effect(), slices.Repeat(prior(0.2), len(v.mix)), 0.03, 80)
	return [][]float64{
		v.fit(o, v.steady(), prior(1), 0.03, 200),
		v.fit(o, v.steady(), prior(0.2), 0.03, 80),
		v.predict(filled(len(v.mix), 1), 0, byIteration),
	}
}

// Suspected is the bank's guess who is reported if it takes part in nothing: how close each foreign
// account is to its own risky ones, by one step of the neighbourhood method.
func Suspected(l *ledger.Ledger) map[ledger.Endpoint]float64 {
	both := *l
	both.Rules.Neighbourhood = true
	v := NewView(&both, l.Unmatched(), 0, 0)
	risks, byAccount := make([]float64, len(v.Foreign)), make(map[ledger.Endpoint]float64)
	for i, a := range l.Accounts {
		v.initial[i] = a.Score // with its private part
	}
	v.outer.addTransposedTo(risks, v.initial)
	for f, account := range v.Foreign {
		byAccount[account] = risks[f]
	}
	return byAccount
}

package infer

import (
	"cmp"
	"slices"

	"gonum.org/v1/gonum/floats"

	"riskprop/party/ledger"
)

// Reported guesses which foreign accounts were reported as suspicious. Each guess assigns a
// suspicion level to every account in [View.Foreign]. Reported accounts score 1 and most others
// nearly 0, so non-negative least squares finds them even among several sources. Which guess is
// best depends on the data and the noise.
//
// If some accounts are closed (their values are not released), Reported makes additional guesses
// from o.Bounds and a prior. The prior is the suspected parameter: the bank's existing suspicion of
// each foreign account, on any scale.
func (v *View) Reported(o Opened, suspected []float64) (guesses [][]float64) {
	if len(v.Foreign) == 0 {
		return nil
	}
	if o.Bounds != nil {
		guesses = v.guessesWithPrior(o, suspected)
	}
	o.Bounds = nil // the model is approximate, so ignoring the bounds may give better guesses
	if slices.Contains(o.Closed, true) {
		guesses = append(guesses, v.guessesWithPrior(o, suspected)...)
	}
	effect, steady := v.effect(), v.steady()
	solve := func(a operator, damping float64, iterations int) []float64 {
		return v.fit(o, a, make([]float64, a.columns), damping, iterations)
	}
	damped := solve(steady, 0.3, 40)
	guesses = append(guesses, solve(steady, 0.03, 80), damped)
	if v.isNeighbourhood { // add a guess that undoes the scaling by v.Guessed, which may be inaccurate
		undone := slices.Clone(damped)
		floats.Div(undone, v.Guessed)
		return append(guesses, undone)
	}
	// With the flow method, a reported account's score fades after the first iteration.
	return append(guesses, v.at(solve(effect, 1e-4, 200), 0))
}

// guessesWithPrior returns guesses for [View.Reported] that are biased towards the suspicion levels
// in suspected.
func (v *View) guessesWithPrior(o Opened, suspected []float64) [][]float64 {
	// prior blends suspected with a constant. The result is scaled so that its mean is
	// weight·mean(v.initial).
	prior := func(weight float64) []float64 {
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

// Suspected guesses which foreign accounts were reported, using only the bank's own ledger. It
// rates each by its proximity to the bank's risky accounts, using one step of the neighbourhood
// method.
func Suspected(l *ledger.Ledger) map[ledger.Endpoint]float64 {
	both := *l
	both.Rules.Neighbourhood = true
	v := NewView(&both, l.Unmatched(), 0, 0)
	risks, byAccount := make([]float64, len(v.Foreign)), make(map[ledger.Endpoint]float64)
	for i, a := range l.Accounts {
		v.initial[i] = a.Score // full score, including the part not sent to other banks
	}
	v.outer.addTransposedTo(risks, v.initial)
	for f, account := range v.Foreign {
		byAccount[account] = risks[f]
	}
	return byAccount
}

package learn

import (
	"math"
	"slices"

	"riskprop/party/ledger"
)

// maxScore is the highest score of an account that is not reported.
const maxScore = 0.999999

// meanShift returns the number that must be added to log-odds to give their scores a mean. It
// returns 0 for a mean of 0.
func meanShift(logOdds []float64, mean float64) float64 {
	if mean == 0 || len(logOdds) == 0 {
		return 0
	}
	target := math.Log(math.Atanh(mean))
	low, high := target-slices.Max(logOdds), target-slices.Min(logOdds)
	for range 40 { // bisection, which converges even where most of the sum is saturated
		middle, sum := (low+high)/2, 0.0
		for _, z := range logOdds {
			sum += math.Tanh(math.Exp(z + middle))
		}
		if sum < mean*float64(len(logOdds)) {
			low = middle
		} else {
			high = middle
		}
	}
	return low
}

// ScaleOwn scales the scores of a ledger so that those that are sent have a mean, unless that is 0.
// It is exported for riskprop's own commands.
func ScaleOwn(l *ledger.Ledger, mean float64, reported ...string) (scores, sent []float64) {
	for _, a := range l.Accounts {
		scores = append(scores, a.Score)
		sent = append(sent, a.Sent())
	}
	if mean == 0 {
		return scores, sent
	}
	logOdds := func(score float64) float64 { return math.Log(math.Atanh(min(score, maxScore)) + 1e-9) }
	for i := range sent {
		sent[i] = logOdds(sent[i])
	}
	shift := meanShift(sent, mean)
	for i := range sent {
		sent[i] = score(sent[i] + shift)
		scores[i] = score(logOdds(scores[i]) + shift)
	}
	return scores, sent
}

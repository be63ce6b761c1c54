package learn

import (
	"math"
	"slices"

	"riskprop/party/ledger"
	"riskprop/party/parallel"
)

// maxScore is the highest score of an account that is not reported.
const maxScore = 0.999999

// meanShift returns the constant to add to logOdds so that the resulting scores have the given
// mean. It returns 0 if mean is 0.
func meanShift(logOdds []float64, mean float64) float64 {
	if mean == 0 || len(logOdds) == 0 {
		return 0
	}
	target := math.Log(math.Atanh(mean))
	low, high := target-slices.Max(logOdds), target-slices.Min(logOdds)
	scores := make([]float64, len(logOdds))
	for range 40 { // bisection converges even when most scores are saturated
		middle, sum := (low+high)/2, 0.0
		parallel.Each(len(scores), batch, func(i int) { scores[i] = math.Tanh(math.Exp(logOdds[i] + middle)) })
		for _, score := range scores {
			sum += score
		}
		if sum < mean*float64(len(logOdds)) {
			low = middle
		} else {
			high = middle
		}
	}
	return low
}

// ScaleAccounts returns accounts.csv with its scores scaled to the given mean. It replaces
// [Pipeline] for a bank that trains no model, and needs no payments.
func ScaleAccounts(accounts ledger.Input, bank string, mean float64) ([]byte, error) {
	l, err := ledger.ReadAccounts(accounts, bank)
	if err != nil {
		return nil, err
	}
	scores, sent := scaleOwn(l.Accounts, mean)
	return l.RescoreSent(accounts, scores, sent)
}

// scaleOwn scales the bank-supplied scores so that the scores sent to other banks have the given
// mean. A mean of 0 disables scaling.
func scaleOwn(accounts []ledger.Account, mean float64) (scores, sent []float64) {
	for _, a := range accounts {
		scores = append(scores, a.Score)
		sent = append(sent, a.Sent())
	}
	if mean == 0 {
		return scores, sent
	}
	floor := oddsFloor(sent)
	logOdds := make([]float64, len(sent))
	for i := range sent {
		logOdds[i] = math.Log(odds(sent[i]) + floor)
	}
	shift := meanShift(logOdds, mean)
	for i := range sent {
		sent[i] = score(logOdds[i] + shift)
		scores[i] = score(math.Log(odds(scores[i])+floor) + shift)
	}
	return scores, sent
}

func odds(score float64) float64 { return math.Atanh(min(score, maxScore)) }

// oddsFloor returns a smoothing term to add to the odds of each bank-supplied score. The term grows
// with the fraction of zero scores, and makes up at most two thirds of the resulting total unless
// all scores are zero. Without it, if most scores were zero, scaling to the required mean would
// push the rest close to 1, which other banks would take as near certainty.
func oddsFloor(scores []float64) float64 {
	var zeros, sum float64
	for _, x := range scores {
		sum += odds(x)
		if x == 0 {
			zeros++
		}
	}
	if sum == 0 {
		return 1e-9 // all scores are zero, so any positive term gives the same scaled scores
	}
	n := float64(len(scores))
	return max(2*(zeros/n)*(sum/n), math.SmallestNonzeroFloat64)
}

// WithoutMarks replaces the score of 1 that marks a reported account with the account's sent score
// (see [ledger.Account.Sent]). If that is also 1, it uses the median of the sent scores that are
// not marks. It does not modify accounts. The ids in reported must be sorted.
func WithoutMarks(accounts []ledger.Account, reported []string) []ledger.Account {
	var sent []float64
	for _, a := range accounts {
		if _, found := slices.BinarySearch(reported, a.ID); !found || a.Sent() < 1 {
			sent = append(sent, a.Sent())
		}
	}
	if sent == nil { // every sent score is 1, so none singles out an account
		return accounts
	}
	slices.Sort(sent)
	accounts = slices.Clone(accounts)
	for i, a := range accounts {
		switch _, found := slices.BinarySearch(reported, a.ID); {
		case found && a.Sent() == 1:
			accounts[i] = ledger.Account{ID: a.ID, Score: sent[(len(sent)-1)/2]}
		case found && a.Score == 1:
			accounts[i] = ledger.Account{ID: a.ID, Score: a.Sent()}
		}
	}
	return accounts
}

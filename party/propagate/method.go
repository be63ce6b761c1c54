package propagate

import (
	"math/big"

	"riskprop/crypto/fixed"
	"riskprop/crypto/modular"
)

// This file implements the update rules of the flow and neighbourhood methods; see PROTOCOL.md,
// sections 3.6 and 3.7. Each step computes new = keep·old + take·(weighted mean of the sources).
// The neighbourhood method follows edges in both directions and operates on y = x/√d, where x is
// the account's value and d its degree (the sum of its weights).

// weight converts an edge's amount to its weight in the mean of an account's source scores.
func (s *setup) weight(amount fixed.Amount) fixed.Amount {
	if s.Manifest.Neighbourhood {
		return amount.Sqrt()
	}
	return amount
}

// coefficients returns the factors in the given step's update rule, new = keep·old + take·(weighted
// mean of the sources). They are in units of 2^-weight_bits.
func (s *setup) coefficients(step int, hasIncome bool) (keep, take uint64) {
	m, one := &s.Manifest, uint64(1)<<s.Manifest.WeightBits
	switch {
	case m.Neighbourhood && step == 0: // the initial score plus the neighbours' mean (q + Uq in PROTOCOL.md)
		return one, one - 1
	case m.Neighbourhood: // the neighbours' mean of the step 0 results
		return 0, one - 1
	case m.OwnFunds && !hasIncome:
		return one, 0
	}
	delta := m.Delta[step%len(m.Delta)]
	return one - delta, delta
}

// maxValue returns the upper bound on propagated values, ignoring noise.
func (s *setup) maxValue() uint16 {
	if s.Manifest.Neighbourhood {
		return 2
	}
	return 1
}

// scaled converts account's value x to the form that is encrypted: x/√degree for the neighbourhood
// method, otherwise x. The magnitude never increases.
func (a *agreed) scaled(account int, x *big.Int) *big.Int {
	if a.Manifest.Neighbourhood {
		return a.root(account).Divide(x)
	}
	return x
}

// unscaled is the inverse of scaled.
func (a *agreed) unscaled(account int, y *big.Int) *big.Int {
	if a.Manifest.Neighbourhood {
		return a.root(account).Multiply(y)
	}
	return y
}

func (a *agreed) root(account int) fixed.Root {
	var degree fixed.Amount
	for _, one := range a.flows[0].incomesOf(account) {
		degree = degree.Add(one.amount)
	}
	return fixed.RootOf(degree)
}

// sums returns the weighted sums that update the local accounts in [from, to) in the given step. In
// the last step, the range indexes the accounts selected for opening, and accounts withheld by
// min_sources get an empty sum, which evaluates to 0.
func (a *agreed) sums(step, from, to int) modular.Sums {
	sums := modular.Sums{Offsets: make([]int, 1, to-from+1)}
	last := step+1 == a.packing.Steps
	for account := from; account < to; account++ {
		if !last {
			a.addSum(&sums, step, account)
		} else if account := a.selection.account(account); !a.withheld[account] {
			a.addSum(&sums, step, account)
		}
		sums.Offsets = append(sums.Offsets, len(sums.Index))
	}
	return sums
}

// addSum appends to sums the weighted terms for account's old score and for its sources' scores.
// With alert_share, the last step's weights also include the factor that scaleOf returns for
// account.
func (a *agreed) addSum(sums *modular.Sums, step, account int) {
	incomes := a.flows[step/a.Manifest.Iterations()].incomesOf(account)
	keep, take := a.coefficients(step, len(incomes) > 0)
	if opensOnlyAlerts(a.Manifest) && step+1 == a.packing.Steps {
		factor := a.scaleOf(account).factor
		if factor == 0 {
			return
		}
		if a.Manifest.Neighbourhood {
			take = factor
		}
	}
	amounts := make([]fixed.Amount, len(incomes))
	for i, one := range incomes {
		amounts[i] = one.amount
	}
	weights := fixed.Weights(take, amounts, fixed.MaxWeightBits)[1:]
	if keep > 0 {
		sums.Index = append(sums.Index, uint32(account))
		sums.Weights = append(sums.Weights, keep)
	}
	for i, one := range incomes {
		if one.source != outside {
			sums.Index = append(sums.Index, one.source)
			sums.Weights = append(sums.Weights, weights[i])
		}
	}
}

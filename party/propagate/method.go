package propagate

import (
	"math/big"

	"riskprop/crypto/fixed"
	"riskprop/crypto/modular"
)

// This file has all that the two methods do differently, apart from the direction of the arcs;
// PROTOCOL.md, sections 3.6 and 3.7. Both compute new = keep·old + take·(a weighted mean of the
// sources) in each step. The neighbourhood method does so on y = x/√d, where d is the account's
// degree: the sum of its weights.

// weight returns what the amount of an arc weighs in the mean.
func (s *setup) weight(amount fixed.Amount) fixed.Amount {
	if s.Manifest.Neighbourhood {
		return amount.Sqrt()
	}
	return amount
}

// coefficients returns keep and take of an account in a step, in units of 2^-weight_bits.
func (s *setup) coefficients(step int, hasIncome bool) (keep, take uint64) {
	m, one := &s.Manifest, uint64(1)<<s.Manifest.WeightBits
	switch {
	case m.Neighbourhood && step == 0: // q + Uq
		return one, one - 1
	case m.Neighbourhood: // U of that
		return 0, one - 1
	case m.OwnFunds && !hasIncome:
		return one, 0
	}
	delta := m.Delta[step%len(m.Delta)]
	return one - delta, delta
}

// highest returns the bound of all encrypted values, without noise.
func (s *setup) highest() uint16 {
	if s.Manifest.Neighbourhood {
		return 2
	}
	return 1
}

// scaled converts a value of an account to what is encrypted, without increasing its size.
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
	for _, one := range a.flows[0].of(account) {
		degree = degree.Add(one.amount)
	}
	return fixed.RootOf(degree)
}

// sums returns the weighted sums of a step for the own accounts from ≤ a < to. In the last step the
// range counts only the accounts that are opened, and the sum of an account whose final score is
// withheld is empty, which gives 0.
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

// addSum adds the terms of one account: its old score and its sources. With alert_share, the last
// step includes the account's factor.
func (a *agreed) addSum(sums *modular.Sums, step, account int) {
	incomes := a.flows[step/a.Manifest.Iterations()].of(account)
	keep, take := a.coefficients(step, len(incomes) > 0)
	if alerting(a.Manifest) && step+1 == a.packing.Steps {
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

package plain

import (
	"slices"

	"riskprop/party/ledger"
)

// Private returns, by account, the value that the private parts of a bank's scores add to the joint
// one: what the bank computes alone from them. It returns nil if no score has such a part.
func Private(l *ledger.Ledger, o Options) []float64 {
	if !slices.ContainsFunc(l.Accounts, func(a ledger.Account) bool { return a.Private > 0 }) {
		return nil
	}
	n := Alone(l, nil)
	for i, a := range l.Accounts {
		n.initial[i] = a.Private
	}
	values := n.initial
	for step := range n.Values(Options{Delta: o.Delta, Periods: o.Periods}) {
		values = step
	}
	return values[:len(l.Accounts)]
}

package plain

import "riskprop/party/ledger"

// Private returns, by account, the value that the private parts of a bank's scores add to the joint
// one: what the bank computes alone from them. It returns nil if no score has such a part.
func Private(l *ledger.Ledger, o Options) []float64 {
	if !l.HasPrivate() {
		return nil
	}
	n := Alone(l, nil)
	for i, a := range l.Accounts {
		n.initial[i] = a.Private
	}
	return n.last(Options{Delta: o.Delta, Periods: o.Periods})[:len(l.Accounts)]
}

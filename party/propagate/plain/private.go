package plain

import "riskprop/party/ledger"

// Private propagates the private parts of l's initial scores on the [Alone] network, and returns
// the amount to add to each account's joint value. It returns nil if no score has a private part.
func Private(l *ledger.Ledger, o Options) []float64 {
	if !l.HasPrivate() {
		return nil
	}
	n := Alone(l, nil)
	for i, a := range l.Accounts {
		n.initial[i] = a.Private
	}
	return n.finalValues(Options{Delta: o.Delta, Periods: o.Periods})[:len(l.Accounts)]
}

package plain

import (
	"slices"

	"riskprop/party/ledger"
)

// Baselines holds the propagated values that a bank can compute from its own data, indexed by
// account. [ledger.Hubs.Damp] and [ledger.Rules.Score] have not been applied to them. Alone and
// Inside differ only with the neighbourhood method, where Alone includes risk that leaves the bank
// and returns.
type Baselines struct {
	Self   []float64 // value without contributions from other accounts
	Inside []float64 // like Alone, but accounts at other banks do not relay scores
	Alone  []float64 // value on the [Alone] network
	// Sends is like Inside, but holds the values after the first iteration (q + Uq in the package
	// comment). It is nil unless the neighbourhood method is used.
	Sends []float64
}

// BaselinesOf computes the baselines of l. It builds the network once and modifies its arcs between
// propagations.
func BaselinesOf(l *ledger.Ledger, o Options) (b Baselines) {
	n, own := Alone(l, nil), int32(len(l.Accounts))
	b.Alone = slices.Clone(n.finalValues(o)[:own])
	// Propagation is linear, so treating the scores of all other payers as 0 isolates an account's
	// own contribution.
	if !l.Rules.Neighbourhood {
		n.mute(func(a arc) bool { return a.source != a.destination })
		b.Self, b.Inside = n.finalValues(o), b.Alone
		return b
	}
	n.initial = n.initial[:own]
	n.periods[0] = slices.DeleteFunc(n.periods[0], func(a arc) bool { return a.destination >= own })
	n.mute(func(a arc) bool { return a.source >= own })
	for values := range n.Values(o) {
		b.Sends, b.Inside = b.Inside, slices.Clone(values)
	}
	b.Self = make([]float64, own)
	return b
}

// mute silences the arcs for which muted returns true. They keep their weights but carry a score of
// 0.
func (n *Network) mute(muted func(arc) bool) {
	for _, arcs := range n.periods {
		for i, a := range arcs {
			if muted(a) {
				arcs[i].source = outside
			}
		}
	}
}

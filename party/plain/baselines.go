package plain

import (
	"slices"

	"riskprop/party/ledger"
)

// Baselines are the values that a bank computes by itself, by account; see [ledger.Rules.Score].
// What leaves the bank and comes back is only in Alone, and only with the neighbourhood method.
// They are the values before [ledger.Hubs.Damp].
type Baselines struct {
	Self          []float64 // without any other account
	Inside, Alone []float64 // of the networks of these names
	Sends         []float64 // with the neighbourhood method: q + Uq of Inside
}

// BaselinesOf computes them on one network, from which it takes away more and more.
func BaselinesOf(l *ledger.Ledger, o Options) (b Baselines) {
	n, own := Alone(l, nil), int32(len(l.Accounts))
	b.Alone = slices.Clone(n.last(o)[:own])
	if !l.Rules.Neighbourhood { // scores are linear, so a part is a run in which other payers are muted
		n.mute(func(a arc) bool { return a.source != a.destination })
		b.Self, b.Inside = n.last(o), b.Alone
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

// mute makes some arcs carry a score of 0.
func (n *Network) mute(muted func(arc) bool) {
	for _, arcs := range n.periods {
		for i, a := range arcs {
			if muted(a) {
				arcs[i].source = outside
			}
		}
	}
}

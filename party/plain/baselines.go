package plain

import (
	"slices"

	"riskprop/party/ledger"
)

// Baselines holds the values that a bank computes from its own data, indexed by account, before
// [ledger.Hubs.Damp] and [ledger.Rules.Score] are applied. Risk that leaves the bank and returns is
// included only in Alone, and only with the neighbourhood method.
type Baselines struct {
	Self          []float64 // value without contributions from other accounts
	Inside, Alone []float64 // values on the [Inside] and [Alone] networks
	Sends         []float64 // first iteration (q + Uq) on the Inside network; neighbourhood method only
}

// BaselinesOf computes the baselines of l. It reuses one network, muting or removing arcs between
// runs.
func BaselinesOf(l *ledger.Ledger, o Options) (b Baselines) {
	n, own := Alone(l, nil), int32(len(l.Accounts))
	b.Alone = slices.Clone(n.finalValues(o)[:own])
	// Scores are linear, so muting the other payers isolates an account's own contribution.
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

// mute makes the arcs selected by muted carry a score of 0. They keep their weights.
func (n *Network) mute(muted func(arc) bool) {
	for _, arcs := range n.periods {
		for i, a := range arcs {
			if muted(a) {
				arcs[i].source = outside
			}
		}
	}
}

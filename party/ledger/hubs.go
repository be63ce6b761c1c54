package ledger

import (
	"math"
	"slices"

	"riskprop/party/parallel"
)

// Hubs is the set of accounts with more counterparties than [Rules.HubLimit]. The zero value is
// empty.
type Hubs struct {
	Counterparties map[int]int // number of counterparties, keyed by the hub's account index

	limit uint32
}

// Factor returns the multiplier that reduces the risk that a hub receives from its neighbours. It
// is √(HubLimit/k) for a hub with k counterparties, and 1 for any other account. The result is
// bit-identical on every processor.
func (h Hubs) Factor(account int) float64 {
	if k, isHub := h.Counterparties[account]; isHub {
		return math.Sqrt(float64(h.limit) / float64(k))
	}
	return 1
}

// Damp multiplies an account's propagated value by [Hubs.Factor], giving its neighbourhood risk.
func (h Hubs) Damp(account int, value float64) float64 {
	return float64(h.Factor(account) * value) // the conversion prevents a fused multiply-add
}

// Hubs finds the accounts with more distinct counterparties than [Rules.HubLimit], ignoring edges
// marked LeftOut. It finds none if the limit is 0 or [Rules.Neighbourhood] is false. To ignore
// edges dropped in matching with other banks, call [Ledger.Without] first.
func (l *Ledger) Hubs() Hubs {
	if l.Rules.HubLimit == 0 || !l.Rules.Neighbourhood {
		return Hubs{}
	}
	l = l.Compact()
	nobody := uint32(len(l.Accounts))
	edges := parallel.Group(l.Len(), nobody, func(i int) (from, to uint32) {
		from, to = l.graph.pairs[i][0], l.graph.pairs[i][1]
		if l.graph.leftOut[i] || from == to || from == nobody {
			return nobody, nobody
		}
		return from, to
	})
	hubs := Hubs{Counterparties: make(map[int]int), limit: l.Rules.HubLimit}
	for account := range nobody {
		if uint32(len(edges.Of(account))) <= hubs.limit {
			continue
		}
		var ends []uint32
		for _, i := range edges.Of(account) {
			ends = append(ends, l.graph.pairs[i][:]...)
		}
		slices.Sort(ends)
		if k := len(slices.Compact(ends)) - 1; uint32(k) > hubs.limit { // subtract 1 for the account itself
			hubs.Counterparties[int(account)] = k
		}
	}
	return hubs
}

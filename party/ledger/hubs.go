package ledger

import (
	"math"
	"slices"

	"riskprop/party/parallel"
)

// Hubs are the accounts of a ledger that have more counterparties than [Rules.HubLimit]. The zero
// value has none. It is exported for riskprop's own commands.
type Hubs struct {
	Counterparties map[int]int // their numbers, by the index of the hub

	limit uint32
}

// Factor returns what the g of an account is multiplied by: √(limit/k) for a hub with k
// counterparties, and otherwise 1. It has the same bits on every processor.
func (h Hubs) Factor(account int) float64 {
	if k, isHub := h.Counterparties[account]; isHub {
		return math.Sqrt(float64(h.limit) / float64(k))
	}
	return 1
}

// Damp returns the g of an account, given the value that a propagation has computed for it.
func (h Hubs) Damp(account int, value float64) float64 {
	return float64(h.Factor(account) * value) // the conversion prevents a fused multiply-add
}

// Hubs finds the hubs. The counterparties of an account are the distinct other accounts with which
// it has an edge that is not left out. After a matching, call [Ledger.Without] first.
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
		if k := len(slices.Compact(ends)) - 1; uint32(k) > hubs.limit { // one of the ends is the account
			hubs.Counterparties[int(account)] = k
		}
	}
	return hubs
}

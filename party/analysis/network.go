package analysis

import (
	"iter"
	"math"
	"slices"

	"riskprop/party/ledger"
	"riskprop/party/parallel"
	"riskprop/party/propagate/plain"
)

// network indexes a compact ledger's edges by this bank's accounts.
type network struct {
	*ledger.Ledger
	// edges lists each account's incoming edges and, with the neighbourhood method, its outgoing
	// ones. Edges marked LeftOut are omitted.
	edges       parallel.Groups
	end         int   // index just past the last edge in the run's periods
	unconfirmed []int // sorted indices of unconfirmed edges; see [Run]

	hubs      ledger.Hubs
	baselines plain.Baselines
	degree    []float64 // total edge weight per account; neighbourhood method only
}

func newNetwork(l *ledger.Ledger, run Run) *network {
	n := &network{Ledger: l, unconfirmed: run.Unconfirmed}
	n.end, _ = l.Period(run.Periods)
	parallel.Do(
		func() { n.baselines = plain.BaselinesOf(l, plain.Options{Delta: run.Delta, Periods: run.Periods}) },
		func() { n.edges = parallel.Group(l.Len(), uint32(len(l.Accounts)), n.receivers) },
		func() { n.hubs = l.Hubs() },
		func() { n.degree = degrees(l) })
	return n
}

// receivers returns the endpoint numbers of an edge's payer and payee. An endpoint that receives no
// score along the edge is replaced by len(n.Accounts). The payer receives a score only with the
// neighbourhood method.
func (n *network) receivers(edge int) (a, b uint32) {
	none := uint32(len(n.Accounts))
	from, to := n.Numbers(edge)
	switch _, counts := n.Amount(edge); {
	case !counts:
		return none, none
	case n.Rules.Neighbourhood:
		return uint32(from), uint32(to)
	}
	return none, uint32(to)
}

func degrees(l *ledger.Ledger) []float64 {
	if !l.Rules.Neighbourhood {
		return nil
	}
	sums := make([]float64, len(l.Accounts)+1) // the extra element collects accounts held elsewhere
	for i := range l.Len() {
		from, to := l.Numbers(i)
		if amount, counts := l.Amount(i); counts && from != to && from != len(l.Accounts) {
			sums[min(from, len(l.Accounts))] += math.Sqrt(amount)
			sums[min(to, len(l.Accounts))] += math.Sqrt(amount)
		}
	}
	return sums[:len(l.Accounts)]
}

func (n *network) isUnconfirmed(edge int) bool {
	_, found := slices.BinarySearch(n.unconfirmed, edge)
	return found
}

// tie is an edge viewed from the account that receives a score along it.
type tie struct {
	edge, other int
	amount      float64
	paid        bool // whether the account paid other, rather than the reverse
}

// ties yields the edges that carry other accounts' scores to account, in ledger order.
func (n *network) ties(account int) iter.Seq[tie] {
	return func(yield func(tie) bool) {
		for _, i := range n.edges.Of(uint32(account)) {
			from, to := n.Numbers(int(i))
			t := tie{edge: int(i), other: from, paid: from == account}
			t.amount, _ = n.Amount(t.edge)
			if t.paid {
				t.other = to
			}
			if from != to && from != len(n.Accounts) && !yield(t) {
				return
			}
		}
	}
}

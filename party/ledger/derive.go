package ledger

import (
	"fmt"
	"slices"

	"riskprop/crypto/fixed"
	"riskprop/party/parallel"
)

// Without returns a ledger in which the edges at the given indexes are marked LeftOut.
func (l *Ledger) Without(edges []int) *Ledger {
	if len(edges) == 0 {
		return l
	}
	if l.graph != nil {
		g := *l.graph
		g.leftOut = slices.Clone(g.leftOut)
		for _, at := range edges {
			g.leftOut[at] = true
		}
		return l.withGraph(g)
	}
	copied := *l
	copied.Edges = slices.Clone(l.Edges)
	for _, at := range edges {
		copied.Edges[at].LeftOut = true
	}
	return &copied
}

// AtLeast returns a copy of l with [Rules.MinAmount] set to amount. Edges between accounts are
// marked LeftOut if they fall below this minimum. Margin entries have no amounts and are
// unaffected. The amount must not be below l's current minimum: excluded edges are never restored.
func (l *Ledger) AtLeast(amount fixed.Amount) *Ledger {
	c := l.Compact()
	edges, margin := c.graph.links()
	small := Rules{MinAmount: amount}.leaveOutSmall(edges, uint32(len(c.Accounts)))
	c = c.withGraph(newGraph(edges, margin, c.graph.others))
	c.Rules.MinAmount = amount
	c.Counts.Small += small
	return c.inForm(l.graph != nil)
}

// leaveOutSmall marks edges between two accounts as left out if their amount is below
// [Rules.MinAmount], and returns how many it newly marked. The outside argument is the endpoint
// number that represents non-member banks.
func (r Rules) leaveOutSmall(edges []link, outside uint32) (count int) {
	for i, k := range edges {
		if k.amount.Compare(r.MinAmount) < 0 && !k.leftOut && k.source != outside && k.source != k.destination {
			edges[i].leftOut = true
			count++
		}
	}
	return count
}

// OnePeriod returns a ledger with all periods summed into period 0 and no margin, or l itself if it
// has one period. Apply a minimum amount afterwards, with [Ledger.AtLeast].
func (l *Ledger) OnePeriod() *Ledger {
	if l.Periods() == 1 {
		return l
	}
	c := l.Compact()
	sorted := identity(c.Endpoints())
	parallel.Sort(sorted, func(a, b uint32) int { return c.endpoint(a).Compare(c.endpoint(b)) })
	edges, _ := c.graph.links()
	for i := range edges {
		edges[i].period = 0
	}
	relabel(edges, inverse(sorted))
	edges, _ = c.Rules.addUp(edges)
	relabel(edges, sorted)
	return c.withGraph(newGraph(edges, nil, c.graph.others)).inForm(l.graph != nil)
}

// ReadOnePeriod is like [Files.Read], but merges all periods before applying the minimum amount.
func (f Files) ReadOnePeriod(rules Rules, bank string, banks []string) (*Ledger, error) {
	least := rules.MinAmount
	compact := rules.Compact
	rules.MinAmount, rules.Compact = fixed.Amount{}, true
	l, err := f.Read(rules, bank, banks)
	if err != nil {
		return nil, err
	}
	return l.OnePeriod().AtLeast(least).inForm(compact), nil
}

// CheckPeriods returns an error if l has more periods than its propagation method supports.
func (l *Ledger) CheckPeriods() error {
	if l.Rules.Neighbourhood && l.Periods() > 1 {
		return fmt.Errorf("%s has payments in period %d, but the neighbourhood method needs a single period: "+
			"remove the period column from its transactions, or prepare them with time.period: all",
			l.Bank, l.Periods()-1)
	}
	return nil
}

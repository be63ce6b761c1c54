package ledger

import (
	"fmt"
	"slices"

	"riskprop/crypto/fixed"
	"riskprop/party/internal/parallel"
)

// Without returns a ledger in which the edges with these indexes are left out.
func (l *Ledger) Without(edges []int) *Ledger {
	if len(edges) == 0 {
		return l
	}
	if l.graph != nil {
		g := *l.graph
		g.dropped = make([]bool, l.Len())
		copy(g.dropped, l.graph.dropped)
		for _, at := range edges {
			g.dropped[at] = true
		}
		return l.with(g)
	}
	copied := *l
	copied.Edges = slices.Clone(l.Edges)
	for _, at := range edges {
		copied.Edges[at].LeftOut = true
	}
	return &copied
}

// copy returns a compact copy of the ledger, whose edges may be changed.
func (l *Ledger) copy() *Ledger {
	l = l.Compact()
	g := *l.graph
	g.edges, g.dropped = make([]link, l.Len()), nil
	for i := range g.edges {
		g.edges[i] = l.graph.link(i)
	}
	return l.with(g)
}

// AtLeast returns a ledger with a higher [Rules.MinAmount]. The margin has no amounts, and stays.
func (l *Ledger) AtLeast(amount fixed.Amount) *Ledger {
	c := l.copy()
	c.Rules.MinAmount = amount
	c.Counts.Small += c.Rules.leaveOutSmall(c.graph.edges, uint32(len(c.Accounts)))
	return c.inForm(l.graph != nil)
}

// leaveOutSmall applies [Rules.MinAmount], given the number of the zero endpoint. It returns how
// many edges that leaves out.
func (r Rules) leaveOutSmall(edges []link, outside uint32) (count int) {
	for i, k := range edges {
		if k.amount.Compare(r.MinAmount) < 0 && !k.leftOut && k.source != outside && k.source != k.destination {
			edges[i].leftOut = true
			count++
		}
	}
	return count
}

// OnePeriod returns a ledger in which the edges of all periods are added up in period 0. It has no
// margin. Apply a minimum amount afterwards, with [Ledger.AtLeast].
func (l *Ledger) OnePeriod() *Ledger {
	if l.Periods() == 1 {
		return l
	}
	c := l.copy()
	g, sorted := c.graph, identity(c.Endpoints())
	parallel.Sort(sorted, func(a, b uint32) int { return c.endpoint(a).Compare(c.endpoint(b)) })
	for i := range g.edges {
		g.edges[i].period = 0
	}
	relabel(g.edges, inverse(sorted))
	g.edges, _ = c.Rules.addUp(g.edges)
	relabel(g.edges, sorted)
	g.margin = nil
	return c.inForm(l.graph != nil)
}

// ReadOnePeriod is like [Files.Read], and adds up all periods before it applies a minimum amount.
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

// CheckPeriods returns an error if the ledger has more periods than its method takes.
func (l *Ledger) CheckPeriods() error {
	if l.Rules.Neighbourhood && l.Periods() > 1 {
		return fmt.Errorf("%s has payments in period %d, but the method neighbourhood takes one period: "+
			"remove the column period from its transactions, or prepare them as one period", l.Bank, l.Periods()-1)
	}
	return nil
}

package convert

import (
	"slices"
	"sync/atomic"

	"riskprop/cmd/riskprop/internal/engine/convert/cell"
	"riskprop/party/ledger"
	"riskprop/party/parallel"
)

func (n *network) calendar() calendar {
	c := calendar{&n.window, n.counted.First}
	switch {
	case !c.Start.IsZero():
		c.first = cell.DayOf(c.Start)
	case n.own != "" && c.Unit > 0:
		c.first = 0 // the same at all banks, whatever their first days are
	}
	return c
}

// withinMargin reports whether there are payments, and none is beyond the margin. That tells a bank
// without payments in the period from the export of another month.
func (n *network) withinMargin() bool {
	c := n.calendar()
	return !c.Start.IsZero() && len(n.payments) > 0 && !slices.ContainsFunc(n.payments, func(p payment) bool {
		first, last := c.near(p.day)
		return first > last
	})
}

// finish adds up the payments by period, or with days by day, and derives those of the margin.
func (n *network) finish() {
	c := n.calendar()
	n.separateAdjacent()
	kept := n.payments[len(n.adjacent):][:0]
	var days placements
	for _, p := range n.payments {
		p.flags &= notCash
		at := days.of(c, p.day)
		period := at.period
		if c.Margin > 0 && p.source != 0 {
			for other := at.first; other <= at.last; other++ {
				if other != period && n.bankAt[p.source] != n.bankAt[p.destination] {
					n.margin = collect(n.margin, payment{booking{p.source, p.destination, cell.Day(other), p.kind, 0},
						p.amount, p.count, 0})
				}
			}
		}
		if !n.days {
			p.day = cell.Day(period)
		}
		if period >= 0 {
			kept = append(kept, p)
		}
	}
	for _, p := range n.withdrawals {
		if period := days.of(c, p.day).period; period >= 0 && period <= ledger.MaxPeriod {
			p.flags, p.kind = 0, 0
			kept = append(kept, p)
		}
	}
	n.payments, n.margin = addUp(kept, byPeriod), addUp(n.margin, byPeriod)
	if len(n.margin) > 0 {
		n.trimMargin()
	}
}

// trimMargin removes from the margin what its period has.
func (n *network) trimMargin() {
	repeated := make([]atomic.Bool, len(n.margin))
	parallel.Each(len(n.payments), rangeSize, func(i int) {
		p := n.payments[i]
		p.day = cell.Day(n.periodOf(p))
		if at, listed := slices.BinarySearchFunc(n.margin, p, compareBookings); listed {
			repeated[at].Store(true)
		}
	})
	for i := range repeated {
		if repeated[i].Load() {
			n.margin[i].amount = 0
		}
	}
	n.margin = slices.DeleteFunc(n.margin, func(p payment) bool { return p.amount == 0 })
}

// separateAdjacent moves to the front the payments between banks that are in a margin and in no
// period. The margin itself has no dates, and lacks the pairs that its period has.
func (n *network) separateAdjacent() {
	c := n.calendar()
	for i, p := range n.payments {
		if c.Layout == "" || c.covers(p.day) || p.source == 0 {
			continue
		}
		from, to := n.bankAt[p.source], n.bankAt[p.destination]
		if first, last := c.near(p.day); first <= last && from != to && !n.standIn[from] && !n.standIn[to] {
			next := len(n.adjacent)
			n.payments[i], n.payments[next] = n.payments[next], p
			n.adjacent = n.payments[:next+1]
		}
	}
}

// periodOf returns the period of a payment that finish has kept.
func (n *network) periodOf(p payment) int {
	if n.days {
		return n.calendar().period(p.day)
	}
	return int(p.day)
}

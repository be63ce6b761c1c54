package prepare

import (
	"slices"
	"sync/atomic"
	"time"

	"riskprop/party/ledger"
	"riskprop/party/parallel"
)

// calendar divides days into periods.
type calendar struct {
	*clock
	first day
}

func (n *network) calendar() calendar {
	c := calendar{&n.clock, n.counted.first}
	switch {
	case !c.Start.IsZero():
		c.first = dayOf(c.Start)
	case n.own != "" && c.Unit > 0:
		c.first = 0 // the same at all banks, whatever their first days are
	}
	return c
}

// period returns the period of a day that is not before the first.
func (c calendar) period(d day) int {
	switch {
	case !c.hasDays():
		return int(d)
	case c.Days > 0:
		return int(d-c.first) / c.Days
	}
	return month(d) - month(c.first)
}

// lastDay returns the day on which a period ends.
func (c calendar) lastDay(period int) day {
	if c.Days > 0 {
		return c.first + day((period+1)*c.Days-1)
	}
	at := c.first.date()
	return dayOf(time.Date(at.Year(), at.Month()+time.Month(period+1), 0, 0, 0, 0, 0, time.UTC))
}

// near returns the range of periods that have a day within the margin of d. It may be empty.
func (c calendar) near(d day) (first, last int) {
	from, to := max(d-day(c.Margin), c.first), min(d+day(c.Margin), c.end)
	if from > to {
		return 0, -1
	}
	return c.period(from), min(c.period(to), ledger.MaxPeriod)
}

// placement is where the payments of a day belong.
type placement struct {
	day         day
	set         bool
	period      int // -1: none
	first, last int // see near
}

// placements caches them, modulo 512 days.
type placements [512]placement

func (cache *placements) of(c calendar, d day) *placement {
	p := &cache[uint(d)%uint(len(cache))]
	if !p.set || p.day != d {
		*p = placement{day: d, set: true, period: -1}
		if c.covers(d) {
			p.period = c.period(d)
		}
		p.first, p.last = c.near(d)
	}
	return p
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

// span is a range of days.
type span struct {
	first, last day
	set         bool
}

func (s *span) add(d day) {
	if !s.set {
		*s = span{d, d, true}
	}
	s.first, s.last = min(s.first, d), max(s.last, d)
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
					n.margin = collect(n.margin, payment{booking{p.source, p.destination, day(other), p.kind, 0},
						p.amount, p.count, 0})
				}
			}
		}
		if !n.days {
			p.day = day(period)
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
		p.day = day(n.periodOf(p))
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

package convert

import (
	"slices"
	"sync/atomic"

	"riskprop/cmd/riskprop/internal/convert/cell"
	"riskprop/party/ledger"
	"riskprop/party/parallel"
)

// periodSums holds the aggregated payments, ready for output.
type periodSums struct {
	calendar calendar
	daily    bool      // aggregate by day; if false, payment.day holds a period number
	gap      cell.Span // longest gap between payments, if over a year
	earlyGap bool      // fewer rows precede the gap than follow it

	payments []payment
	margin   []payment // interbank payments dated just outside a period; payment.day holds that period's number
	adjacent []payment // interbank payments dated just outside the configured date range
}

// assign aggregates payments and withdrawals by period, or by day if s.daily is set. It drops those
// outside the configured date range. If an interbank payment lies within s.calendar.Margin days of
// another period, assign also adds it to s.margin for that period.
func (s *periodSums) assign(withdrawals []payment, bankAt []uint32) {
	c := s.calendar
	kept := s.payments[len(s.adjacent):][:0]
	var days placements
	for _, p := range s.payments {
		p.flags &= notCash
		at := days.of(c, p.day)
		period := at.period
		if c.Margin > 0 && p.source != 0 {
			for other := at.first; other <= at.last; other++ {
				if other != period && bankAt[p.source] != bankAt[p.destination] {
					s.margin = collect(s.margin, payment{booking{p.source, p.destination, cell.Day(other), p.kind, 0},
						p.amount, p.count, 0})
				}
			}
		}
		if !s.daily {
			p.day = cell.Day(period)
		}
		if period >= 0 {
			kept = append(kept, p)
		}
	}
	for _, p := range withdrawals {
		if period := days.of(c, p.day).period; period >= 0 && period <= ledger.MaxPeriod {
			p.flags, p.kind = 0, 0
			kept = append(kept, p)
		}
	}
	s.payments, s.margin = addUp(kept, byPeriod), addUp(s.margin, byPeriod)
	if len(s.margin) > 0 {
		s.trimMargin()
	}
}

// trimMargin removes an entry from s.margin if s.payments already has a payment with the same
// period, accounts and kind.
func (s *periodSums) trimMargin() {
	var mayHaveMargin [256]bool // by the period's low byte; saves the search for other periods
	for _, p := range s.margin {
		mayHaveMargin[uint8(p.day)] = true
	}
	repeated := make([]atomic.Bool, len(s.margin))
	parallel.Each(len(s.payments), rangeSize, func(i int) {
		p := s.payments[i]
		p.day = cell.Day(s.periodOf(p))
		if !mayHaveMargin[uint8(p.day)] {
			return
		}
		if at, listed := slices.BinarySearchFunc(s.margin, p, compareBookings); listed {
			repeated[at].Store(true)
		}
	})
	for i := range repeated {
		if repeated[i].Load() {
			s.margin[i].amount = 0
		}
	}
	s.margin = slices.DeleteFunc(s.margin, func(p payment) bool { return p.amount == 0 })
}

// separateAdjacent moves interbank payments dated just outside the configured date range to the
// front of s.payments, and sets s.adjacent to that prefix. They are needed to answer other banks'
// requests. s.margin is not enough for that, since it has no dates and omits some payments.
func (s *periodSums) separateAdjacent(bankAt []uint32, standIn map[uint32]bool) {
	c := s.calendar
	for i, p := range s.payments {
		if c.Layout == "" || c.covers(p.day) || p.source == 0 {
			continue
		}
		from, to := bankAt[p.source], bankAt[p.destination]
		if first, last := c.near(p.day); first <= last && from != to && !standIn[from] && !standIn[to] {
			next := len(s.adjacent)
			s.payments[i], s.payments[next] = s.payments[next], p
			s.adjacent = s.payments[:next+1]
		}
	}
}

// periodOf returns the period of p. It is valid only after assign.
func (s *periodSums) periodOf(p payment) int {
	if s.daily {
		return s.calendar.period(p.day)
	}
	return int(p.day)
}

package convert

import (
	"runtime"
	"slices"

	"riskprop/cmd/riskprop/internal/convert/cell"
	"riskprop/party/config"
	"riskprop/party/parallel"
)

// journal holds the payments, summed by day, and the totals of all rows and amounts read.
type journal struct {
	window      window
	payments    []payment
	withdrawals []payment // cash withdrawals; shown in the investigators' report but not scored
	netter      netter

	exported   cell.Span // date range of the rows that pass the filters
	counted    cell.Span // date range of the rows included in scoring
	earliest   string    // file and line of a row dated counted.First
	latest     string    // file and line of a row dated counted.Last
	onlyMargin bool      // all payments are dated just outside the configured date range

	totals       totals
	leftOut      LeftOut
	reversals    int // number of reversal rows
	beyondMargin int // number of rows more than window.Margin days outside the configured date range
}

func newJournal(t config.Time) *journal {
	j := &journal{window: newWindow(t)}
	j.netter = netter{window: &j.window, totals: &j.totals, reversalAt: make(map[booking]string)}
	return j
}

// countRow updates the row statistics and reports whether the current row is included in scoring.
func (j *journal) countRow(row *cursor, p payment, paidOut bool) (included bool) {
	j.exported.Add(p.day)
	if j.window.covers(p.day) {
		j.totals.source.inPeriod.add(p)
	}
	if w := &j.window; w.before(p.day+cell.Day(w.Margin)) || w.after(p.day-cell.Day(w.Margin)) {
		j.beyondMargin++
	}
	switch {
	case p.flags&reverses != 0:
		j.reversals++
	case j.window.before(p.day):
		j.leftOut.Early++
	case !j.window.covers(p.day):
		j.leftOut.Late++
	case p.amount == 0:
		j.leftOut.ZeroAmount++
	case paidOut:
		j.leftOut.CashOut++
	case p.destination == 0:
		j.leftOut.NoDestination++
	case p.source == p.destination:
		j.leftOut.ToItself++
	default:
		if !j.counted.Set || p.day < j.counted.First {
			j.earliest = row.place()
		}
		if !j.counted.Set || p.day > j.counted.Last {
			j.latest = row.place()
		}
		j.counted.Add(p.day)
		return true
	}
	return false
}

// add records p, the payment parsed from the current row.
func (j *journal) add(row *cursor, p payment) {
	j.totals.addRow(outcomeKept, p.amount)
	if p.flags&reverses != 0 && j.netter.reversalAt[p.booking] == "" {
		j.netter.reversalAt[p.booking] = row.place()
	}
	capacity := cap(j.payments)
	j.payments = collect(j.payments, p)
	if cap(j.payments) > capacity && capacity > 1<<18 {
		// A garbage collection during the copy may have counted both the old and the new slice as
		// live, and set its heap goal too high. Collect again to lower the goal.
		runtime.GC()
	}
}

// renumber updates the payments' account indices after accounts have been merged. moved[i] is the
// new index of account i.
func (j *journal) renumber(moved []uint32) {
	for i := range j.payments {
		p := &j.payments[i]
		where, there := j.netter.reversalAt[p.booking]
		p.source, p.destination = moved[p.source], moved[p.destination]
		if there {
			j.netter.reversalAt[p.booking] = where
		}
	}
}

// net deduplicates payments that appear in both the payer's and the payee's statement, and
// subtracts reversals from their originals. It then drops the reversals, fully cancelled payments,
// self-payments and payments without a payee.
func (j *journal) net(kinds []kind, keepWithdrawals bool) {
	j.payments = addUp(j.payments, byPair)
	for rest := j.payments; len(rest) > 0; {
		size := 1
		for size < len(rest) && rest[size].pair() == rest[0].pair() {
			size++
		}
		pair := rest[:size]
		rest = rest[size:]
		j.netter.dropMirrored(pair)
		for i := range pair {
			if r := &pair[i]; r.flags&reverses != 0 && r.amount > 0 {
				j.netter.reverse(r, upTo(pair, r.day))
			}
		}
	}
	j.drop(outcomeNetted, func(p payment) bool { return p.amount == 0 || p.flags&reverses != 0 })
	j.drop(outcomeUnused, func(p payment) bool { return p.source == p.destination })
	for _, p := range j.payments {
		if k := &kinds[p.kind]; keepWithdrawals && p.destination == 0 && (k.cashIn || k.cashOut) {
			j.withdrawals = append(j.withdrawals, p)
		}
	}
	j.drop(outcomeUnused, func(p payment) bool { return p.destination == 0 })
}

// drop removes the payments that satisfy condition, and moves their totals from "kept" to outcome.
func (j *journal) drop(outcome int, condition func(payment) bool) {
	dropped := make([]total, len(j.payments)/rangeSize+1)
	parts := parallel.Map(len(j.payments), rangeSize, func(from, to int) []payment {
		var sum total
		kept := slices.DeleteFunc(j.payments[from:to], func(p payment) bool {
			met := condition(p)
			if met {
				sum.add(int(p.rows), int64(p.amount))
			}
			return met
		})
		dropped[from/rangeSize] = sum
		return kept
	})
	j.payments = closeGaps(j.payments, parts)
	for _, sum := range dropped {
		j.totals.outcomes[outcomeKept].subtract(sum)
		j.totals.outcomes[outcome].addTotal(sum)
	}
}

// period returns the date range that [store.Totals.Daily] covers. It returns a single day if the
// range exceeds a year, or if the input has period numbers instead of days.
func (j *journal) period() cell.Span {
	s := j.counted
	if !j.window.Start.IsZero() {
		s.First = cell.DayOf(j.window.Start)
	}
	if !j.window.End.IsZero() {
		s.Last = cell.DayOf(j.window.End)
	}
	if !j.window.hasDays() || s.Last < s.First || s.Last-s.First > 365 {
		s.Last = s.First
	}
	return s
}

const daysPerYear = 366

// longestGap returns the longest run of days in all that have no payment, or the zero Span if none
// has at least the given length.
func (j *journal) longestGap(all cell.Span, least cell.Day) (gap cell.Span) {
	used := make([]bool, all.Last-all.First+1)
	for _, p := range j.payments {
		if p.day >= all.First && p.day <= all.Last {
			used[p.day-all.First] = true
		}
	}
	start := all.First // first day of the current gap
	for day := all.First; day <= all.Last+1; day++ {
		if day <= all.Last && !used[day-all.First] {
			continue
		}
		if day-start >= least {
			gap = cell.Span{First: start, Last: day - 1, Set: true}
			least = day - start + 1
		}
		start = day + 1
	}
	return gap
}

// fewerBefore reports whether the scored payments have fewer rows before day than from day on.
func (j *journal) fewerBefore(day cell.Day) bool {
	var before, after int
	for _, p := range j.payments {
		switch {
		case !j.window.covers(p.day):
		case p.day < day:
			before += int(p.rows)
		default:
			after += int(p.rows)
		}
	}
	return before < after
}

// withinMargin reports whether all payments lie within c.Margin days of the configured date range.
// This distinguishes a month without payments from an export of the wrong month. It returns false
// if the journal is empty or time.start is unset.
func (j *journal) withinMargin(c calendar) bool {
	return !c.Start.IsZero() && len(j.payments) > 0 && !slices.ContainsFunc(j.payments, func(p payment) bool {
		first, last := c.near(p.day)
		return first > last
	})
}

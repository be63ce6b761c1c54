package learn

import (
	"cmp"
	"math"
	"slices"

	"riskprop/party/ledger"
	"riskprop/party/parallel"
)

// extent is the time that a month's payments cover.
type extent struct{ first, last float64 }

func (e extent) span() float64   { return e.last - e.first }
func (e extent) middle() float64 { return (e.first + e.last) / 2 }

// extentOf returns the extent of a column, in which NaN is no value. It leaves out strays: values
// that lie outside the middle 98 % by more than a quarter of that range.
func extentOf(list []ledger.Payment, column func(ledger.Payment) float64) extent {
	const stride = 1 << 14
	runs := slices.Concat(parallel.Map(len(list), stride, func(from, to int) []run {
		return runsOf(list[from:to], column)
	})...)
	if len(runs) == 0 {
		return extent{}
	}
	parallel.Sort(runs, func(a, b run) int { return cmp.Compare(a.value, b.value) })
	n := 0
	for _, r := range runs {
		n += r.count
	}
	middle := extent{valueAt(runs, n/100), valueAt(runs, n-1-n/100)}
	runs = slices.DeleteFunc(runs, func(r run) bool { return math.Abs(r.value-middle.middle()) > 0.75*middle.span() })
	return extent{runs[0].value, runs[len(runs)-1].value}
}

// run is a value with the number of its occurrences.
type run struct {
	value float64
	count int
}

// runsOf counts the values of a column, of which a month has few, and returns them in any order.
func runsOf(list []ledger.Payment, column func(ledger.Payment) float64) []run {
	counts := make(map[float64]int)
	for _, p := range list {
		if x := column(p); !math.IsNaN(x) {
			counts[x]++
		}
	}
	runs := make([]run, 0, len(counts))
	for value, count := range counts {
		runs = append(runs, run{value, count})
	}
	return runs
}

// valueAt returns the value with a rank, counted from 0, in sorted runs.
func valueAt(runs []run, rank int) float64 {
	for rank >= runs[0].count {
		rank -= runs[0].count
		runs = runs[1:]
	}
	return runs[0].value
}

// ordinal numbers the dates as if all months had 31 days. It is NaN for no date.
func ordinal(d ledger.Date) float64 {
	if d == 0 {
		return math.NaN()
	}
	return float64(d/10000*372 + d/100%100*31 + d%100)
}

// calendarMonth numbers the month of an ordinal.
func calendarMonth(day float64) int { return int(day-1) / 31 }

// covers reports whether the data with this extent of ordinals are about a date. Data that hold a
// whole calendar month are about whole months, whichever days have payments.
func (e extent) covers(d ledger.Date) bool {
	const (
		idle   = 3  // days without payments at either end of the data
		margin = 10 // days that the data may have of a month that they are not about
	)
	day := ordinal(d)
	named := calendarMonth(day)
	if holdsMonth := calendarMonth(e.last+idle+1)-calendarMonth(e.first-idle-1) > 1; holdsMonth {
		return calendarMonth(e.first+margin) <= named && named <= calendarMonth(e.last-margin)
	}
	nearest := max(e.first, min(day, e.last))
	return named == calendarMonth(e.middle()) || (named == calendarMonth(nearest) && math.Abs(day-nearest) <= idle)
}

// clock tells the time of a payment, in days or periods since the first.
type clock struct {
	column      string // "day", "period", or "" if neither varies: then the time is always 0
	first, span float64
	soon, quick float64 // the times within which money passes through
	monthly     float64 // turns a total into one for 30 days; 1 without days
}

func newClock(list []ledger.Payment) clock {
	if days := extentOf(list, func(p ledger.Payment) float64 { return p.Day }); days.span() > 0 {
		return clock{"day", days.first, days.span(), 7, 2, 30 / (math.Floor(days.last) - math.Floor(days.first) + 1)}
	}
	if periods := extentOf(list, func(p ledger.Payment) float64 { return float64(p.Period) }); periods.span() > 0 {
		return clock{"period", periods.first, periods.span(), 1, 0, 1}
	}
	return clock{span: 1, monthly: 1}
}

// when returns the time of a payment. That of a stray is the first or the last.
func (c clock) when(p ledger.Payment) float64 {
	switch c.column {
	case "day":
		return max(0, min(c.span, p.Day-c.first))
	case "period":
		return max(0, min(c.span, float64(p.Period)-c.first))
	}
	return 0
}

// rate is the scale of all totals over the month, of counts and of amounts.
func (c clock) rate(total float64) float64 { return ln(total * c.monthly) }

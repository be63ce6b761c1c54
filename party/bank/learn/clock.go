package learn

import (
	"cmp"
	"math"
	"slices"

	"riskprop/party/ledger"
	"riskprop/party/parallel"
)

// extent is the time range covered by a month's payments.
type extent struct{ first, last float64 }

func (e extent) span() float64   { return e.last - e.first }
func (e extent) middle() float64 { return (e.first + e.last) / 2 }

// extentOf returns the range of column(p) over the payments in list, ignoring NaNs and outliers. An
// outlier lies outside the interval from the 1st to the 99th percentile by more than a quarter of
// that interval's width.
func extentOf(list []ledger.Payment, column func(ledger.Payment) float64) extent {
	const stride = 1 << 14
	counts := slices.Concat(parallel.Map(len(list), stride, func(from, to int) []valueCount {
		return countValues(list[from:to], column)
	})...)
	if len(counts) == 0 {
		return extent{}
	}
	parallel.Sort(counts, func(a, b valueCount) int { return cmp.Compare(a.value, b.value) })
	n := 0
	for _, r := range counts {
		n += r.count
	}
	middle := extent{valueAt(counts, n/100), valueAt(counts, n-1-n/100)}
	counts = slices.DeleteFunc(counts, func(r valueCount) bool {
		return math.Abs(r.value-middle.middle()) > 0.75*middle.span()
	})
	return extent{counts[0].value, counts[len(counts)-1].value}
}

// valueCount records how often a value occurs.
type valueCount struct {
	value float64
	count int
}

// countValues counts the occurrences of each non-NaN value of column in list. The result is
// unordered, and is usually short because a month has few distinct times.
func countValues(list []ledger.Payment, column func(ledger.Payment) float64) []valueCount {
	counts := make(map[float64]int)
	for _, p := range list {
		if x := column(p); !math.IsNaN(x) {
			counts[x]++
		}
	}
	result := make([]valueCount, 0, len(counts))
	for value, count := range counts {
		result = append(result, valueCount{value, count})
	}
	return result
}

// valueAt returns the value at the given zero-based rank, counting duplicates. counts must be
// sorted by value.
func valueAt(counts []valueCount, rank int) float64 {
	for rank >= counts[0].count {
		rank -= counts[0].count
		counts = counts[1:]
	}
	return counts[0].value
}

// ordinal converts d to a day number, treating every month as 31 days long. It returns NaN for the
// zero date.
func ordinal(d ledger.Date) float64 {
	if d == 0 {
		return math.NaN()
	}
	return float64(d/10000*372 + d/100%100*31 + d%100)
}

// calendarMonth converts a day number, as returned by [ordinal], to a sequential month number.
func calendarMonth(day float64) int { return int(day-1) / 31 }

// covers reports whether date d belongs to an export whose payment dates span e (see [ordinal]). If
// e includes a whole calendar month, covers rounds e to month boundaries and checks that it
// contains d. Otherwise it accepts dates in the month of e's midpoint. In any other month that e
// overlaps, it accepts dates within a few days of e.
func (e extent) covers(d ledger.Date) bool {
	const (
		idle   = 3  // days without payments tolerated at either end of an export
		margin = 10 // a partial month is covered if the export includes more than this many of its days
	)
	day := ordinal(d)
	named := calendarMonth(day)
	if holdsMonth := calendarMonth(e.last+idle+1)-calendarMonth(e.first-idle-1) > 1; holdsMonth {
		return calendarMonth(e.first+margin) <= named && named <= calendarMonth(e.last-margin)
	}
	nearest := max(e.first, min(day, e.last))
	return named == calendarMonth(e.middle()) || (named == calendarMonth(nearest) && math.Abs(day-nearest) <= idle)
}

// clock converts payment times to days or periods since the start of the data.
type clock struct {
	column      string // time column: "day", "period", or "" if neither varies (all times are then 0)
	first, span float64
	soon, quick float64 // time windows for detecting money that is passed on; quick is the shorter
	monthly     float64 // factor that normalizes a total to 30 days; 1 unless column is "day"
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

// when returns the time of p. Outliers are clamped to [0, c.span].
func (c clock) when(p ledger.Payment) float64 {
	switch c.column {
	case "day":
		return max(0, min(c.span, p.Day-c.first))
	case "period":
		return max(0, min(c.span, float64(p.Period)-c.first))
	}
	return 0
}

// rate scales a total count or amount by c.monthly, and returns log(1+x) of the result.
func (c clock) rate(total float64) float64 { return ln(total * c.monthly) }

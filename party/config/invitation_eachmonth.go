package config

import (
	"bytes"
	"cmp"
	"slices"
	"time"

	"riskprop/party/dates"
)

// MONTH can appear anywhere in a template, so checking one month is not enough. A review checks
// every month in this window around the present, which reaches as far back as riskprop monthly
// does. Outside it, bisection finds the month in which a month-relative time overtakes a fixed one.
const (
	monthsBack  = 120
	monthsAhead = 36
)

// These months replace the open ends of a range. Any template time relative to them is still within
// the valid range.
const (
	distantPast   = "1970-02"
	distantFuture = "9996-12"
)

// monthComparison detects weakened terms in a single month.
type monthComparison struct {
	comparison
	month     string
	old, next *Session
}

// eachMonth compares the terms that can differ between the months of the span.
func (c *comparison) eachMonth() {
	inRange := func(month string) string { return min(max(month, distantPast), distantFuture) }
	first := c.compareMonth(inRange(c.span.From))
	parts := []*monthComparison{first}
	if last := inRange(cmp.Or(c.span.Until, lastMonth)); last != first.month {
		parts = append(parts, c.bisect(first, c.compareMonth(last))...)
	}
	for i, part := range parts {
		months := c.span
		if i > 0 {
			months.From = part.month
		}
		if i+1 < len(parts) {
			months.Until = monthBefore(parts[i+1].month)
		}
		for _, w := range part.warnings {
			w.Months = months
			c.warnings = append(c.warnings, w)
		}
	}
}

// bisect returns the months after a and up to b in which the warnings may change, in order.
func (c *comparison) bisect(a, b *monthComparison) []*monthComparison {
	from, until := monthNumber(a.month), monthNumber(b.month)
	now := monthNumber(dates.Month(c.Now))
	same := func(v, w TermWarning) bool { // ignore leave_out details: payment kinds may contain MONTH
		return v == w || (v.Term == "leave_out" && w.Term == v.Term)
	}
	switch outside := until < now-monthsBack || from > now+monthsAhead; {
	case outside && slices.EqualFunc(a.warnings, b.warnings, same):
		return nil
	case until == from+1:
		return []*monthComparison{b}
	}
	middle := c.compareMonth(dates.AddMonths(a.month, (until-from)/2))
	return append(c.bisect(a, middle), c.bisect(middle, b)...)
}

func monthNumber(month string) int {
	start, _ := time.Parse(dates.MonthLayout, month) // callers pass valid months
	return 12*start.Year() + int(start.Month())
}

func (c *comparison) compareMonth(month string) *monthComparison {
	m := &monthComparison{comparison: *c, month: month}
	m.warnings = nil
	var err error
	if m.next, err = c.after.session(month); err != nil {
		m.warn("session", "the template is invalid with the month in place of MONTH: the operator must correct it")
		return m
	}
	m.old = m.next
	if !bytes.Equal(c.before[sessionSection].data, c.after[sessionSection].data) {
		m.old, err = c.before.session(month)
	}
	if err != nil {
		m.warn("session", "the template was invalid, and the month can now run")
		m.old = c.before.sample()
	}
	m.run()
	return m
}

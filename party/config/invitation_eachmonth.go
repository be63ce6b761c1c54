package config

import (
	"bytes"
	"cmp"
	"slices"
	"time"

	"riskprop/party/dates"
)

// MonthsBack is how many months back "riskprop monthly" looks for unfinished months.
const MonthsBack = 120

// MONTH can appear anywhere in a session template, so old and new terms are compared month by
// month, from MonthsBack months ago to monthsAhead months ahead. Outside this range, bisection
// finds the months in which the warnings change. For example, a deadline relative to MONTH may
// become later than a fixed deadline.
const monthsAhead = 36

// distantPast and distantFuture serve as the bounds of an open-ended range of months. They are
// chosen so that substituting them for MONTH in a template still gives valid times.
const (
	distantPast   = "1970-02"
	distantFuture = "9996-12"
)

// monthComparison compares the old and new terms for one month, and warns about weakened
// safeguards.
type monthComparison struct {
	comparison
	month     string
	old, next *Session
}

// eachMonth compares the old and new session templates with the months of c.span substituted for
// MONTH. It adds each warning to c.warnings, along with the months to which it applies.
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

// bisect returns, in order, a comparison for each month in (a.month, b.month] whose warnings may
// differ from the previous month's warnings.
func (c *comparison) bisect(a, b *monthComparison) []*monthComparison {
	from, until := monthNumber(a.month), monthNumber(b.month)
	now := monthNumber(dates.Month(c.Now))
	// The text of a leave_out warning lists payment kinds, which may contain MONTH and so differ
	// every month. Treat all such warnings as equal.
	same := func(v, w TermWarning) bool {
		return v == w || (v.Term == "leave_out" && w.Term == v.Term)
	}
	switch outside := until < now-MonthsBack || from > now+monthsAhead; {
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

package dates

import "time"

// MonthLayout is the layout of a month such as 2026-11, for package time.
const MonthLayout = "2006-01"

// Month returns the month of a time in UTC.
func Month(t time.Time) string { return t.UTC().Format(MonthLayout) }

// LastMonth returns the month before that of a time in UTC.
func LastMonth(t time.Time) string { return AddMonths(Month(t), -1) }

// AddMonths returns the nth month after a valid month, or before it if n is negative.
func AddMonths(month string, n int) string {
	start, _ := time.Parse(MonthLayout, month)
	return Month(start.AddDate(0, n, 0))
}

package dates

import "time"

// MonthLayout is the layout of a month such as 2026-11, for package time.
const MonthLayout = "2006-01"

// Month returns the UTC month of t as YYYY-MM.
func Month(t time.Time) string { return t.UTC().Format(MonthLayout) }

// IsMonth reports whether text is a month in [MonthLayout].
func IsMonth(text string) bool {
	_, err := time.Parse(MonthLayout, text)
	return err == nil
}

// MonthsIn returns every YYYY-MM in text, such as a session ID, from left to right. Digits may
// surround a month, since a template can put any text beside MONTH.
func MonthsIn(text string) (months []string) {
	for ; len(text) >= len(MonthLayout); text = text[1:] {
		if month := text[:len(MonthLayout)]; month[4] == '-' && IsMonth(month) {
			months = append(months, month)
		}
	}
	return months
}

// LastMonth returns the month before the UTC month of t, as YYYY-MM.
func LastMonth(t time.Time) string { return AddMonths(Month(t), -1) }

// AddMonths adds n months, possibly negative, to month, which must be a valid YYYY-MM.
func AddMonths(month string, n int) string {
	start, _ := time.Parse(MonthLayout, month)
	return Month(start.AddDate(0, n, 0))
}

package human

import (
	"fmt"
	"math"
	"strings"
	"time"

	"golang.org/x/text/language"
	"golang.org/x/text/message"
)

// WholePercent formats a fraction as a whole percentage. It returns "< 1 %" for positive values
// that would round to zero.
func WholePercent(share float64) string {
	if share > 0 && share <= 0.005 { // exactly 0.5 % also rounds to zero
		return "< 1 %"
	}
	return fmt.Sprintf("%.0f %%", 100*share)
}

// english formats numbers with commas as thousands separators.
var english = message.NewPrinter(language.English)

// Money formats an amount with two decimals.
func Money(x float64) string { return english.Sprintf("%.2f", x) }

// Roughly formats an amount without decimals, unless it is fractional and below 100.
func Roughly(x float64) string {
	if x < 100 && x != math.Trunc(x) {
		return Money(x)
	}
	return english.Sprintf("%.0f", x)
}

// LargeCount is like [Count], but with thousands separators.
func LargeCount(n int, noun string) string { return Integer(n) + " " + plural(n, noun) }

// Integer formats n with thousands separators.
func Integer(n int) string { return english.Sprint(n) }

// Listed returns how many of a list's entries to show, given that its length is items. The result
// is normally at most limit, but one extra entry is allowed so that the list does not end in "and 1
// more".
func Listed(items, limit int) int {
	if items == limit+1 {
		return items
	}
	return min(items, limit)
}

// Abridge returns the first limit items. If there are more, it appends their number, formatted
// with rest, such as "and %d more". It does not modify items.
func Abridge(items []string, limit int, rest string) []string {
	if len(items) <= limit {
		return items
	}
	return append(items[:limit:limit], fmt.Sprintf(rest, len(items)-limit))
}

// Shorten joins the first 20 names and summarizes any others as "and N more".
func Shorten(names []string) string { return strings.Join(Abridge(names, 20, "and %d more"), ", ") }

// Timestamp formats t in UTC. The zero time gives "an unknown time".
func Timestamp(t time.Time) string {
	if t.IsZero() {
		return "an unknown time"
	}
	return t.UTC().Format(Time)
}

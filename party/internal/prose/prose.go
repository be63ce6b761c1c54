// Package prose formats the numbers, times and lists in reports. It complements package human,
// whose API is public.
package prose

import (
	"fmt"
	"math"
	"strings"
	"time"

	"golang.org/x/text/language"
	"golang.org/x/text/message"

	"riskprop/party/human"
)

// Percent formats a share in whole percent, and never rounds a positive one to 0.
func Percent(share float64) string {
	if share > 0 && share < 0.005 {
		return "< 1 %"
	}
	return fmt.Sprintf("%.0f %%", 100*share)
}

// english formats numbers with commas between the thousands.
var english = message.NewPrinter(language.English)

// Money formats an amount with two decimals.
func Money(x float64) string { return english.Sprintf("%.2f", x) }

// Roughly formats an amount for a glance: without decimals, unless it is small.
func Roughly(x float64) string {
	if x < 100 && x != math.Trunc(x) {
		return Money(x)
	}
	return english.Sprintf("%.0f", x)
}

// Count is [human.Count] with commas between the thousands.
func Count(n int, noun string) string {
	_, noun, _ = strings.Cut(human.Count(n, noun), " ")
	return english.Sprintf("%d %s", n, noun)
}

// Integer formats a number with commas between the thousands.
func Integer(n int) string { return english.Sprint(n) }

// Listed returns how many items a list with a limit names. It exceeds the limit by one rather than
// end in "and 1 more".
func Listed(items, most int) int {
	if items == most+1 {
		return items
	}
	return min(items, most)
}

// Shorten lists the first 20 names, and counts the rest.
func Shorten(names []string) string {
	const most = 20
	if len(names) <= most {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s, and %d more", strings.Join(names[:most], ", "), len(names)-most)
}

// Timestamp formats a time in UTC. The zero time is unknown.
func Timestamp(t time.Time) string {
	if t.IsZero() {
		return "an unknown time"
	}
	return t.UTC().Format(human.Time)
}

package analysis

import (
	"fmt"
	"math"
	"strings"

	"golang.org/x/text/language"
	"golang.org/x/text/message"

	"riskprop/party/human"
)

func percent(share float64) string {
	if share > 0 && share < 0.005 {
		return "< 1 %"
	}
	return fmt.Sprintf("%.0f %%", 100*share)
}

// english formats numbers with commas between the thousands.
var english = message.NewPrinter(language.English)

// money formats an amount with two decimals.
func money(x float64) string { return english.Sprintf("%.2f", x) }

// roughly formats an amount for a glance: without decimals, unless it is small.
func roughly(x float64) string {
	if x < 100 && x != math.Trunc(x) {
		return money(x)
	}
	return english.Sprintf("%.0f", x)
}

// counted is [human.Count] with commas between the thousands.
func counted(n int, noun string) string {
	_, noun, _ = strings.Cut(human.Count(n, noun), " ")
	return english.Sprintf("%d %s", n, noun)
}

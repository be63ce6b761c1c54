package analysis

import (
	"fmt"
	"math"
	"strings"

	"riskprop/party/human"
)

func percent(share float64) string {
	if share > 0 && share < 0.005 {
		return "< 1 %"
	}
	return fmt.Sprintf("%.0f %%", 100*share)
}

// money formats an amount with two decimals, and commas between the thousands.
func money(x float64) string { return grouped(number(x, 2)) }

// roughly formats an amount for a glance: without decimals, unless it is small.
func roughly(x float64) string {
	if x < 100 && x != math.Trunc(x) {
		return money(x)
	}
	return grouped(number(x, 0))
}

func grouped(text string) string {
	whole, _, _ := strings.Cut(text, ".")
	for at := len(whole) - 3; at > 0; at -= 3 {
		text = text[:at] + "," + text[at:]
	}
	return text
}

// counted is [human.Count] with commas between the thousands.
func counted(n int, noun string) string {
	number, noun, _ := strings.Cut(human.Count(n, noun), " ")
	return grouped(number) + " " + noun
}

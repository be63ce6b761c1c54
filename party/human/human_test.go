package human

import (
	"strings"
	"testing"
)

// TestDuration checks that durations use at most two units. It also covers Size and List.
func TestDuration(t *testing.T) {
	for seconds, want := range map[float64]string{-1: "0.0 s", 0: "0.0 s", 1.26: "1.3 s", 59.4: "59 s", 60: "1 min 0 s", 3599: "59 min 59 s", 3660: "1 h 1 min",
		47 * 3600: "47 h 0 min", 49 * 3600: "2 days 1 h"} {
		if got := Duration(seconds); got != want {
			t.Errorf("%v: %s, want %s", seconds, got, want)
		}
	}
	for bytes, want := range map[int64]string{0: "0 B", 999: "999 B", 1500: "1.5 kB", 2_340_000: "2.3 MB", 5_000_000_000: "5.00 GB"} {
		if got := Size(bytes); got != want {
			t.Errorf("%d: %s, want %s", bytes, got, want)
		}
	}
	if List(nil) != "nobody" || List([]string{"a", "b", "c"}) != "a, b and c" {
		t.Error("lists")
	}
}

func TestPrintable(t *testing.T) {
	for text, want := range map[string]string{
		"":                                 "",
		"NL-BOB-0008":                      "NL-BOB-0008",
		"Zoë €, \"x\"":                     "Zoë €, \"x\"",
		"a\u202eb":                         `"a\u202eb"`,
		"tab\tbed":                         `"tab\tbed"`,
		strings.Repeat("é", 40):            strings.Repeat("é", 40),
		strings.Repeat("é", 41):            strings.Repeat("é", 39) + "…",
		"\u200b" + strings.Repeat("x", 99): `"\u200b` + strings.Repeat("x", 38) + `…"`,
	} {
		if got := Printable(text); got != want {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}

func TestIterations(t *testing.T) {
	for want, c := range map[string][2]int{"1 iteration": {1, 1}, "3 iterations": {3, 1},
		"1 iteration in each of 2 periods": {1, 2}, "3 iterations in each of 4 periods": {3, 4}} {
		if got := Iterations(c[0], c[1]); got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
}

func TestCapitalize(t *testing.T) {
	for text, want := range map[string]string{"": "", "a b": "A b", "été": "Été", "€5": "€5", "\xffa": "\xffa"} {
		if got := Capitalize(text); got != want {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}

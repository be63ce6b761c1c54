package dates

import (
	"slices"
	"testing"
	"time"
)

func TestLastMonth(t *testing.T) {
	for now, want := range map[string]string{
		"2027-03-31T12:00:00Z":      "2027-02",
		"2027-01-01T00:00:00Z":      "2026-12",
		"2027-01-01T00:30:00+01:00": "2026-11",
	} {
		at, err := time.Parse(time.RFC3339, now)
		if got := LastMonth(at); err != nil || got != want {
			t.Errorf("at %s: %s, want %s: %v", now, got, want, err)
		}
	}
}

func TestMonthsIn(t *testing.T) {
	for text, want := range map[string][]string{
		"":                      nil,
		"2026-1":                nil,
		"run-2026-13":           nil,
		"2026-01":               {"2026-01"},
		"é2026-01-2025-12é":     {"2026-01", "2025-12"},
		"12026-0113-07-attempt": {"2026-01", "0113-07"},
	} {
		if got := MonthsIn(text); !slices.Equal(got, want) {
			t.Errorf("MonthsIn(%q) = %q, want %q", text, got, want)
		}
	}
}

package dates

import (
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

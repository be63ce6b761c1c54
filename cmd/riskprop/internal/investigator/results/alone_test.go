package results

import "testing"

// TestSigned: a score that the rounding of an encrypted run has made smaller has not fallen.
func TestSigned(t *testing.T) {
	for x, want := range map[float64]string{-1e-10: "+0.0000", 0: "+0.0000", -0.25: "-0.2500", 0.25: "+0.2500"} {
		if got := signed(x); got != want {
			t.Errorf("%v: %s, want %s", x, got, want)
		}
	}
}

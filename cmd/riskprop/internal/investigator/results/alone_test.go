package results

import "testing"

// A tiny decrease caused by rounding in an encrypted run is not shown as negative.
func TestSigned(t *testing.T) {
	for x, want := range map[float64]string{-1e-10: "+0.0000", 0: "+0.0000", -0.25: "-0.2500", 0.25: "+0.2500"} {
		if got := signed(x); got != want {
			t.Errorf("%v: %s, want %s", x, got, want)
		}
	}
}

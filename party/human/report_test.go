package human

import "testing"

// TestListed checks that a list shows its last item instead of ending in "and 1 more".
func TestListed(t *testing.T) {
	for payers, want := range map[int]int{0: 0, 5: 5, 6: 6, 7: 5} {
		if got := Listed(payers, 5); got != want {
			t.Errorf("%d of %d payers are listed, not %d", got, payers, want)
		}
	}
}

func TestWholePercent(t *testing.T) {
	for share, want := range map[float64]string{0: "0 %", 0.0049: "< 1 %", 0.005: "< 1 %", 0.0051: "1 %", 1: "100 %"} {
		if got := WholePercent(share); got != want {
			t.Errorf("%v: %q, want %q", share, got, want)
		}
	}
}

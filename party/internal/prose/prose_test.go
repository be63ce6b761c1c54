package prose

import "testing"

// TestListed checks that a list shows its last item instead of ending in "and 1 more".
func TestListed(t *testing.T) {
	for payers, want := range map[int]int{0: 0, 5: 5, 6: 6, 7: 5} {
		if got := Listed(payers, 5); got != want {
			t.Errorf("%d of %d payers are listed, not %d", got, payers, want)
		}
	}
}

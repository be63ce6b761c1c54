package prose

import "testing"

// TestListed: nobody is told that there is one more payer, instead of who it is.
func TestListed(t *testing.T) {
	for payers, want := range map[int]int{0: 0, 5: 5, 6: 6, 7: 5} {
		if got := Listed(payers, 5); got != want {
			t.Errorf("%d of %d payers are listed, not %d", got, payers, want)
		}
	}
}

package human

import (
	"strings"
	"testing"
)

// TestListed checks that a list shows its last item instead of ending in "and 1 more".
func TestListed(t *testing.T) {
	for payers, want := range map[int]int{0: 0, 5: 5, 6: 6, 7: 5} {
		if got := Listed(payers, 5); got != want {
			t.Errorf("%d of %d payers are listed, not %d", got, payers, want)
		}
	}
}

func TestAbridge(t *testing.T) {
	items := []string{"a", "b", "c"}
	for limit, want := range []string{"3 more", "a,2 more", "a,b,1 more", "a,b,c", "a,b,c"} {
		if got := strings.Join(Abridge(items, limit, "%d more"), ","); got != want {
			t.Errorf("limit %d: %q, want %q", limit, got, want)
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

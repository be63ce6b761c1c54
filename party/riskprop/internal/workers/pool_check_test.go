package workers

import (
	"testing"
	"testing/cryptotest"
)

// A worker that could predict which item the party recomputes could falsify all others.
func TestEveryItemCanBeChecked(t *testing.T) {
	cryptotest.SetGlobalRandom(t, 1)
	var counts [8]int
	for range 800 {
		counts[randomIndex(len(counts))]++
	}
	for item, count := range counts {
		if count < 50 {
			t.Errorf("item %d was drawn %d times, want about 100", item, count)
		}
	}
}

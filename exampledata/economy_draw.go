package exampledata

import (
	"math/rand/v2"
	"slices"
)

// draw returns a value from the distribution.
func (h longTail) draw(r *rand.Rand) int {
	i := 0
	for i < len(h)-2 && r.IntN(2) == 1 {
		i++
	}
	return h[i] + r.IntN(h[i+1]-h[i]+1)
}

// cents draws from a distribution of euro amounts and returns the result in cents.
func (h longTail) cents(r *rand.Rand) int { return 100*h.draw(r) + r.IntN(100) }

// zipf is a distribution that gives rank k ≥ 0 a probability proportional to 1/(k+1). It models
// firm sizes; see R. Axtell, Zipf distribution of U.S. firm sizes, Science 293, 2001.
type zipf []uint64 // cumulative weights

func newZipf(n int) zipf {
	z, sum := make(zipf, n), uint64(0)
	for k := range z {
		sum += (1 << 32) / uint64(k+1)
		z[k] = sum
	}
	return z
}

func (z zipf) draw(r *rand.Rand) int {
	rank, _ := slices.BinarySearch(z, 1+r.Uint64N(z[len(z)-1]))
	return rank
}

package pailliertest

import (
	"iter"
	"slices"

	"riskprop/crypto/shamir"
)

// Subsets returns an iterator over the subsets of {1, ..., n} of size k, in lexicographic order.
// Every subset is a new slice. Subsets panics unless 1 <= k <= n.
func Subsets(n, k int) iter.Seq[[]int] {
	if k < 1 || k > n {
		panic("pailliertest: no subsets of this size")
	}
	return func(yield func([]int) bool) {
		subset := shamir.Points(k)
		for yield(slices.Clone(subset)) {
			i := k - 1
			for i >= 0 && subset[i] == n-k+i+1 {
				i--
			}
			if i < 0 {
				return
			}
			subset[i]++
			for ; i+1 < k; i++ {
				subset[i+1] = subset[i] + 1
			}
		}
	}
}

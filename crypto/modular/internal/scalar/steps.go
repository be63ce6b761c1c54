package scalar

import "math/bits"

// The functions in this file are the individual steps of a Montgomery multiplication. t has 2n
// digits, work is working memory of 2n words, and the other slices have n digits unless stated
// otherwise. Lengths are not checked, and t must not overlap the other arguments.

// Product sets t to x·y.
func (k *Kernel) Product(t, x, y, work []uint64) { k.multiply(t, x, y, work) }

// Square sets t to x².
func (k *Kernel) Square(t, x, work []uint64) { k.square(t, x, work) }

// Reduce sets z to t/R mod m, with z < R. It stores the Montgomery quotient q in the lower half of
// t and overwrites the upper half. If t + q·m < R², then t + q·m = z·R.
func (k *Kernel) Reduce(z, t, m []uint64, k0 uint64) { k.reduce(z, t, m, k0) }

// Add adds x to t. Both have 2n digits, and the sum must fit in t.
func Add(t, x []uint64) {
	x = x[:len(t)]
	var carry uint64
	for i := range t {
		t[i], carry = bits.Add64(t[i], x[i], carry)
	}
}

// SubtractQuotient sets t to t·2^shift + offset + (R-1-q), where shift is 0 or 1. The result must
// fit in t.
func SubtractQuotient(t, q, offset []uint64, shift uint64) {
	n := len(q)
	low, high, offset := t[:n], t[n:], offset[:n]
	var top, carry, over uint64 // top is the bit shifted out of the previous digit
	for i, d := range q {
		var sum uint64
		sum, carry = bits.Add64(low[i]<<shift|top, offset[i], carry)
		top = low[i] >> 63 & shift
		low[i], over = bits.Add64(sum, ^d, over)
	}
	for i, d := range high {
		high[i], carry = bits.Add64(d<<shift|top, over, carry)
		top, over = d>>63&shift, 0
	}
}

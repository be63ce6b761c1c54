package ifma

// These functions are the individual steps of a Montgomery multiplication. t holds 2n columns:
// 64-bit accumulators, one per digit position, whose carries are deferred. The other slices are
// packs of n digits. Lengths are not checked, and t must not overlap the other arguments.

// Product sets t to x·y.
func Product(t, x, y []uint64) {
	clear(t)
	multiplyAdd(t, x, y)
}

// AddProduct adds x·y to t. The sum of two products fits in t without overflowing a column.
func AddProduct(t, x, y []uint64) { multiplyAdd(t, x, y) }

// Square sets t to x².
func Square(t, x []uint64) {
	clear(t)
	square(t, x)
}

// Reduce performs a Montgomery reduction: it sets z to t/R mod m, with z < t/R + m, which must not
// exceed R. The quotient q, for which t + q·m = z·R, is stored in the lower half of t, and the
// upper half is overwritten.
func Reduce(z, t, m []uint64, k0 *[Lanes]uint64) { reduce(z, t, m, k0) }

// SubtractQuotient sets t to t·2^shift + offset + (R-1-q) for a shift of 0 or 1.
func SubtractQuotient(t, q, offset []uint64, shift uint64) {
	subtractQuotient(t, q, offset, &vector{shift, shift, shift, shift, shift, shift, shift, shift})
}

// Carry propagates the carries of t in place, leaving a 52-bit digit in each column.
func Carry(t []uint64) {
	var carry vector
	for i := 0; i < len(t); i += Lanes {
		column := at(t, i/Lanes)
		for l := range Lanes {
			sum := column[l] + carry[l]
			column[l], carry[l] = sum&digitMask, sum>>DigitBits
		}
	}
}

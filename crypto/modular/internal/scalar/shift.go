package scalar

import (
	"fmt"
	"math/bits"
)

// MaxShift is the largest shift that Shift supports.
const MaxShift = 62

// Shift sets z to x·2^(shift-64) mod m, with z < R, for a shift from 0 to MaxShift. z, x and m have
// the same number of digits, from 1 to MaxDigits. The modulus m is odd, and k0 is -m⁻¹ mod 2^64. z
// can be the same slice as x. Neither branches nor addresses depend on the values or the shift.
// Shift panics if a length or the shift is out of range.
//
// Shift performs a Montgomery reduction of x·2^shift by one digit. With an even shift, this
// multiplies x by a power of 4, namely 4^(shift/2-32). For n digits, it needs about n digit
// products, whereas the cost of Mul is roughly quadratic in n.
func Shift(z, x, m []uint64, k0, shift uint64) {
	n := len(z)
	if n < 1 || n > MaxDigits || len(x) != n || len(m) != n || shift > MaxShift {
		panic(fmt.Sprintf("scalar: shift by %d of %d digits to %d with a modulus of %d: "+
			"want a shift of 0 to %d and the same number of digits, 1 to %d",
			shift, len(x), n, len(m), MaxShift, MaxDigits))
	}
	x, m = x[:n], m[:n]
	back := 63 - shift
	low := x[0] << shift
	q := low * k0
	high, word := bits.Mul64(q, m[0])
	_, carry := bits.Add64(word, low, 0)
	above := x[0] >> 1 >> back
	for i := 1; i < n; i++ { // compute x·2^shift + q·m and drop its lowest digit, which is 0
		digit := x[i]
		up, word := bits.Mul64(q, m[i])
		word, c := bits.Add64(word, high, 0)
		sum, c2 := bits.Add64(word, digit<<shift|above, carry)
		high, carry, above = up+c, c2, digit>>1>>back
		z[i-1] = sum
	}
	var over uint64
	z[n-1], over = bits.Add64(above, high, carry)
	mask, borrow := -over, uint64(0) // the result is below R/4 + m, so subtracting m once is enough
	for i := range n {
		z[i], borrow = bits.Sub64(z[i], m[i]&mask, borrow)
	}
}

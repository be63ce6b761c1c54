package fixed

import (
	"math"
	"math/big"
	"math/bits"
)

// The neighbourhood method weights an edge by the square root of its amount, and scales scores by
// the square root of an account's degree (the sum of its edge weights). Both roots are computed in
// fixed point, so that replaying a session gives identical results on every processor.
const (
	weightFraction = 32 // fractional bits in the result of Amount.Sqrt
	rootFraction   = 64 // fractional bits in a Root
)

// Sqrt returns ⌊√a·2^32⌋, with a in ten-thousandths. The result is below 2^96, so 2^32 results can
// be summed without overflow.
func (a Amount) Sqrt() Amount {
	if a.hi == 0 && 0 < a.lo && a.lo < 1<<60 {
		return Units(sqrtShifted(a.lo))
	}
	x := a.Big()
	return amountOf(x.Sqrt(x.Lsh(x, 2*weightFraction)))
}

// sqrtShifted returns ⌊√(n·2^64)⌋ for 0 < n < 2^60, using Newton's method from a floating-point
// estimate. After the first step, x is at least the result, and later steps decrease it to exactly
// the result. Rounding errors in the estimate therefore affect only the number of steps.
func sqrtShifted(n uint64) uint64 {
	step := func(x uint64) uint64 {
		quotient, _ := bits.Div64(n, 0, x)
		return (x + quotient) / 2
	}
	x := step(uint64(math.Sqrt(float64(n)) * (1 << 32)))
	for next := step(x); next < x; next = step(x) {
		x = next
	}
	return x
}

// Root is the fixed-point square root of an account's degree (the sum of its edge weights). A
// nonzero Root is at least 1, because edge weights are square roots of integers; see [Amount.Sqrt].
type Root struct{ scaled *big.Int }

// RootOf returns the square root of degree, which must be a sum of [Amount.Sqrt] results.
func RootOf(degree Amount) Root {
	x := degree.Big()
	return Root{x.Sqrt(x.Lsh(x, 2*rootFraction-weightFraction))}
}

// Divide returns x/r, rounded towards zero, or 0 if r is 0. The result never exceeds x in absolute
// value.
func (r Root) Divide(x *big.Int) *big.Int {
	if r.scaled.Sign() == 0 {
		return new(big.Int)
	}
	y := new(big.Int).Lsh(x, rootFraction)
	return y.Quo(y, r.scaled)
}

// Multiply returns y·r, rounded down.
func (r Root) Multiply(y *big.Int) *big.Int {
	x := new(big.Int).Mul(y, r.scaled)
	return x.Rsh(x, rootFraction)
}

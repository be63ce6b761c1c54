package fixed

import (
	"math"
	"math/big"
	"math/bits"
)

// The neighbourhood method weights an edge by the square root of its amount, and scales scores by
// the square root of an account's degree, the sum of these weights. Both are integer square roots,
// so that a replay gives the same bytes on every processor.
const (
	weightFraction = 32 // fractional bits of the root of an amount
	rootFraction   = 64 // of a Root
)

// Sqrt returns ⌊√a·2^32⌋, with a in ten-thousandths. It is below 2^96, so 2^32 of them can be
// added.
func (a Amount) Sqrt() Amount {
	if a.hi == 0 && 0 < a.lo && a.lo < 1<<60 {
		return Units(sqrtShifted(a.lo))
	}
	x := a.Big()
	return amountOf(x.Sqrt(x.Lsh(x, 2*weightFraction)))
}

// sqrtShifted returns ⌊√(n·2^64)⌋ for 0 < n < 2^60, by Newton's method. Its first step ends at or
// above the result from any estimate, so floating point affects only the number of steps.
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

// Root is the square root of a degree. It is 0, or at least 1, since no amount is below its unit.
type Root struct{ scaled *big.Int }

// RootOf returns the root of a sum of results of [Amount.Sqrt].
func RootOf(degree Amount) Root {
	x := degree.Big()
	return Root{x.Sqrt(x.Lsh(x, 2*rootFraction-weightFraction))}
}

// Divide returns x/r, rounded towards zero, or 0 if r is 0. Its absolute value is at most that of
// x.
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

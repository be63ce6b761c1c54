package modular

import (
	"math/big"
	"math/bits"
)

// Powers of 4 can be computed with squarings and shifts, without a table. Let D be the engine's
// digitBits, and choose a window width w with 2·2^w <= D. Suppose that the exponent e has K
// windows, and let d_k be window k of e + D/2·(2^(wK) - 1)/(2^w - 1). Then
//
//	e = Σ_{k<K} (d_k - D/2)·2^(wk) + d_K·2^(wK)
//
// Multiplying by 4^(d - D/2) = 2^(2d-D) is a shift by 2d bits followed by a one-digit Montgomery
// reduction. Each window therefore costs w squarings plus a step that is linear in the length of
// the modulus, instead of w squarings plus a full multiplication.

// allFour reports whether all bases are 4.
func allFour(bases []*big.Int) bool {
	for _, b := range bases {
		if !b.IsInt64() || b.Int64() != 4 {
			return false
		}
	}
	return true
}

// expFour is like class.exp, but requires that all bases are 4. Neither branches nor memory
// addresses depend on the exponents.
func (c *class) expFour(out []*big.Int, element element) {
	e := c.e
	window := bits.Len(uint(e.digitBits/2)) - 1
	digits := ceilDiv(c.expBits, window)
	one := big.NewInt(1)
	// Adding offsets to an exponent adds D/2 to each of its K windows. The comment at the top of
	// this file gives the formula and notation.
	offsets := new(big.Int).Lsh(one, uint(window*digits))
	offsets.Sub(offsets, one).Quo(offsets, big.NewInt(1<<window-1)).Mul(offsets, big.NewInt(int64(e.digitBits/2)))
	// Every shift also divides by 4^(D/2). The offsets cancel this division except in the top
	// window, so start from 4^(D/2) instead of 1.
	start := new(big.Int).Lsh(one, uint(e.digitBits))
	started := func(i int) (base, exp, mod *big.Int) {
		_, exp, mod = element(i)
		return start, exp, mod
	}
	c.each(out, started, 0, window*(digits+1), func(w *worker, z []uint64, x *secrets) {
		x.add(offsets)
		for k := digits; k >= 0; k-- {
			if k < digits {
				w.sqr(z, window)
			}
			for l := range w.index {
				w.index[l] = 2 * x.digit(l, window*k, window)
			}
			w.e.shift(z, w.index, &w.ops)
		}
	})
}

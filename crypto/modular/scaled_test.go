package modular

import (
	"math/big"
	"testing"
)

// The second half of a scaled pair must stay below R, even for the largest operands. An overflow
// would change the value. The sizes include those at which R is only 16·N on some backend, and
// those at which avx2's columns are fullest.
func TestScaledPairsOfLargestOperands(t *testing.T) {
	s := newSource(32)
	eachBackend(t, func(t *testing.T, e *engine) {
		for _, bits := range []int{50, 52, 60, 64, 514, 516, 2044, 2048, 2068, 2076, 2292, 4096} {
			for _, root := range s.edgeModuli(bits) {
				r := newRing(new(big.Int).Mul(root, root), e)
				w, radix := r.context.worker(2), new(big.Int).Lsh(big.NewInt(1), uint(r.Radix()))
				z, x, words := w.take(1), w.take(1), make([]uint64, w.digits)
				inverse, tops := new(big.Int).ModInverse(radix, r.m), r.topBitValues()
				for below := range int64(20) { // varies the top bit of the quotient
					a, b := new(big.Int).Lsh(root, 1), new(big.Int).Sub(radix, big.NewInt(1))
					a.Sub(a, big.NewInt(1+below))
					for l := range w.e.lanes {
						w.setLane(x[:w.size/2], l, wordsOf(words, a))
						w.setLane(x[w.size/2:], l, wordsOf(words, b))
					}
					want := a.Sub(a, b.Mul(b.Mul(b, root), inverse))
					want.Mul(want, inverse).Mul(want, want).Mod(want, r.m)
					for name, square := range map[string]func(){
						"product": func() { w.mulScaled(z, x, tops) },
						"square":  func() { w.sqrScaled(z, tops) },
					} {
						copy(z, x)
						square()
						w.unscale(z)
						w.fromMontgomery(z)
						if got := w.number(z, 0); got.Cmp(want) != 0 {
							t.Fatalf("%s modulo the square of %x: got %x, want %x", name, root, got, want)
						}
					}
				}
			}
		}
	})
}

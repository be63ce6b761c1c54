//go:build gmp

package modular

import (
	"math/big"
	"runtime"
	"slices"
	"testing"

	"riskprop/crypto/modular/testdata/gmp"
)

// BenchmarkGMP compares each backend with GMP on one core, for a 2048-bit key. The two run
// alternately, and the x_gmp metric is the speed relative to GMP. It needs a C compiler and GMP's
// headers (Debian's libgmp-dev):
//
//	CGO_ENABLED=1 go test -tags gmp -run '^$' -bench GMP ./crypto/modular
func BenchmarkGMP(b *testing.B) {
	const bits, products, powers = 2048, 256, maxLanes
	s := newSource(50)
	n := s.modulus(bits)
	square := new(big.Int).Mul(n, n)
	x, y, c, d := s.number(bits-1), s.number(bits-1), s.unit(n), s.unit(n)
	c, d = c.Mod(c, square), d.Mod(d, square)
	share, alpha := s.number(bits), s.number(bits/2)
	z, gn, gsquare := gmp.New(n), gmp.New(n), gmp.New(square)
	gx, gy, gc, gd, gshare, galpha := gmp.New(x), gmp.New(y), gmp.New(c), gmp.New(d), gmp.New(share), gmp.New(alpha)
	each := func(exp func(x, e, m gmp.Int), x, e, m gmp.Int) func() {
		return func() {
			for range powers {
				exp(x, e, m)
			}
		}
	}
	b.Logf("GMP %s", gmp.Version())
	for _, e := range supported() {
		short, long := newRing(n, e), newRing(square, e)
		vector := func(r *Ring, x *big.Int, count int) *Vector { return r.Vector(slices.Repeat([]*big.Int{x}, count)) }
		xs, ys := vector(short, x, products), vector(short, y, products)
		cs, ds := vector(long, c, products), vector(long, d, products)
		fixed, alphas := long.FixedBase(c, bits/2), slices.Repeat([]*big.Int{alpha}, powers)

		w := short.context.worker(6 + e.steps.columns)
		px, py, work, t := w.take(1), w.take(1), w.take(4), w.take(e.steps.columns)
		for l := range e.lanes {
			w.setBase(px, l, x, n)
			w.setBase(py, l, y, n)
		}
		kernel := func(step func()) func() *Vector {
			return func() *Vector {
				for range products / e.lanes {
					step()
				}
				return nil
			}
		}

		for _, op := range []struct {
			name   string
			count  int
			theirs func()
			ours   func() *Vector // returns nil for raw kernels, whose results are not checked
		}{
			{"product", products, func() { z.Product(gx, gy, products) }, kernel(func() { e.steps.product(t, px, py, work) })},
			{"square", products, func() { z.Product(gx, gx, products) }, kernel(func() { e.steps.square(t, px, work) })},
			{"Mul_mod_N", products, func() { z.Mul(gx, gy, gn, products) }, func() *Vector { return xs.Mul(ys) }},
			{"Mul_mod_N²", products, func() { z.Mul(gc, gd, gsquare, products) }, func() *Vector { return cs.Mul(ds) }},
			{"ExpSecret_mod_N", powers, each(z.ExpSecret, gx, gshare, gn),
				func() *Vector { return xs.Slice(0, powers).ExpSecret(share, bits) }},
			{"Exp_mod_N²", powers, each(z.Exp, gc, gn, gsquare), func() *Vector { return cs.Slice(0, powers).Exp(n) }},
			// GMP has no fixed-base precomputation, so this compares algorithms as well as kernels.
			{"FixedBase_mod_N²", powers, each(z.ExpSecret, gc, galpha, gsquare), func() *Vector { return fixed.Exp(alphas) }},
		} {
			b.Run(e.name+"/"+op.name, func(b *testing.B) {
				defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
				var got *Vector
				reportSpeedup(b, "x_gmp", op.theirs, func() { got = op.ours() })
				b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*op.count), "ns/op")
				if got != nil && got.At(0).Cmp(z.Big()) != 0 {
					b.Errorf("got %x, and GMP %x", got.At(0), z.Big())
				}
			})
		}
	}
}

package modular

import (
	"fmt"
	"math/big"
	"runtime"
	"slices"
	"testing"
	"time"
)

// The metric x_mathbig is the speed relative to plain math/big on one core, measured in the same
// run. It includes the speedup from several cores; use -cpu 1 to measure the algorithms alone. The
// sub-benchmarks run on every path that the machine supports.

// compare runs fast as the benchmark and reports its speed relative to slow. The two alternate, so
// that both are affected equally by other load on the machine.
func compare(b *testing.B, slow, fast func()) {
	b.Helper()
	relate(b, "x_mathbig", slow, fast)
}

func relate(b *testing.B, unit string, slow, fast func()) {
	b.Helper()
	var reference time.Duration
	for b.Loop() {
		b.StopTimer()
		start := time.Now()
		slow()
		reference += time.Since(start)
		b.StartTimer()
		fast()
	}
	b.ReportMetric(float64(reference)/float64(b.Elapsed()), unit)
}

// eachUse runs a benchmark on every path that the machine supports.
func eachUse(b *testing.B, run func(b *testing.B, e *engine)) {
	for _, e := range supported() {
		b.Run(e.name, func(b *testing.B) { run(b, e) })
	}
}

// ciphertexts returns the ring modulo N² for a key of 2,048 bits, and a unit.
func (s source) ciphertexts(e *engine) (*Ring, *big.Int) {
	n := s.modulus(2048)
	return newRing(new(big.Int).Mul(n, n), e), s.unit(n)
}

// The benchmark computes eight exponentiations with exponents of half the bits. Each has its own
// modulus.
func BenchmarkExpBatch(b *testing.B) {
	for _, bits := range []int{2048, 3072, 4096, 6144} {
		b.Run(fmt.Sprintf("bits=%d", bits), func(b *testing.B) {
			eachUse(b, func(b *testing.B, e *engine) {
				s := newSource(1)
				var mods []*big.Int
				for range 8 {
					mods = append(mods, s.modulus(bits))
				}
				bases, exps := s.numbers(8, bits-1), s.numbers(8, bits/2)
				compare(b, func() {
					for i := range bases {
						refExp(bases[i], exps[i], mods[i])
					}
				}, func() { expBatch(e, bases, exps, mods) })
			})
		})
	}
}

// The benchmark computes eight powers of 4, as in the biprimality test. The metric x_other is the
// speed relative to powers of other bases.
func BenchmarkPowersOfFour(b *testing.B) {
	for _, bits := range []int{2048, 3072} {
		b.Run(fmt.Sprintf("bits=%d", bits), func(b *testing.B) {
			eachUse(b, func(b *testing.B, e *engine) {
				s := newSource(1)
				var mods []*big.Int
				for range 8 {
					mods = append(mods, s.modulus(bits))
				}
				others, exps := s.numbers(8, bits-1), s.numbers(8, bits/2)
				fours := slices.Repeat([]*big.Int{big.NewInt(4)}, 8)
				relate(b, "x_other", func() { expBatch(e, others, exps, mods) }, func() { expBatch(e, fours, exps, mods) })
			})
		})
	}
}

// The benchmark computes eight powers with one secret exponent of half the bits.
func BenchmarkExpSecret(b *testing.B) {
	for _, bits := range []int{2048, 3072, 4096, 6144} {
		b.Run(fmt.Sprintf("bits=%d", bits), func(b *testing.B) {
			eachUse(b, func(b *testing.B, e *engine) {
				s := newSource(1)
				v, x := s.vector(newRing(s.modulus(bits), e), 8), s.number(bits/2)
				xs := v.Ints()
				compare(b, func() {
					for _, base := range xs {
						refExp(base, x, v.ring.m)
					}
				}, func() { v.ExpSecret(x, bits/2) })
			})
		})
	}
}

// The benchmark compares element-wise products with Mul and Mod.
func BenchmarkMul(b *testing.B) {
	eachUse(b, func(b *testing.B, e *engine) {
		s := newSource(8)
		v := s.vector(newRing(s.modulus(4096), e), 256)
		xs := v.Ints()
		compare(b, func() {
			for _, x := range xs {
				refMul(x, x, v.ring.m)
			}
		}, func() { v.Mul(v) })
	})
}

func BenchmarkFixedBase(b *testing.B) {
	for _, n := range []int{1, 4, 16, 256} {
		b.Run(fmt.Sprintf("exponents=%d", n), func(b *testing.B) {
			eachUse(b, func(b *testing.B, e *engine) {
				s := newSource(2)
				r, base := s.ciphertexts(e)
				f, exps := r.FixedBase(base, 1024), s.numbers(n, 1024)
				compare(b, func() {
					for _, e := range exps {
						refExp(base, e, r.m)
					}
				}, func() { f.Exp(exps) })
			})
		})
	}
}

func BenchmarkFixedBaseTable(b *testing.B) {
	eachUse(b, func(b *testing.B, e *engine) {
		s := newSource(3)
		r, base := s.ciphertexts(e)
		for b.Loop() {
			r.FixedBase(base, 1024)
		}
	})
}

func BenchmarkMultiExp(b *testing.B) {
	for _, c := range []struct {
		name        string
		rows, terms int
	}{{"terms=1", 16, 1}, {"terms=18", 16, 18}, {"terms=100", 8, 100}, {"terms=2000", 1, 2000}} {
		b.Run(c.name, func(b *testing.B) {
			eachUse(b, func(b *testing.B, e *engine) {
				s := newSource(4)
				r, _ := s.ciphertexts(e)
				v := s.vector(r, 100)
				sums := s.sums(v.Len(), 40, slices.Repeat([]int{c.terms}, c.rows)...)
				xs := v.Ints()
				compare(b, func() { refMultiExp(xs, sums, v.ring.m) }, func() { v.MultiExp(sums) })
			})
		})
	}
}

func BenchmarkHorner(b *testing.B) {
	for _, c := range []struct {
		name  string
		shift int
	}{{"shift=100", 100}, {"shift=400", 400}} {
		b.Run(c.name, func(b *testing.B) {
			eachUse(b, func(b *testing.B, e *engine) {
				s := newSource(5)
				v := s.vector(newRing(s.modulus(4096), e), 16)
				xs := v.Ints()
				step := new(big.Int).Lsh(big.NewInt(1), uint(c.shift))
				// The reference also uses Horner's rule, so the ratio compares only the arithmetic.
				compare(b, func() {
					for run := range slices.Chunk(xs, 4) {
						packed := run[3]
						for i := 2; i >= 0; i-- {
							packed = refMul(refExp(packed, step, v.ring.m), run[i], v.ring.m)
						}
					}
				}, func() { v.Horner(4, c.shift) })
			})
		})
	}
}

func BenchmarkInverse(b *testing.B) {
	eachUse(b, func(b *testing.B, e *engine) {
		s := newSource(6)
		// 2^4253 - 1 is prime, so every nonzero residue has an inverse.
		m := new(big.Int).Lsh(big.NewInt(1), 4253)
		v := s.vector(newRing(m.Sub(m, big.NewInt(1)), e), 64)
		if _, err := v.Inverse(); err != nil {
			b.Fatal(err)
		}
		xs := v.Ints()
		compare(b, func() {
			for _, x := range xs {
				new(big.Int).ModInverse(x, m)
			}
		}, func() { _, _ = v.Inverse() })
	})
}

// The benchmark compares conversion to and from Montgomery form with a product of the same
// elements.
func BenchmarkConversion(b *testing.B) {
	eachUse(b, func(b *testing.B, e *engine) {
		s := newSource(9)
		r, _ := s.ciphertexts(e)
		v := s.vector(r, 256)
		blob := v.Append(nil)
		relate(b, "x_product", func() { v.Mul(v) }, func() {
			w, err := v.ring.Decode(blob)
			if err != nil {
				b.Fatal(err)
			}
			w.Append(blob[:0])
		})
	})
}

// The benchmark compares two cores with one.
func BenchmarkCores(b *testing.B) {
	eachUse(b, func(b *testing.B, e *engine) {
		s := newSource(10)
		v, x := s.vector(newRing(s.modulus(2048), e), 32), s.number(512)
		defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(2))
		relate(b, "x_onecore", func() {
			runtime.GOMAXPROCS(1)
			v.ExpSecret(x, 512)
			runtime.GOMAXPROCS(2)
		}, func() { v.ExpSecret(x, 512) })
	})
}

// The benchmark divides a batch of moduli, like those of a key generation, by all primes up to
// 2^17.
func BenchmarkCoprime(b *testing.B) {
	eachUse(b, func(b *testing.B, e *engine) {
		s, d := newSource(1), newDivisors(e, oddPrimes(317, 1<<17))
		var ns []*big.Int
		for len(ns) < 384 {
			if n := s.modulus(2048); newDivisors(e, oddPrimes(3, 317)).Coprime([]*big.Int{n})[0] {
				ns = append(ns, n)
			}
		}
		for b.Loop() {
			d.Coprime(ns)
		}
		b.ReportMetric(float64(b.Elapsed().Microseconds())/float64(b.N*len(ns)), "us/number")
	})
}

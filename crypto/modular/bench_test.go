package modular

import (
	"fmt"
	"math/big"
	"runtime"
	"slices"
	"testing"
	"time"
)

// The x_mathbig metric is the speed relative to math/big on one core, measured in the same run. It
// includes the speedup from multiple cores; use -cpu 1 to measure the algorithms alone. Each
// supported backend has its own sub-benchmark.

// compare runs fast as the benchmark and reports its speed relative to slow. The two alternate, so
// that both are affected equally by other load on the machine.
func compare(b *testing.B, slow, fast func()) {
	b.Helper()
	reportSpeedup(b, "x_mathbig", slow, fast)
}

func reportSpeedup(b *testing.B, unit string, slow, fast func()) {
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

// benchEachBackend runs a sub-benchmark for each backend that the machine supports.
func benchEachBackend(b *testing.B, run func(b *testing.B, e *engine)) {
	for _, e := range supported() {
		b.Run(e.name, func(b *testing.B) { run(b, e) })
	}
}

// ciphertextRing returns the ring modulo N² for a random 2048-bit N, and an invertible element.
func (s source) ciphertextRing(e *engine) (*Ring, *big.Int) {
	n := s.modulus(2048)
	return newRing(new(big.Int).Mul(n, n), e), s.unit(n)
}

// BenchmarkExpBatch measures eight exponentiations with different moduli. The exponents are half as
// long as the moduli.
func BenchmarkExpBatch(b *testing.B) {
	for _, bits := range []int{2048, 3072, 4096, 6144} {
		b.Run(fmt.Sprintf("bits=%d", bits), func(b *testing.B) {
			benchEachBackend(b, func(b *testing.B, e *engine) {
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

// BenchmarkPowersOfFour measures eight exponentiations with base 4, as used in the biprimality
// test. The x_other metric is the speed relative to random bases.
func BenchmarkPowersOfFour(b *testing.B) {
	for _, bits := range []int{2048, 3072} {
		b.Run(fmt.Sprintf("bits=%d", bits), func(b *testing.B) {
			benchEachBackend(b, func(b *testing.B, e *engine) {
				s := newSource(1)
				var mods []*big.Int
				for range 8 {
					mods = append(mods, s.modulus(bits))
				}
				others, exps := s.numbers(8, bits-1), s.numbers(8, bits/2)
				fours := slices.Repeat([]*big.Int{big.NewInt(4)}, 8)
				reportSpeedup(b, "x_other", func() { expBatch(e, others, exps, mods) }, func() { expBatch(e, fours, exps, mods) })
			})
		})
	}
}

// BenchmarkExpSecret raises eight bases to one secret exponent that is half as long as the modulus.
func BenchmarkExpSecret(b *testing.B) {
	for _, bits := range []int{2048, 3072, 4096, 6144} {
		b.Run(fmt.Sprintf("bits=%d", bits), func(b *testing.B) {
			benchEachBackend(b, func(b *testing.B, e *engine) {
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

// BenchmarkMul compares Vector.Mul with math/big's Mul followed by Mod.
func BenchmarkMul(b *testing.B) {
	benchEachBackend(b, func(b *testing.B, e *engine) {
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
			benchEachBackend(b, func(b *testing.B, e *engine) {
				s := newSource(2)
				r, base := s.ciphertextRing(e)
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
	benchEachBackend(b, func(b *testing.B, e *engine) {
		s := newSource(3)
		r, base := s.ciphertextRing(e)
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
			benchEachBackend(b, func(b *testing.B, e *engine) {
				s := newSource(4)
				r, _ := s.ciphertextRing(e)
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
			benchEachBackend(b, func(b *testing.B, e *engine) {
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
	benchEachBackend(b, func(b *testing.B, e *engine) {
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

// BenchmarkConversion compares the cost of converting a vector to and from Montgomery form with
// that of one element-wise multiplication.
func BenchmarkConversion(b *testing.B) {
	benchEachBackend(b, func(b *testing.B, e *engine) {
		s := newSource(9)
		r, _ := s.ciphertextRing(e)
		v := s.vector(r, 256)
		blob := v.Append(nil)
		reportSpeedup(b, "x_product", func() { v.Mul(v) }, func() {
			w, err := v.ring.Decode(blob)
			if err != nil {
				b.Fatal(err)
			}
			w.Append(blob[:0])
		})
	})
}

// BenchmarkCores measures the speedup of ExpSecret on two cores over one.
func BenchmarkCores(b *testing.B) {
	benchEachBackend(b, func(b *testing.B, e *engine) {
		s := newSource(10)
		v, x := s.vector(newRing(s.modulus(2048), e), 32), s.number(512)
		defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(2))
		reportSpeedup(b, "x_onecore", func() {
			runtime.GOMAXPROCS(1)
			v.ExpSecret(x, 512)
			runtime.GOMAXPROCS(2)
		}, func() { v.ExpSecret(x, 512) })
	})
}

// BenchmarkCoprime measures trial division of candidate moduli, as in key generation, by the primes
// from 317 to 2^17.
func BenchmarkCoprime(b *testing.B) {
	benchEachBackend(b, func(b *testing.B, e *engine) {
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

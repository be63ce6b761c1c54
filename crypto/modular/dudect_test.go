package modular

import (
	"math"
	"math/big"
	"testing"
	"time"
)

// welch collects two samples for Welch's t-test, with running means and variances (Welford).
type welch struct{ n, mean, squares [2]float64 }

func (w *welch) add(class int, x float64) {
	w.n[class]++
	delta := x - w.mean[class]
	w.mean[class] += delta / w.n[class]
	w.squares[class] += delta * (x - w.mean[class])
}

// t returns Welch's t statistic: the difference of the means divided by its standard error.
func (w *welch) t() float64 {
	variance := 0.0
	for c := range w.n {
		if w.n[c] < 2 {
			return 0
		}
		variance += w.squares[c] / (w.n[c] - 1) / w.n[c]
	}
	if variance == 0 {
		return 0
	}
	return (w.mean[0] - w.mean[1]) / math.Sqrt(variance)
}

// BenchmarkConstantTime times exponentiations with a fixed exponent and with random exponents, in
// random order, and reports Welch's t (Reparaz, Balasch and Verbauwhede, "Dude, is my code constant
// time?", DATE 2017). If |t| exceeds about 5 and grows with the number of runs, the time depends on
// the exponent. The benchmark itself does not pass or fail. The "control" sub-benchmark leaks
// deliberately: if its |t| is small, the measurements are too noisy to be conclusive.
func BenchmarkConstantTime(b *testing.B) {
	const bits = 256
	fixed := shiftedPlusOne(1, bits-1) // only the first and last bit are set
	for name, start := range map[string]func(e *engine) func(x *big.Int){
		"ExpSecret": func(e *engine) func(x *big.Int) {
			s := newSource(30)
			v := s.vector(newRing(s.modulus(1024), e), 1)
			return func(x *big.Int) { v.ExpSecret(x, bits) }
		},
		"FixedBase": func(e *engine) func(x *big.Int) {
			s := newSource(31)
			n := s.modulus(512)
			f := newRing(new(big.Int).Mul(n, n), e).FixedBase(s.unit(n), bits)
			return func(x *big.Int) { f.Exp([]*big.Int{x}) }
		},
		"ExpBatch": func(e *engine) func(x *big.Int) {
			s := newSource(32)
			m, base := []*big.Int{s.modulus(1024)}, s.numbers(1, 1023)
			return func(x *big.Int) { expBatch(e, base, []*big.Int{x}, m) }
		},
	} {
		b.Run(name, func(b *testing.B) {
			benchEachBackend(b, func(b *testing.B, e *engine) { reportWelch(b, bits, fixed, start(e)) })
		})
	}
	b.Run("control", func(b *testing.B) {
		s := newSource(34)
		m, base := s.modulus(1024), s.number(1023)
		// math/big uses fixed windows, so its timing reveals little except the exponent's length.
		// Shorten the fixed exponent by one word to cause a measurable leak.
		reportWelch(b, bits, shiftedPlusOne(1, bits-65), func(x *big.Int) { refExp(base, x, m) })
	})
}

// reportWelch times compute with the exponent fixed and with random exponents of the given bit
// length, and reports Welch's t for the two samples.
func reportWelch(b *testing.B, bits int, fixed *big.Int, compute func(x *big.Int)) {
	s := newSource(33)
	var w welch
	var times []float64
	for b.Loop() {
		class, x := int(s.Uint64()&1), s.number(bits)
		x.SetBit(x, bits-1, 1)
		if class == 0 {
			x.Set(fixed)
		}
		began := time.Now()
		compute(x)
		took := float64(time.Since(began))
		// Discard outliers caused by interruptions, which would mask a timing difference.
		if times = append(times, took); took < 2*median(times) {
			w.add(class, took)
		}
	}
	b.ReportMetric(w.t(), "t")
}

// median returns the approximate median of the first 101 values of xs.
func median(xs []float64) float64 {
	xs = xs[:min(len(xs), 101)]
	for _, x := range xs {
		below := 0
		for _, y := range xs {
			if y < x {
				below++
			}
		}
		if below*2 >= len(xs)-2 && below*2 <= len(xs)+2 {
			return x
		}
	}
	return math.Inf(1)
}

//go:build amd64 && !purego

package avx2

import (
	"math"
	"testing"
	"time"
)

// BenchmarkPeak reports the time for a product of two numbers of 2048 bits, as half a Montgomery
// multiplication in one lane. The peak is the time for its multiplications and additions alone, at
// the rate of the inner loop on long operands. Both are the fastest of all iterations.
func BenchmarkPeak(b *testing.B) {
	if !Available() {
		b.Skip("this machine has no AVX2")
	}
	const long, calls = 120, 20
	n := Digits(2048)
	words := func(digits int) []uint64 { return make([]uint64, digits*Lanes, 4096) } // so they are aligned
	x, m := words(n), words(3*n)
	t, work := words(6*long), words(3*long)
	factor := words(long)
	nanoseconds := func(f func()) float64 {
		start := time.Now()
		for range calls {
			f()
		}
		return float64(time.Since(start)) / calls / Lanes
	}
	product, peak := math.Inf(1), math.Inf(1)
	for b.Loop() {
		both := nanoseconds(func() {
			Product(t[:6*len(x)], x, x, work)
			Reduce(x, t[:6*len(x)], m, &[Lanes]uint64{})
		})
		loop := nanoseconds(func() { mulAVX2(t, t, factor, work) })
		product = min(product, both/2)
		peak = min(peak, loop*float64(n*n)/(long*long))
	}
	b.ReportMetric(product, "ns/product")
	b.ReportMetric(peak, "peak-ns/product")
	b.ReportMetric(100*peak/product, "%-of-peak")
}

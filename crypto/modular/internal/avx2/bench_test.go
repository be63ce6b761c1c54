//go:build amd64 && !purego

package avx2

import (
	"math"
	"testing"
	"time"
)

// BenchmarkPeak reports the per-lane time of a 2048-bit product, estimated as half a Montgomery
// multiplication. The peak metric is the time that its multiplications and additions alone would
// take, at the inner loop's throughput on long operands. Both are minimums over all iterations.
func BenchmarkPeak(b *testing.B) {
	if !Available() {
		b.Skip("this machine has no AVX2")
	}
	const long, calls = 120, 20
	n := Digits(2048)
	words := func(digits int) []uint64 { return make([]uint64, digits*Lanes, 4096) } // a large allocation is aligned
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

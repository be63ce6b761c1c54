package jet_test

import (
	"crypto/rand"
	"fmt"
	"sync/atomic"
	"testing"
)

// random returns n random bytes.
func random(n int) []byte {
	b := make([]byte, n)
	rand.Read(b) // never fails
	return b
}

// The server syncs every record to disk before Append returns.
func BenchmarkAppend(b *testing.B) {
	for _, size := range []int{256, 512 << 10} {
		data := random(size)
		b.Run(fmt.Sprint(size), func(b *testing.B) {
			log := newSite(b).open(b)
			b.SetBytes(int64(size))
			i := 0
			for b.Loop() {
				if err := log.Append(b.Context(), partNumber(i).Subject(), data); err != nil {
					b.Fatal(err)
				}
				i++
			}
			b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "records/s")
		})
		b.Run(fmt.Sprint(size, "/concurrent"), func(b *testing.B) {
			log := newSite(b).open(b)
			b.SetBytes(int64(size))
			b.SetParallelism(8)
			var i atomic.Int64
			b.RunParallel(func(pb *testing.PB) {
				for pb.Next() {
					if err := log.Append(b.Context(), partNumber(i.Add(1)).Subject(), data); err != nil {
						b.Error(err)
					}
				}
			})
			b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "records/s")
		})
	}
}

func BenchmarkGet(b *testing.B) {
	log := newSite(b).open(b)
	if err := log.Append(b.Context(), partNumber(0).Subject(), random(512<<10)); err != nil {
		b.Fatal(err)
	}
	b.SetBytes(512 << 10)
	for b.Loop() {
		if _, err := log.Get(b.Context(), partNumber(0).Subject()); err != nil {
			b.Fatal(err)
		}
	}
}

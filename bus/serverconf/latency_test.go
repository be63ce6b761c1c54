package serverconf_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"riskprop/bus"
	"riskprop/bus/serverconf/servertest"
)

// BenchmarkHeard measures the latency from the start of a write until another member receives the
// head. It writes about nine heads a second to otherwise idle servers, so there is no queueing
// delay.
func BenchmarkHeard(b *testing.B) {
	for _, servers := range []int{1, 3} {
		b.Run(fmt.Sprint(servers, " servers"), func(b *testing.B) {
			s := servertest.New(b, servers, true, "alice", "bob", "charlie")
			s.StartAll(b)
			alice, charlie := s.Open(b, "alice"), s.Open(b, "charlie")
			heard := make(chan struct{}, 1)
			ctx, stop := context.WithCancel(b.Context())
			done := make(chan error, 1)
			go func() {
				done <- charlie.Tail(ctx, 0, "risk.*.*.*.all.*.head", func(bus.Record) error { heard <- struct{}{}; return nil },
					func() error { return nil })
			}()
			var times []time.Duration
			for i := 0; b.Loop(); i++ {
				begin := time.Now()
				if err := alice.Append(b.Context(), head("alice", i), []byte("x")); err != nil {
					b.Fatal(err)
				}
				<-heard
				times = append(times, time.Since(begin))
				time.Sleep(110 * time.Millisecond)
			}
			stop()
			<-done
			slices.Sort(times)
			b.ReportMetric(float64(times[len(times)/2].Microseconds())/1000, "ms-median")
			b.ReportMetric(float64(times[len(times)*9/10].Microseconds())/1000, "ms-90%")
			b.ReportMetric(0, "ns/op")
		})
	}
}

package parallel

import (
	"iter"
	"runtime"
)

// Ordered yields compute(0) to compute(n-1) in order. While the caller handles one result, up to
// max(1, ahead) later ones are computed concurrently. All calls have returned by the time the loop
// ends. If a call panics, the panic is raised again on the caller's goroutine when the loop reaches
// that result.
func Ordered[T any](n, ahead int, compute func(i int) T) iter.Seq2[int, T] {
	type result struct {
		value   T
		failure any
	}
	return func(yield func(int, T) bool) {
		var running []chan result // oldest first
		defer func() {
			for _, done := range running {
				<-done
			}
		}()
		started := 0
		fill := func() {
			for ; started < n && len(running) < max(1, ahead); started++ {
				done := make(chan result, 1)
				running = append(running, done)
				go func(i int) {
					var r result
					defer func() { r.failure = recover(); done <- r }()
					r.value = compute(i)
				}(started)
			}
		}
		fill()
		for i := range n {
			r := <-running[0]
			running = running[1:]
			if r.failure != nil {
				panic(r.failure)
			}
			fill()
			if !yield(i, r.value) {
				return
			}
		}
	}
}

// Ahead returns a value for the ahead argument of [Ordered] that keeps all processors busy. It
// assumes that only a few per cent of the work in each compute call is serial.
func Ahead() int { return 2 + runtime.GOMAXPROCS(0)/4 }

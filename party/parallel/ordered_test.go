package parallel_test

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"riskprop/party/parallel"
)

// TestOrdered makes later calls finish first, and breaks out of the loop at each position in turn.
// synctest fails the test if a goroutine leaks.
func TestOrdered(t *testing.T) {
	const n, ahead = 7, 3
	for stop := range n + 1 {
		synctest.Test(t, func(t *testing.T) {
			var started, running atomic.Int64
			next := 0
			for i, square := range parallel.Ordered(n, ahead, func(i int) int {
				started.Add(1)
				running.Add(1)
				defer running.Add(-1)
				time.Sleep(time.Duration(n-i) * time.Second)
				return i * i
			}) {
				synctest.Wait()
				if want := min(n, i+1+ahead); i != next || square != i*i || started.Load() != int64(want) {
					t.Errorf("result %d is (%d, %d) after %d calls, want %d calls", next, i, square, started.Load(), want)
				}
				if next++; i == stop {
					break
				}
			}
			if next != min(n, stop+1) || running.Load() != 0 {
				t.Errorf("stopped at %d: %d results, and %d calls are running", stop, next, running.Load())
			}
		})
	}
}

func TestOrderedPanics(t *testing.T) {
	results := 0
	defer func() {
		if failure := recover(); failure != "two" || results != 2 {
			t.Errorf("panic %v after %d results", failure, results)
		}
	}()
	for range parallel.Ordered(5, 3, func(i int) int {
		if i == 2 {
			panic("two")
		}
		return i
	}) {
		results++
	}
}

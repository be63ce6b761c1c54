// Package parallel spreads loops and sorts over all processors. How work is divided depends on its
// size alone, so a result that follows from the division is the same on every machine.
//
// This package is exported for riskprop's own commands. Programs should use
// [riskprop/party/riskprop].
package parallel

import (
	"runtime"
	"sync"
	"sync/atomic"
)

// For calls do(0) to do(n-1), in any order and concurrently, and returns when all have returned. A
// panic in one of them is raised again on the caller's goroutine.
func For(n int, do func(i int)) {
	if n == 1 {
		do(0)
		return
	}
	var next atomic.Int64
	var failure atomic.Pointer[any]
	var workers sync.WaitGroup
	for range min(n, runtime.GOMAXPROCS(0)) {
		workers.Go(func() {
			defer func() {
				if value := recover(); value != nil {
					failure.CompareAndSwap(nil, &value)
					next.Store(int64(n))
				}
			}()
			for i := int(next.Add(1) - 1); i < n; i = int(next.Add(1) - 1) {
				do(i)
			}
		})
	}
	workers.Wait()
	if value := failure.Load(); value != nil {
		panic(*value)
	}
}

// Do runs tasks as [For] does.
func Do(tasks ...func()) { For(len(tasks), func(i int) { tasks[i]() }) }

// Ranges divides the numbers below n into ranges of the given size, and calls do for each as [For]
// does.
func Ranges(n, size int, do func(from, to int)) {
	For((n+size-1)/size, func(i int) { do(i*size, min(n, (i+1)*size)) })
}

// Each calls do for the numbers below n, in ranges of a size. It is for calls that are too short
// for [For], and long enough to bear an indirect call.
func Each(n, size int, do func(i int)) {
	Ranges(n, size, func(from, to int) {
		for i := from; i < to; i++ {
			do(i)
		}
	})
}

// Map is like [Ranges], and returns the results in the order of the ranges.
func Map[T any](n, size int, do func(from, to int) T) []T {
	results := make([]T, (n+size-1)/size)
	Ranges(n, size, func(from, to int) { results[from/size] = do(from, to) })
	return results
}

// Clone returns a copy of a list with a capacity. It copies on all processors, since touching new
// memory is slow.
func Clone[T any](list []T, capacity int) []T {
	copied := make([]T, len(list), capacity)
	Ranges(len(list), 1<<12, func(from, to int) { copy(copied[from:to], list[from:to]) })
	return copied
}

// Collect returns what items adds for all ranges, in their order. It calls items twice for each
// range, first to count, so that the list takes no more memory than it needs.
func Collect[T any](n, size int, items func(from, to int, add func(T))) []T {
	starts := Map(n, size, func(from, to int) (count int) {
		items(from, to, func(T) { count++ })
		return count
	})
	total := 0
	for i, count := range starts {
		starts[i], total = total, total+count
	}
	if total == 0 {
		return nil
	}
	list := make([]T, total)
	Ranges(n, size, func(from, to int) {
		at := starts[from/size]
		items(from, to, func(item T) { list[at], at = item, at+1 })
	})
	return list
}

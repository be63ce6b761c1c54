// Package parallel runs loops and sorts on all processors. The division of work does not depend on
// the number of processors, so it cannot make results differ between machines.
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

// Do runs tasks concurrently and waits for them, like [For].
func Do(tasks ...func()) { For(len(tasks), func(i int) { tasks[i]() }) }

// Ranges splits [0, n) into consecutive ranges of the given size, of which the last may be shorter.
// It calls do(from, to) for each range concurrently, like [For].
func Ranges(n, size int, do func(from, to int)) {
	For((n+size-1)/size, func(i int) { do(i*size, min(n, (i+1)*size)) })
}

// Each calls do(i) for every i in [0, n), running batches of the given size concurrently. Use it
// when the work per index is too small to schedule individually with [For], but large enough to
// justify an indirect call.
func Each(n, size int, do func(i int)) {
	Ranges(n, size, func(from, to int) {
		for i := from; i < to; i++ {
			do(i)
		}
	})
}

// Map is like [Ranges], but returns the result for each range, in order.
func Map[T any](n, size int, do func(from, to int) T) []T {
	results := make([]T, (n+size-1)/size)
	Ranges(n, size, func(from, to int) { results[from/size] = do(from, to) })
	return results
}

// Clone returns a copy of list with the given capacity. It copies in parallel, because the first
// access to newly allocated memory is slow.
func Clone[T any](list []T, capacity int) []T {
	copied := make([]T, len(list), capacity)
	Ranges(len(list), 1<<12, func(from, to int) { copy(copied[from:to], list[from:to]) })
	return copied
}

// Collect splits [0, n) like [Ranges] and calls items for each range. It returns the values passed
// to add, in range order. A preliminary pass counts the values to size the result, so items must
// add the same number of values in both passes.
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

package participate

import (
	"os"
	"runtime/debug"
	stats "runtime/metrics"
	"time"
)

// Most of a large party's heap is edges, tags and ciphertexts, which live long and hold no pointers.
// Collecting often then costs little time, and saves nearly half of the memory. With a small heap it
// would save little and cost much.
const (
	smallHeap                 = 80 << 20 // bytes up to which the heap may grow by mostGarbage
	leastGarbage, mostGarbage = 10, 200  // per cent of the live heap
)

const heapPollInterval = 50 * time.Millisecond

// garbagePercent returns the setting of the garbage collector for the size of the live heap.
func garbagePercent(live uint64) int {
	return min(max(int(100*smallHeap/max(live, 1))-100, leastGarbage), mostGarbage)
}

// limitGarbage keeps the collector at garbagePercent until stop is called. It does nothing if GOGC
// is set in the environment.
//
// It polls, because a cleanup that renews itself misses the collections that are already running,
// such as the one that loading a ledger starts.
func limitGarbage() (stop func()) {
	if os.Getenv("GOGC") != "" {
		return func() {}
	}
	usual := debug.SetGCPercent(mostGarbage)
	done := make(chan struct{})
	go func() {
		current := mostGarbage
		live := []stats.Sample{{Name: "/gc/heap/live:bytes"}}
		ticks := time.Tick(heapPollInterval)
		for {
			select {
			case <-done:
				return
			case <-ticks:
			}
			stats.Read(live)
			if percent := garbagePercent(live[0].Value.Uint64()); percent != current {
				debug.SetGCPercent(percent) // stops the world
				current = percent
			}
		}
	}()
	return func() {
		done <- struct{}{} // waits for an adjustment in progress
		debug.SetGCPercent(usual)
	}
}

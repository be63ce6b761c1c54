package participate

import (
	"os"
	"runtime/debug"
	stats "runtime/metrics"
	"time"
)

// Garbage collector settings. A large party's heap consists mostly of edges, edge tags and
// ciphertexts, which are long-lived and pointer-free. Frequent collections are therefore cheap, and
// nearly halve memory use. On a small heap they would be expensive and save little.
const (
	targetHeap                 = 80 << 20 // target heap size in bytes, subject to the bounds below
	minGCPercent, maxGCPercent = 10, 200  // bounds on GOGC
)

const heapPollInterval = 50 * time.Millisecond

// garbagePercent returns the GOGC value to use when the live heap has the given size in bytes.
func garbagePercent(live uint64) int {
	return min(max(int(100*targetHeap/max(live, 1))-100, minGCPercent), maxGCPercent)
}

// limitGarbage periodically sets GOGC according to garbagePercent, until stop is called. It does
// nothing if GOGC is set in the environment.
//
// It polls the heap size instead of registering a runtime.AddCleanup callback after each
// collection. Such a callback would miss a collection that is already in progress, such as the one
// triggered by loading a ledger.
func limitGarbage() (stop func()) {
	if os.Getenv("GOGC") != "" {
		return func() {}
	}
	previous := debug.SetGCPercent(maxGCPercent)
	done := make(chan struct{})
	go func() {
		current := maxGCPercent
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
		debug.SetGCPercent(previous)
	}
}

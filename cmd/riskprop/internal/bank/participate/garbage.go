package participate

import (
	"os"
	"runtime"
	"runtime/debug"
	stats "runtime/metrics"
	"sync"
)

// Most of a large party's heap is edges, tags and ciphertexts, which live long and hold no pointers.
// Collecting often then costs little time, and saves nearly half of the memory. With a small heap it
// would save little and cost much.
const (
	smallHeap                 = 80 << 20 // bytes up to which the heap may grow by mostGarbage
	leastGarbage, mostGarbage = 10, 200  // per cent of the live heap
)

// garbagePercent returns the setting of the garbage collector for the size of the live heap.
func garbagePercent(live uint64) int {
	return min(max(int(100*smallHeap/max(live, 1))-100, leastGarbage), mostGarbage)
}

// limitGarbage applies garbagePercent after each collection, until stop is called. It does nothing
// if GOGC is set in the environment.
func limitGarbage() (stop func()) {
	if os.Getenv("GOGC") != "" {
		return func() {}
	}
	var mu sync.Mutex
	var adjust func(struct{})
	usual, stopped := debug.SetGCPercent(mostGarbage), false
	adjust = func(struct{}) {
		mu.Lock()
		defer mu.Unlock()
		if stopped {
			return
		}
		live := []stats.Sample{{Name: "/gc/heap/live:bytes"}}
		stats.Read(live)
		debug.SetGCPercent(garbagePercent(live[0].Value.Uint64()))
		runtime.AddCleanup(new(*byte), adjust, struct{}{}) // runs after the next collection
	}
	adjust(struct{}{})
	return func() {
		mu.Lock()
		defer mu.Unlock()
		stopped = true
		debug.SetGCPercent(usual)
	}
}

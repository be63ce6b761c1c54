package participate

import (
	"runtime"
	stats "runtime/metrics"
	"testing"
	"time"
)

func TestGarbagePercent(t *testing.T) {
	percents := map[uint64]int{0: 200, 32 << 20: 150, 40 << 20: 100, 64 << 20: 25, 80 << 20: 10, 30 << 30: 10}
	for live, want := range percents {
		if got := garbagePercent(live); got != want {
			t.Errorf("%d bytes: %d %%, want %d", live, got, want)
		}
	}
}

func runtimeMetric(name string) uint64 {
	sample := []stats.Sample{{Name: name}}
	stats.Read(sample)
	return sample[0].Value.Uint64()
}

// GOGC must be adjusted promptly after a collection, because the heap could triple before the next
// one.
func TestGCPercentTracksLiveHeap(t *testing.T) {
	const setting, cycles = "/gc/gogc:percent", "/gc/cycles/total:gc-cycles"
	t.Setenv("GOGC", "")
	await := func(want uint64, meanwhile func()) {
		t.Helper()
		for range 1000 {
			meanwhile()
			if runtimeMetric(setting) == want {
				return
			}
			time.Sleep(10 * time.Millisecond)
		}
		t.Fatalf("the setting stays at %d, want %d", runtimeMetric(setting), want)
	}
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1)) // delay other goroutines
	defer limitGarbage()()
	for range 8 {
		// Trigger a collection by allocating. Unlike runtime.GC, this does not wait for the
		// sweeper.
		for before := runtimeMetric(cycles); runtimeMetric(cycles) == before; {
			runtime.KeepAlive(make([]byte, 1<<20))
		}
		large := make([]byte, 2*targetHeap) // starts the next collection
		await(minGCPercent, func() {})
		runtime.KeepAlive(large)
		await(maxGCPercent, runtime.GC)
	}
}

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

func TestGarbageFollowsTheHeap(t *testing.T) {
	t.Setenv("GOGC", "")
	await := func(want uint64) {
		t.Helper()
		setting := []stats.Sample{{Name: "/gc/gogc:percent"}}
		for range 1000 {
			runtime.GC()
			if stats.Read(setting); setting[0].Value.Uint64() == want {
				return
			}
			time.Sleep(10 * time.Millisecond)
		}
		t.Fatalf("the setting stays at %d, want %d", setting[0].Value.Uint64(), want)
	}
	defer limitGarbage()()
	large := make([]byte, smallHeap)
	await(leastGarbage)
	runtime.KeepAlive(large)
	await(mostGarbage)
}

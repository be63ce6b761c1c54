package node

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"riskprop/bus"
	"riskprop/bus/mem"
	"riskprop/party"
	"riskprop/schema"
)

type windowedLog struct{ bus.Log }

func (windowedLog) Window() (reads, writes int) { return 2, 2 }

// Caching must not reorder parts: a restarted party has an empty cache, and must encounter the same
// invalid part first.
func TestCachedPartsKeepTheirOrder(t *testing.T) {
	for found := range 1 << 6 {
		n := &node{Config: Config{Log: windowedLog{mem.NewStore().Open(nil)}}, ctx: t.Context()}
		n.cache = make(map[schema.Slot]cachedPart)
		var want, got []schema.Slot
		for part := range schema.Part(6) {
			slot := schema.Slot{Session: "s", Proto: schema.Keygen, To: schema.All, From: "bob", Part: part}
			want = append(want, slot)
			if found>>part&1 == 1 {
				n.cache[slot] = cachedPart{data: []byte{1}}
			}
		}
		err := n.getCached(slices.Values(want), func(slot schema.Slot, _ []byte, _ error) error {
			got = append(got, slot)
			return nil
		})
		if err != nil || !slices.Equal(got, want) {
			t.Fatalf("found %06b: %v, %v", found, got, err)
		}
	}
}

// A closed Ticks channel must not turn the wait into a busy loop. If it does, this test hangs,
// because the fake clock advances only while all goroutines are blocked.
func TestAwaitWithheldWithClosedTicks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ticks := make(chan time.Time)
		close(ticks)
		n := &node{Config: Config{Machine: new(party.Machine), Ticks: ticks}, ctx: t.Context(), withheldMissing: true}
		if err := n.awaitWithheld(); err != nil || n.backoff != minBackoff {
			t.Errorf("backoff %v, error %v", n.backoff, err)
		}
	})
}

package server

import (
	"runtime/debug"
	"testing"

	_ "riskprop/party/partytest/hermetic"
)

// The server's memory limit grows with the consortium's size, unless the operator sets GOMEMLIMIT.
func TestLimitMemory(t *testing.T) {
	before := debug.SetMemoryLimit(-1)
	t.Cleanup(func() { debug.SetMemoryLimit(before) })
	for _, c := range []struct {
		set      string
		accounts int
		want     int64
	}{
		{"", 7, 448 << 20},
		{"", 35, 2240 << 20},
		{"1GiB", 7, 2240 << 20}, // unchanged: the runtime reads GOMEMLIMIT only at startup
		{"off", 7, 2240 << 20},
	} {
		t.Setenv("GOMEMLIMIT", c.set)
		limitMemory(c.accounts)
		if got := debug.SetMemoryLimit(-1); got != c.want {
			t.Errorf("%d accounts, GOMEMLIMIT=%s: the limit is %d, want %d", c.accounts, c.set, got, c.want)
		}
	}
}

package logadmin

import (
	"testing"

	"riskprop/bus/jet"
)

// A new member gets the largest quota of the existing members.
func TestQuotaOf(t *testing.T) {
	log := jet.LogConfig{Name: "RISK", NewQuota: 1e9}
	parts := func(member string, quota int64) jet.StreamState {
		return jet.StreamState{Name: jet.PartsStream("RISK", member), Member: member, Quota: quota}
	}
	heads := jet.StreamState{Name: jet.HeadsStream("RISK", "alice"), Member: "alice", Quota: 1 << 40}
	for _, c := range []struct {
		states []jet.StreamState
		want   int64
	}{
		{nil, 1e9},
		{[]jet.StreamState{heads}, 1e9}, // the log is incomplete
		{[]jet.StreamState{heads, parts("alice", 40e9), parts("bob", 20e9), {Name: "RISK", Quota: -1}}, 40e9},
		{[]jet.StreamState{heads, parts("alice", -1)}, 0},
	} {
		if got := quotaOf(log, c.states); got != c.want {
			t.Errorf("%v: %d, want %d", c.states, got, c.want)
		}
	}
}

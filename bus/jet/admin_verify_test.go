package jet_test

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"riskprop/bus/jet"
	"riskprop/bus/serverconf"
	"riskprop/party/partytest/long"
)

// Verify identifies the server, stream and message with a flipped bit. In a cluster, restarting
// that server with an empty store repairs it.
func TestVerify(t *testing.T) {
	t.Parallel()
	damage := map[string]int{"RISK": 3, "RISK-HEADS-alice": 1, "RISK-PARTS-alice": 6}
	for _, servers := range []int{1, 3} {
		if long.Sampled() && servers > 1 {
			continue
		}
		t.Run(fmt.Sprint(servers), func(t *testing.T) {
			t.Parallel()
			h := newHosted(t, servers, "max_ack_pending: 4") // makes Verify scan six messages in two batches
			h.must(h.prepare(0))
			alice, victim := h.Open(t, "alice"), servers-1
			for i := 1; i <= 6; i++ {
				for _, part := range []string{"0", "head"} {
					subject := fmt.Sprintf("risk.s.keygen.%d.all.alice.%s", i, part)
					h.must(alice.Append(t.Context(), subject, fmt.Append(nil, "payload", i)))
				}
			}
			h.Settle(t)
			verdict := func(streams ...string) (err error) {
				nc := h.operator()
				h.eventually(func() bool { // replicas take a moment to catch up
					err = jet.Verify(t.Context(), nc, h.Log(), streams...)
					t.Log(err)
					return err == nil || errors.Is(err, jet.ErrDamaged)
				})
				return err
			}
			all := []string{"RISK", "RISK-HEADS-alice", "RISK-PARTS-alice", "RISK-PARTS-bob"}
			h.must(verdict(all...))

			h.Servers[victim].Shutdown()
			store := h.Config.Servers[victim].StoreDir
			for stream, seq := range damage {
				path := filepath.Join(store, "jetstream", serverconf.Owner, "streams", stream, "msgs", "1.blk")
				block, err := os.ReadFile(path)
				h.must(err)
				block[bytes.Index(block, fmt.Append(nil, "payload", seq))] ^= 1
				h.must(os.WriteFile(path, block, 0o600))
			}
			h.Start(t, victim)
			for stream, seq := range damage {
				p, _ := errors.AsType[*jet.Problem](verdict(stream))
				want := fmt.Sprintf("%q cannot read message %d of %s", serverconf.ServerName(victim), seq, stream)
				if p == nil || !strings.HasSuffix(p.Cause, want) || strings.Contains(p.Remedy, "log restore") != (servers == 1) {
					t.Errorf("%v, want %s", p, want)
				}
			}
			if servers > 1 {
				h.Servers[victim].Shutdown()
				h.must(os.RemoveAll(store))
				h.Start(t, victim)
				h.must(verdict(all...))
			}
		})
	}
}

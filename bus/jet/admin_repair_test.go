package jet_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"riskprop/bus/jet"
	"riskprop/bus/serverconf"
	"riskprop/party/partytest/long"
)

const alicePartsStream = "RISK-PARTS-alice"

// newReplicated starts three servers, appends six parts and waits until they are replicated.
func newReplicated(t *testing.T) hosted {
	h := newHosted(t, 3, "")
	h.must(h.prepare(0))
	alice := h.Open(t, "alice")
	for i := 1; i <= 6; i++ {
		h.must(alice.Append(t.Context(), fmt.Sprintf("risk.s.keygen.%d.all.alice.0", i), fmt.Append(nil, "payload", i)))
	}
	h.eventually(func() bool { return h.verify() == nil })
	return h
}

func (h hosted) verify() error {
	nc := h.operator()
	defer nc.Close()
	err := jet.Verify(h.t.Context(), nc, h.Log(), alicePartsStream)
	h.t.Log(err)
	return err
}

// corrupt restarts a server with a flipped bit in the third part.
func (h hosted) corrupt(server int) {
	h.Servers[server].Shutdown()
	path := filepath.Join(h.Config.Servers[server].StoreDir, "jetstream", serverconf.Owner, "streams", alicePartsStream, "msgs", "1.blk")
	block, err := os.ReadFile(path)
	h.must(err)
	block[bytes.Index(block, []byte("payload3"))] ^= 1
	h.must(os.WriteFile(path, block, 0o600))
	h.Start(h.t, server)
}

// Verify only warns about a stopped server, but waits for a newly started one and checks it.
func TestRepairWaitsForReplica(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	h := newReplicated(t)
	h.Servers[0].Shutdown()
	if p, ok := errors.AsType[*jet.Problem](h.verify()); !ok || !p.Warning {
		t.Error("want a warning")
	}
	h.corrupt(0)
	if !errors.Is(h.verify(), jet.ErrDamaged) {
		t.Error("want damage")
	}
}

// With one replica empty and the leader damaged, Verify recommends the third server. Copying that
// server's store repairs both.
func TestRepairFromOneServer(t *testing.T) {
	long.Test(t)
	t.Parallel()
	h := newReplicated(t)
	h.corrupt(2)
	nc := h.operator()
	h.eventually(func() bool {
		if states, err := jet.Check(t.Context(), nc, h.Log()); err == nil && states[1].Leader == "nats-3" {
			return true
		}
		_, _ = nc.Request("$JS.API.STREAM.LEADER.STEPDOWN."+alicePartsStream, []byte(`{"placement":{"preferred":"nats-3"}}`), time.Second)
		return false
	})
	h.Servers[0].Shutdown()
	h.must(os.RemoveAll(h.Config.Servers[0].StoreDir))
	h.Start(t, 0)
	p, _ := errors.AsType[*jet.Problem](h.verify())
	if p == nil || !errors.Is(p, jet.ErrDamaged) ||
		strings.Contains(p.Remedy, "restore") || !strings.Contains(p.Remedy, "nats-2") {
		t.Fatalf("want a repair from nats-2: %v", p)
	}
	if strings.Contains(p.Cause, `"nats-1" cannot read`) {
		t.Error("nats-1 is behind, not damaged")
	}
	for _, server := range h.Servers {
		server.Shutdown()
	}
	for _, i := range []int{0, 2} {
		h.must(os.RemoveAll(h.Config.Servers[i].StoreDir))
		h.must(os.CopyFS(h.Config.Servers[i].StoreDir, os.DirFS(h.Config.Servers[1].StoreDir)))
		h.Start(t, i)
	}
	h.Start(t, 1)
	h.eventually(func() bool { return h.verify() == nil })
	states, _ := jet.Check(t.Context(), h.operator(), h.Log())
	if len(states) != 5 || states[1].Messages != 6 {
		t.Errorf("%+v", states)
	}
}

func TestRepairOfMissingLog(t *testing.T) {
	t.Parallel()
	h := newHosted(t, 1, "")
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	_ = jet.Watch(ctx, h.operator(), h.Log(), func(_ map[string]jet.Progress, _ bool, err error) {
		if !errors.Is(err, jet.ErrIncomplete) || strings.Count(err.Error(), "log restore") != 1 {
			t.Error(err)
		}
		cancel()
	})
}

// Watch reports a deleted parts stream, which stops its member from writing even though the heads
// stream is intact.
func TestWatchReportsMissingPartsStream(t *testing.T) {
	t.Parallel()
	h := newHosted(t, 1, "")
	h.must(h.prepare(0))
	nc := h.operator()
	_, err := nc.Request("$JS.API.STREAM.DELETE."+alicePartsStream, nil, time.Minute)
	h.must(err)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var reported error
	_ = jet.Watch(ctx, nc, h.Log(), func(_ map[string]jet.Progress, _ bool, err error) {
		reported = err
		cancel()
	})
	if !errors.Is(reported, jet.ErrIncomplete) {
		t.Errorf("Watch reports %v", reported)
	}
}

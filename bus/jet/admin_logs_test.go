package jet_test

import (
	"errors"
	"testing"
	"time"

	"riskprop/bus/jet"
	"riskprop/bus/serverconf/servertest"
	"riskprop/party/partytest/long"
)

func TestShrinkFreesCapacity(t *testing.T) {
	t.Parallel()
	h := newHosted(t, 1, "max_file: 1GB, max_bytes_required: true")
	h.must(h.prepare(1e8))
	ctx, nc, next := t.Context(), h.operator(), h.Log()
	next.Name, next.Quota = "NEXT", 1e8
	if err := jet.Prepare(ctx, nc, next); !errors.Is(err, jet.ErrLimit) {
		t.Fatalf("a second log: %v", err)
	}
	states, err := jet.Check(ctx, nc, h.Log())
	h.must(err)
	for range 2 {
		h.must(jet.Shrink(ctx, nc, h.Log(), states))
	}
	h.must(h.prepare(0))
	h.must(jet.Prepare(ctx, nc, next))
	alice := h.Open(t, "alice")
	for _, part := range []string{"0", "1", "2", "3"} {
		h.must(alice.Append(ctx, "risk.s.keygen.0.all.alice."+part, make([]byte, 480_000)))
	}
	states, err = jet.Check(ctx, nc, h.Log())
	h.must(err)
	if parts := states[1]; parts.AlmostFull() || parts.FormerQuota != 1e8 || parts.Messages != 4 {
		t.Errorf("%+v", parts)
	}
}

// A restarted cluster appears to have no streams until it elects leaders. Answers must not report
// the log as missing.
func TestStartingClusterHasItsLog(t *testing.T) {
	long.Test(t)
	t.Parallel()
	h := newHosted(t, 3, "max_file: 10GB")
	h.must(h.prepare(0))
	for _, server := range h.Servers {
		server.Shutdown()
	}
	h.Start(t, 0)
	log, answered := h.Open(t, "alice").Sibling(servertest.Stream), make(chan struct{})
	go func() {
		defer close(answered)
		if exists, err := log.Answers(t.Context(), []string{"alice", "bob"}); !exists && err == nil {
			t.Error("the log is taken for missing")
		}
	}()
	time.Sleep(time.Second)
	h.Start(t, 1)
	<-answered
}

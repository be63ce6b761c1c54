package mem_test

import (
	"errors"
	"strings"
	"testing"

	"riskprop/bus"
	"riskprop/bus/bustest"
	"riskprop/bus/mem"
)

func TestConformance(t *testing.T) {
	bustest.Run(t, func(*testing.T) bustest.Factory {
		store := mem.NewStore()
		return bustest.Factory{Open: func(*testing.T) bus.Log { return store.Open(nil) }}
	})
}

// Tail must report a rollback when it starts just one past the end of the log. The conformance
// tests start much further out, because a log may skip sequence numbers.
func TestRollbackByOne(t *testing.T) {
	called := errors.New("called")
	err := mem.NewStore().Open(nil).Tail(t.Context(), 1, bus.Heads,
		func(bus.Record) error { return called }, func() error { return called })
	if !errors.Is(err, bus.ErrRollback) {
		t.Error(err)
	}
}

// A discarded part must not look missing or free, and heads must survive.
func TestDiscard(t *testing.T) {
	const gone, kept, head = "risk.s.p.0.b.a.0", "risk.s.p.1.b.a.0", "risk.s.p.0.all.a.head"
	store := mem.NewStore()
	log := store.Open(nil)
	for _, subject := range []string{gone, kept, head} {
		if err := log.Append(t.Context(), subject, []byte("data")); err != nil {
			t.Fatal(err)
		}
	}
	for _, subject := range []string{gone, gone, head, "risk.s.p.2.b.a.0"} {
		store.Discard(subject)
	}

	_, getErr := log.Get(t.Context(), gone)
	sameErr, otherErr := log.Append(t.Context(), gone, []byte("data")), log.Append(t.Context(), gone, []byte("x"))
	for _, err := range []error{getErr, sameErr, otherErr} {
		if err == nil || errors.Is(err, bus.ErrNone) || errors.Is(err, bus.ErrTaken) ||
			!strings.HasSuffix(err.Error(), gone+": the in-memory log has discarded this part") {
			t.Errorf("accessing a discarded part: %v", err)
		}
	}
	for _, subject := range []string{kept, head} {
		if data, err := log.Get(t.Context(), subject); err != nil || string(data) != "data" {
			t.Errorf("%s: %q, %v", subject, data, err)
		}
	}
	if data := store.Records()[0].Data; data != nil {
		t.Errorf("the store still holds %q", data)
	}
}

package mem_test

import (
	"errors"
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

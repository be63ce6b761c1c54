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

// TestRollbackByOne: the conformance tests ask far beyond the end, since a log may skip numbers.
func TestRollbackByOne(t *testing.T) {
	called := errors.New("called")
	err := mem.NewStore().Open(nil).Tail(t.Context(), 1, bus.Heads,
		func(bus.Record) error { return called }, func() error { return called })
	if !errors.Is(err, bus.ErrRollback) {
		t.Error(err)
	}
}

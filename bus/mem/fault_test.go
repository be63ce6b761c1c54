package mem_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"

	"riskprop/bus"
	"riskprop/bus/mem"
)

var errFault = errors.New("fault")

// faultAt returns a hook that fails the first time it reaches step at, and a pointer to the list of
// steps that the hook has seen.
func faultAt(at mem.Step) (mem.Hook, *[]mem.Step) {
	var steps []mem.Step
	failed := false
	return func(s mem.Step) error {
		steps = append(steps, s)
		if s == at && !failed {
			failed = true
			return errFault
		}
		return nil
	}, &steps
}

const subject = "risk.s.p.1.all.a.head"

// Append can fail before or after the record is stored, with the same error. The writer resolves
// the ambiguity by appending the same bytes again.
func TestAppendFails(t *testing.T) {
	for _, c := range []struct {
		name   string
		phase  mem.Phase
		stored bool
	}{
		{"before it stores the record", mem.Before, false},
		{"after it stored the record", mem.After, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			store := mem.NewStore()
			hook, _ := faultAt(mem.Step{Op: mem.Append, Phase: c.phase, Subject: subject})
			log := store.Open(hook)
			if err := log.Append(t.Context(), subject, []byte("x")); err != errFault {
				t.Fatalf("Append = %v, want the hook's error", err)
			}
			if got := len(store.Records()) == 1; got != c.stored {
				t.Fatalf("stored: %t, want %t", got, c.stored)
			}
			other := store.Open(nil).Append(t.Context(), subject, []byte("other"))
			if taken := errors.Is(other, bus.ErrTaken); taken != c.stored {
				t.Fatalf("another writer's Append = %v", other)
			}
			again := log.Append(t.Context(), subject, []byte("x"))
			if (again == nil) != c.stored || (!c.stored && !errors.Is(again, bus.ErrTaken)) {
				t.Fatalf("Append again = %v", again)
			}
		})
	}
}

func TestGetFails(t *testing.T) {
	for phase, calls := range map[mem.Phase]int{mem.Before: 5, mem.After: 6} {
		t.Run(string(phase), func(t *testing.T) {
			hook, steps := faultAt(mem.Step{Op: mem.Get, Phase: phase, Subject: subject})
			log := mem.NewStore().Open(hook)
			if err := log.Append(t.Context(), subject, []byte("x")); err != nil {
				t.Fatal(err)
			}
			if data, err := log.Get(t.Context(), subject); err != errFault || data != nil {
				t.Fatalf("Get = %q, %v, want the hook's error alone", data, err)
			}
			if data, err := log.Get(t.Context(), subject); err != nil || string(data) != "x" {
				t.Fatalf("Get again = %q, %v", data, err)
			}
			if got := len(*steps); got != calls {
				t.Errorf("the hook was called %d times: %v", got, *steps)
			}
		})
	}
}

func TestDeliveryFails(t *testing.T) {
	const third = "risk.s.p.3.all.a.head"
	for phase, want := range map[mem.Phase]int{mem.Before: 2, mem.After: 3} {
		t.Run(string(phase), func(t *testing.T) {
			hook, _ := faultAt(mem.Step{Op: mem.Deliver, Phase: phase, Subject: third})
			log := mem.NewStore().Open(hook)
			for i := 1; i <= 5; i++ {
				if err := log.Append(t.Context(), fmt.Sprintf("risk.s.p.%d.all.a.head", i), []byte("x")); err != nil {
					t.Fatal(err)
				}
			}
			var got []uint64
			record := func(r bus.Record) error { got = append(got, r.Seq); return nil }
			err := log.Tail(t.Context(), 0, bus.Heads, record, func() error { return nil })
			if err != errFault || len(got) != want {
				t.Fatalf("Tail = %v after %v, want the hook's error after %d records", err, got, want)
			}
			done := errors.New("done")
			err = log.Tail(t.Context(), uint64(len(got)), bus.Heads, record, func() error { return done })
			if err != done {
				t.Fatalf("Tail again = %v", err)
			}
			if !slices.Equal(got, []uint64{1, 2, 3, 4, 5}) {
				t.Errorf("records %v, want each once", got)
			}
		})
	}
}

// If the operation itself fails, the hook is not called for the After phase.
func TestFailedOperationSkipsAfterHook(t *testing.T) {
	hook, steps := faultAt(mem.Step{})
	log := mem.NewStore().Open(hook)
	if _, err := log.Get(t.Context(), subject); !errors.Is(err, bus.ErrNone) {
		t.Fatalf("Get = %v, want ErrNone", err)
	}
	if err := log.Append(t.Context(), "*", []byte("x")); !errors.Is(err, bus.ErrInvalid) {
		t.Fatalf("Append = %v, want ErrInvalid", err)
	}
	if want := []mem.Step{{Op: mem.Get, Phase: mem.Before, Subject: subject}}; !slices.Equal(*steps, want) {
		t.Errorf("steps %v, want %v", *steps, want)
	}
}

// A hook may use the store. This one simulates a second writer that fills the slot just before
// Append takes effect.
func TestAHookMayWrite(t *testing.T) {
	store := mem.NewStore()
	rival := store.Open(nil)
	log := store.Open(func(s mem.Step) error {
		if s.Op == mem.Append && s.Phase == mem.Before {
			return rival.Append(context.Background(), s.Subject, []byte("rival"))
		}
		return nil
	})
	if err := log.Append(t.Context(), subject, []byte("x")); !errors.Is(err, bus.ErrTaken) {
		t.Fatalf("Append = %v, want ErrTaken", err)
	}
}

func TestClose(t *testing.T) {
	store := mem.NewStore()
	log := store.Open(nil)
	if err := log.Append(t.Context(), subject, []byte("x")); err != nil {
		t.Fatal(err)
	}
	caughtUp := make(chan struct{})
	result := make(chan error, 1)
	go func() {
		result <- log.Tail(context.Background(), 0, bus.Heads,
			func(bus.Record) error { return nil },
			func() error { close(caughtUp); return nil })
	}()
	<-caughtUp
	log.Close()
	log.Close()
	_, get := log.Get(t.Context(), subject)
	for call, err := range map[string]error{
		"running Tail": <-result,
		"Tail":         log.Tail(t.Context(), 0, bus.Heads, nil, nil),
		"Append":       log.Append(t.Context(), subject, []byte("x")),
		"Get":          get,
	} {
		if !errors.Is(err, bus.ErrClosed) {
			t.Errorf("%s = %v, want ErrClosed", call, err)
		}
	}
	if data, err := store.Open(nil).Get(t.Context(), subject); err != nil || string(data) != "x" {
		t.Errorf("Get on another handle = %q, %v", data, err)
	}
}

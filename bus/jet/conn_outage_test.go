package jet_test

import (
	"fmt"
	"testing"
	"time"

	"riskprop/bus/jet"
)

// With RetryFor set to Forever, Get and Tail resume after an outage, which Outage reports while it
// lasts. Tail then calls caughtUp again even without new records, because its earlier view may have
// been stale.
func TestOutage(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	log := s.handle(t, s.connect(t, "a"), jet.Config{Stream: stream, Party: "a", RetryFor: jet.Forever})
	if err := log.Append(t.Context(), slot(1), []byte("x")); err != nil {
		t.Fatal(err)
	}
	x := tail(t, log)
	<-x.caughtUp
	if outage, out := log.Outage(); out || !log.Connected() {
		t.Fatalf("Outage = %+v before the server stopped", outage)
	}
	began := time.Now()
	s.stop()
	got := make(chan error, 1)
	go func() {
		data, err := log.Get(t.Context(), slot(1))
		if err == nil && string(data) != "x" {
			err = fmt.Errorf("got %q", data)
		}
		got <- err
	}()
	waitUntil(t, func() bool {
		outage, out := log.Outage()
		return out && outage.Err != nil && !outage.Since.Before(began) && !log.Connected()
	})
	s.start(t)
	if err := <-got; err != nil {
		t.Errorf("Get = %v", err)
	}
	waitUntil(t, log.Connected)
	select {
	case <-x.caughtUp:
	case err := <-x.done:
		t.Errorf("Tail = %v", err)
	case <-time.After(30 * time.Second):
		t.Error("Tail did not call caughtUp again")
	}
	if err := log.Append(t.Context(), slot(2), []byte("y")); err != nil {
		t.Errorf("Append = %v", err)
	}
}

// waitUntil polls until ok returns true, failing the test after 30 seconds.
func waitUntil(t *testing.T, ok func() bool) {
	t.Helper()
	tick, end := time.NewTicker(5*time.Millisecond), time.After(30*time.Second)
	defer tick.Stop()
	for !ok() {
		select {
		case <-tick.C:
		case <-end:
			t.Fatal("the condition did not become true")
		}
	}
}

package jet_test

import (
	"errors"
	"testing"
	"time"

	"riskprop/bus"
	"riskprop/bus/serverconf/servertest"
	"riskprop/party/partytest/long"
)

// A server without a quorum cannot know that a record is absent. Repeated Gets lead to an outage
// instead, so a party does not abort a session over a part that other servers hold.
func TestAbsenceNeedsAQuorum(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	s := servertest.New(t, 3, true, "a", "b", "c")
	s.StartAll(t)
	log, _ := overLink(t, s, 0, 5*time.Second)
	write(t, log, 1, 1)
	s.Settle(t)
	countHeads(t, log, bus.Heads)
	absent := func() bool {
		_, err := log.Get(t.Context(), partNumber(0).Subject())
		return errors.Is(err, bus.ErrNone)
	}
	for range 150 { // enough round trips to trigger Get's quorum check
		if !absent() {
			t.Fatal("a healthy cluster does not report the absence")
		}
	}
	s.Servers[1].Shutdown()
	s.Servers[2].Shutdown()
	waitUntil(t, func() bool { return !absent() && !log.Connected() })
}

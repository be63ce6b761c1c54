package blackbox_test

import (
	"testing"

	"riskprop/party"
	"riskprop/party/internal/replaytest"
	"riskprop/party/partytest"
	"riskprop/schema"
)

// TestAbortThenHead checks that every party, even after a restart, ignores a head that charlie
// sends after aborting.
func TestAbortThenHead(t *testing.T) {
	w := newWorld(t)
	alice, bob := w.voter(t, 0), w.voter(t, 1)
	run(t, alice)
	slot := headSlot(1, "charlie")
	head := schema.Head{Abort: &schema.Abort{Reason: "a reason"}}
	if err := w.log.Put(slot.Subject(), partytest.SignHead(slot, head)); err != nil {
		t.Fatal(err)
	}
	other := &world{w.roster, w.identities, replaytest.NewLog(t, w.roster)}
	run(t, other.voter(t, 2))
	for _, subject := range other.log.Order {
		if err := w.log.Put(subject, other.log.Records[subject]); err != nil {
			t.Fatal(err)
		}
	}
	run(t, alice, bob)
	for _, r := range []*partytest.Reader{alice, bob, w.voter(t, 0), w.voter(t, 2), w.voter(t, -1)} {
		run(t, r)
		if got := votes(t, r.Machine); got != "01" {
			t.Errorf("%q has the votes %s", r.Machine.Self(), got)
		}
		if left := lastInbox(r).Left; len(left) != 1 || party.VerdictOf(left[0]) != party.VerdictAborted {
			t.Errorf("%q has the reasons %v", r.Machine.Self(), left)
		}
	}
}

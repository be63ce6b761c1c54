package blackbox_test

import "testing"

// TestVoteDoesNotListVoter simulates the grace period or deadline expiring before alice has read
// back her own message, because it is long or the log has not delivered it. She must write either a
// valid vote or none. An invalid vote would occupy her slot permanently and prevent her from voting
// again.
func TestVoteDoesNotListVoter(t *testing.T) {
	w := newBallot(t)
	alice := w.reader(t, 0)
	alice.NoPrefetch = true
	for i := 1; i < 4; i++ {
		w.sendHead(t, w.reader(t, i), 0)
	}
	run(t, alice)
	for _, slot := range alice.Machine.Prefetch() { // apply every part except those addressed to alice
		if slot.To == "alice" {
			continue
		}
		event, err := w.log.Event(slot.Subject())
		if err == nil {
			err = alice.Machine.Apply(event)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	effect, due := alice.Machine.Vote(true)
	if !due {
		return // postponing the vote is acceptable
	}
	if err := w.log.Append(effect); err != nil {
		t.Fatal(err)
	}
	if _, err := w.log.Event(effect.Slot.Subject()); err != nil {
		t.Errorf("alice's vote: %v", err)
	}
	restarted := w.reader(t, 0)
	run(t, restarted)
	if _, err := restarted.Settle(); err != nil {
		t.Errorf("alice votes again after a restart: %v", err)
	}
}

package blackbox_test

import (
	"errors"
	"testing"

	"riskprop/party"
	"riskprop/party/internal/replaytest"
	"riskprop/party/partytest"
	"riskprop/schema"
)

// These tests vary the order of records in and around rounds decided by votes. A restarted party
// must reach the same result whatever the others have written since, and nobody may be blamed for a
// record that the log could have hidden.

// runErrors steps readers until none can make progress, and returns each reader's error.
func runErrors(readers ...*partytest.Reader) []error {
	errs := make([]error, len(readers))
	runAll(readers, make([]bool, len(readers)), errs)
	return errs
}

// TestDoneThenAborted has charlie abort either before or after alice and bob vote to continue
// without him. Both must get the result, and alice must get it again after a restart.
func TestDoneThenAborted(t *testing.T) {
	for _, before := range []bool{true, false} {
		w := newWorld(t)
		alice, bob := w.voter(t, 0), w.voter(t, 1)
		run(t, alice, bob)
		abort, ok := w.voter(t, 2).Machine.Abort("", "the deadline has passed in the round before")
		if !ok || abort.Slot.Round != 3 {
			t.Fatal(abort.Slot)
		}
		if !before {
			settle(t, true, alice, bob)
		}
		if err := w.log.Append(abort); err != nil {
			t.Fatal(err)
		}
		restarted := w.voter(t, 0)
		for i, r := range []*partytest.Reader{alice, bob, restarted} {
			if errs := runErrors(alice, bob, restarted); errs[i] != nil || votes(t, r.Machine) != "01" {
				t.Errorf("alice, bob, and alice after a restart: %v", errs)
			}
		}
	}
}

// TestDoneThenAbortedInConfirm has bob sign an abort in the confirmation round, which reaches the
// log after that round is decided. Alice must get her result, even after a restart.
func TestDoneThenAbortedInConfirm(t *testing.T) {
	w := newWorld(t)
	alice, bob := w.voter(t, 0), w.voter(t, 1)
	run(t, alice, bob)
	settle(t, true, alice, bob)
	runUntil(t, 4, bob)
	w.sendHead(t, bob, 4)
	bob.Close()
	run(t, alice)
	effect, ok := bob.Machine.Abort("charlie", "late")
	if !ok || effect.Slot != headSlot(7, "bob") {
		t.Fatalf("an abort is possible: %t, in %s", ok, effect.Slot.Subject())
	}
	run(t, bob)
	if err := w.log.Append(effect); err != nil {
		t.Fatal(err)
	}
	restarted := w.voter(t, 0)
	run(t, alice, restarted)
	if got, again := votes(t, alice.Machine), votes(t, restarted.Machine); got != "01" || again != "01" {
		t.Errorf("alice has the votes %q, and %q after a restart", got, again)
	}
}

// TestHiddenHead checks that alice blames nobody if the log hides a head from her.
func TestHiddenHead(t *testing.T) { forOldestAndNewest(t, testHiddenHead) }

func testHiddenHead(t *testing.T, protocol uint8) {
	w := newWorld(t)
	ms := w.machines(t, echo{rounds: 2, count: 1, protocol: protocol})
	readers := []*partytest.Reader{partytest.NewReader(w.log, ms[0]), partytest.NewReader(w.log, ms[1]),
		partytest.NewReader(w.log, ms[2])}
	run(t, readers...)
	m := w.machine(t, 0, 0, echo{rounds: 2, count: 1, protocol: protocol})
	if err := m.Apply(w.event(t, headSlot(0, "alice"))); err != nil {
		t.Fatal(err)
	}
	if err := m.Apply(w.event(t, headSlot(0, "bob"))); err != nil {
		t.Fatal(err)
	}
	// All members are honest, but the log hides charlie's round 0 head and delivers bob's round 1
	// head.
	err := m.Apply(w.event(t, headSlot(1, "bob")))
	var blame *party.Blame
	if !errors.Is(err, party.ErrSplit) || errors.As(err, &blame) {
		t.Errorf("%v", err)
	}
}

// TestHiddenHeadAroundAQuorum shows alice a round decided without charlie, while the others see it
// include him. Once she reads both of their next heads, she must report ErrSplit and blame nobody.
func TestHiddenHeadAroundAQuorum(t *testing.T) {
	w := newWorld(t)
	alice, bob := w.voter(t, 0), w.voter(t, 1)
	run(t, bob)
	w.sendHead(t, alice, 0)
	run(t, bob)
	settle(t, true, bob)
	run(t, alice)
	settle(t, true, alice)
	runUntil(t, 4, alice)
	alice.Close()
	other := &world{w.roster, w.identities, replaytest.NewLog(t, w.roster)}
	bob = other.voter(t, 1)
	other.sendHead(t, other.voter(t, 0), 0)
	run(t, bob, other.voter(t, 2))
	if err := alice.Machine.Apply(other.event(t, headSlot(4, "bob"))); err != nil {
		t.Errorf("charlie could still be with alice: %v", err)
	}
	err := alice.Machine.Apply(other.event(t, headSlot(4, "charlie")))
	var blame *party.Blame
	if !errors.Is(err, party.ErrSplit) || errors.As(err, &blame) {
		t.Errorf("%v", err)
	}
}

// TestSettleBeforeSending checks that alice cannot vote before sending her own head, even though
// she has two of the three heads.
func TestSettleBeforeSending(t *testing.T) {
	w := newWorld(t)
	run(t, w.voter(t, 1))
	w.sendHead(t, w.voter(t, 2), 0)
	alice := w.voter(t, 0)
	for _, name := range []string{"bob", "charlie"} {
		if err := alice.Machine.Apply(w.event(t, headSlot(0, name))); err != nil {
			t.Fatal(err)
		}
	}
	settle(t, false, alice)
}

// TestTooManyAbort checks that the session ends once aborts leave fewer than a majority of the
// members.
func TestTooManyAbort(t *testing.T) {
	w := newWorld(t)
	alice, auditor := w.voter(t, 0), w.voter(t, -1)
	run(t, alice, auditor)
	for i, name := range []string{"bob", "charlie"} {
		abort := w.signed(t, headSlot(0, name), schema.Head{Abort: &schema.Abort{Reason: "a reason"}})
		for _, r := range []*partytest.Reader{alice, auditor} {
			var aborted *party.Aborted
			err := r.Machine.Apply(abort)
			last, isAbort := i == 1, errors.As(err, &aborted)
			failedEarly := !last && err != nil
			if last != isAbort || failedEarly || (last && aborted.By != name) {
				t.Errorf("abort of %s: %v", name, err)
			}
		}
	}
}

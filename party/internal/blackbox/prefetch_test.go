package blackbox_test

import (
	"errors"
	"slices"
	"testing"

	"riskprop/party"
	"riskprop/party/partytest"
	"riskprop/schema"
)

// prefetchable returns the subjects that a machine could fetch before its round is complete.
func prefetchable(m *party.Machine) []string {
	var subjects []string
	for _, slot := range m.Prefetch() {
		subjects = append(subjects, slot.Subject())
	}
	return subjects
}

// firstPart returns the subject of a member's first broadcast part in round 0.
func firstPart(from string) string {
	slot := headSlot(0, from)
	slot.Part = 0
	return slot.Subject()
}

// TestPrefetch checks that, after sending its own head, a party fetches each message as soon as the
// sender's head arrives, and does not fetch it again when the round completes.
func TestPrefetch(t *testing.T) {
	w, vote := newWorld(t), partytest.Vote{Before: 1}
	alice, bob, charlie := w.voterOf(t, 0, vote), w.voterOf(t, 1, vote), w.voterOf(t, 2, vote)
	var fetched []string // subjects that bob has fetched
	bob.Fault = func(s partytest.Step) error {
		if s.Op == partytest.Fetch && s.After {
			fetched = append(fetched, s.Subject)
		}
		return nil
	}
	run(t, alice)
	if _, err := bob.Step(); err != nil { // bob reads alice's head
		t.Fatal(err)
	}
	if waiting := bob.Machine.Waiting(); !slices.Equal(waiting, []string{"bob", "charlie"}) ||
		prefetchable(bob.Machine) != nil {
		t.Errorf("waiting for %v; before bob's head: %v", waiting, prefetchable(bob.Machine))
	}
	run(t, bob)
	if want := []string{firstPart("alice"), firstPart("bob")}; !slices.Equal(fetched, want) ||
		prefetchable(bob.Machine) != nil || bob.Machine.Number() != 0 {
		t.Errorf("while charlie is awaited bob has fetched %v, and could fetch %v", fetched, prefetchable(bob.Machine))
	}
	run(t, charlie, alice, bob)
	if want := []string{firstPart("alice"), firstPart("bob"), firstPart("charlie")}; !slices.Equal(fetched[:3], want) ||
		slices.Contains(fetched[3:], want[0]) {
		t.Errorf("bob has fetched %v", fetched)
	}
	for _, r := range []*partytest.Reader{alice, bob, charlie} {
		if votes(t, r.Machine) != "012 012" {
			t.Errorf("%s has the votes %s", r.Machine.Self(), votes(t, r.Machine))
		}
	}
}

// TestFailedPrefetch checks that a missing or corrupt part causes no error during prefetching, and
// is fetched again once the round's heads are complete.
func TestFailedPrefetch(t *testing.T) {
	for name, change := range map[string]func([]byte) []byte{
		"other bytes": func(raw []byte) []byte { other := slices.Clone(raw); other[len(other)-1] ^= 1; return other },
		"nothing":     func([]byte) []byte { return nil },
	} {
		for _, end := range []string{"restored", "not restored", "aborted by charlie"} {
			w, vote := newWorld(t), partytest.Vote{Before: 1}
			alice, bob, charlie := w.voterOf(t, 0, vote), w.voterOf(t, 1, vote), w.voterOf(t, 2, vote)
			run(t, alice)
			subject := firstPart("alice")
			good := w.log.Records[subject]
			w.log.Records[subject] = change(good)
			run(t, bob)
			if got := prefetchable(bob.Machine); !slices.Equal(got, []string{subject}) {
				t.Fatalf("%s: bob could fetch %v", name, got)
			}
			switch end {
			case "restored":
				w.log.Records[subject] = good
			case "aborted by charlie":
				abort, _ := charlie.Machine.Abort("", "a reason")
				if err := w.log.Append(abort); err != nil {
					t.Fatal(err)
				}
			}
			errs := runErrors(charlie, bob)
			var aborted *party.Aborted
			switch {
			case end == "restored" && errors.Join(errs...) != nil,
				end == "not restored" && !errors.Is(errs[1], schema.ErrUntrusted),
				end == "aborted by charlie" && (!errors.As(errs[1], &aborted) || aborted.By != "charlie"):
				t.Errorf("%s, %s: %v", name, end, errs)
			}
		}
	}
}

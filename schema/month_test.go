package schema

import (
	"bytes"
	"math"
	"reflect"
	"strings"
	"testing"
)

func sampleMonthHead() Head {
	event := MonthEvent{
		Month: "2026-11", State: MonthReady, Session: "r", Edition: 2, Terms: [32]byte{7}, Time: 1 << 30,
	}
	return Head{Protocol: Protocol6, Kind: Noted, Software: "v", Month: &event}
}

// The expected bytes follow party/PROTOCOL.md.
func TestMonthEventEncoding(t *testing.T) {
	zeros := strings.Repeat("\x00", 31)
	want := "\x94\xc4\x20\x00" + zeros + "\x03\xa1v" +
		"\x97\xa72026-11\xa5ready\xa1r\x02\xc4\x20\x07" + zeros + "\xce\x40\x00\x00\x00\x00"
	if got := encodeHead(sampleMonthHead()); string(got) != want {
		t.Fatalf("%q", got)
	}
	if got := signAndOpen(t, noteSlot, Protocol6, []byte(want)); !reflect.DeepEqual(got, sampleMonthHead()) {
		t.Errorf("it is read as %+v", got)
	}
}

func TestInvalidMonthEvents(t *testing.T) {
	for name, spoil := range map[string]func(*monthHead, *Slot){
		"month":        func(h *monthHead, _ *Slot) { h.Event.Month = "2026-13" },
		"month's end":  func(h *monthHead, _ *Slot) { h.Event.Month += "\n" },
		"state":        func(h *monthHead, _ *Slot) { h.Event.State = "running" },
		"session":      func(h *monthHead, _ *Slot) { h.Event.Session = "../\x1b[2J" },
		"no edition":   func(h *monthHead, _ *Slot) { h.Event.Edition = 0 },
		"edition":      func(h *monthHead, _ *Slot) { h.Event.Edition = maxEdition + 1 },
		"early":        func(h *monthHead, _ *Slot) { h.Event.Time = -1 },
		"late":         func(h *monthHead, _ *Slot) { h.Event.Time = math.MaxInt64 },
		"absent":       func(h *monthHead, _ *Slot) { h.Event.Absent = 1 },
		"member 32":    func(h *monthHead, _ *Slot) { h.Event.State, h.Event.Absent = MonthStarting, 1<<31 },
		"kind":         func(h *monthHead, _ *Slot) { h.Kind = Regular },
		"software":     func(h *monthHead, _ *Slot) { h.Software = "\x1b[2J" },
		"in a session": func(_ *monthHead, s *Slot) { s.Proto = Propagate },
		"in round 1":   func(_ *monthHead, s *Slot) { s.Round = 1 },
		"as a page":    func(_ *monthHead, s *Slot) { s.Page = 1 },
	} {
		head, slot := monthHead{Kind: Noted, Event: *sampleMonthHead().Month}, noteSlot
		spoil(&head, &slot)
		if got := signAndOpen(t, slot, Protocol6, Encode(head)); !reflect.DeepEqual(got, Head{Protocol: Protocol6}) {
			t.Errorf("%s: it is read as %+v", name, got)
		}
	}
}

// FuzzMonthEvent tries arbitrary payloads that carry a member's valid signature.
func FuzzMonthEvent(f *testing.F) {
	f.Add(encodeHead(sampleMonthHead()))
	f.Fuzz(func(t *testing.T, payload []byte) {
		if len(payload) > MaxHead/2 {
			t.Skip()
		}
		head := signAndOpen(t, noteSlot, Protocol6, payload)
		if head.Month != nil && (!bytes.Equal(encodeHead(head), payload) || len(payload) > 256) {
			t.Errorf("%q is read as %+v", payload, head.Month)
		}
	})
}

func TestQuorumIsTheSmallestSafeSubset(t *testing.T) {
	for n := MinMembers; n <= MaxMembers; n++ {
		for threshold := 1; 2*threshold < n; threshold++ {
			safe := func(s int) bool { return s >= 2*threshold+1 && 2*s-n > threshold }
			if s := Quorum(n, threshold); s > n || !safe(s) || safe(s-1) {
				t.Errorf("%d of %d members with the threshold %d", s, n, threshold)
			}
		}
	}
}

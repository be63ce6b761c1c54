package blackbox_test

import (
	"testing"

	"riskprop/party"
	"riskprop/party/partytest"
	"riskprop/schema"
)

// TestFinishAloneWithoutARecord omits erin's head or part from the log and varies who votes her
// present or absent. FinishAlone must fail for alice or an auditor if they have credible evidence
// that the log lost the record.
func TestFinishAloneWithoutARecord(t *testing.T) {
	for name, c := range map[string]struct {
		head           bool // whether erin's head is on the log; her broadcast never is
		with, without  []string
		alice, auditor bool
	}{
		"nobody has seen her":        {false, nil, nil, true, true},
		"one has seen her head":      {false, []string{"bob"}, nil, false, false},
		"two may lie about her head": {false, []string{"bob", "dave"}, []string{"alice"}, true, false},
		"three have seen her head":   {false, []string{"bob", "charlie", "dave"}, []string{"alice"}, false, false},
		"nobody has missed her part": {true, nil, nil, false, false},
		"one has missed her part":    {true, nil, []string{"bob"}, true, true},
		"alice has read her part":    {true, []string{"alice"}, []string{"bob"}, false, false},
		"two may lie about her part": {true, []string{"bob", "dave"}, []string{"alice"}, true, false},
		"votes have decided":         {true, []string{"bob", "charlie", "dave"}, []string{"alice"}, false, false},
	} {
		t.Run(name, func(t *testing.T) {
			w := newBallot(t)
			w.log.Started = nil // disable the replay check: these readers are meant to disagree
			for _, r := range w.readers(t, 0, 1, 2, 3) {
				w.sendHead(t, r, 0)
			}
			if c.head {
				w.sendForged(t, 4, []byte("never written"), true)
			}
			for _, voter := range c.without {
				w.putVote(t, voter, "erin")
			}
			for _, voter := range c.with {
				w.putVote(t, voter)
			}
			for member, want := range map[int]bool{0: c.alice, -1: c.auditor} {
				if got := w.finishesAlone(w.reader(t, member).Machine); got != want {
					t.Errorf("member %d holds a result: %t", member, got)
				}
			}
		})
	}
}

// TestFinishAloneAfterTheVotes checks that FinishAlone cannot override a vote. Erin is voted absent
// and two other members sent invalid messages. Her late head would restore a majority but must be
// ignored, whether the parts are read before or after the last vote.
func TestFinishAloneAfterTheVotes(t *testing.T) {
	w := newBallot(t)
	w.sendForged(t, 2, []byte("nonsense"), false)
	w.sendForged(t, 3, []byte("nonsense"), false)
	for _, r := range w.readers(t, 0, 1, 4) {
		w.sendHead(t, r, 0)
	}
	early := w.reader(t, -1)
	run(t, early)
	for _, voter := range []string{"bob", "charlie", "dave"} {
		w.putVote(t, voter, "erin")
	}
	for _, r := range []*partytest.Reader{early, w.reader(t, -1)} {
		if err := runErrors(r)[0]; party.VerdictOf(err) != party.VerdictBlame || r.Machine.FinishAlone() {
			t.Error(verdict(r, err))
		}
	}
}

// TestFinishAloneWithoutOwnHead checks that FinishAlone gives erin a result if a majority sends its
// messages and aborts before she has sent anything.
func TestFinishAloneWithoutOwnHead(t *testing.T) {
	w := newBallot(t)
	readers := w.readers(t, 0, 1, 2)
	for _, r := range readers {
		w.sendHead(t, r, 0)
	}
	for _, r := range readers {
		abort, _ := r.Machine.Abort("", "a reason")
		if err := w.log.Append(abort); err != nil {
			t.Fatal(err)
		}
	}
	if !w.finishesAlone(w.reader(t, 4).Machine) {
		t.Error("erin holds no result")
	}
}

// putVote writes a member's first vote.
func (w ballotWorld) putVote(t *testing.T, voter string, absent ...string) {
	t.Helper()
	slot, vote := headSlot(1, voter), schema.Head{Transcript: w.transcript(), Kind: schema.Vote, Absent: absent}
	if err := w.log.Put(slot.Subject(), partytest.SignHead(slot, vote)); err != nil {
		t.Fatal(err)
	}
}

// finishesAlone applies the log's heads and available parts to m, and reports whether m.FinishAlone
// succeeds.
func (w ballotWorld) finishesAlone(m *party.Machine) bool {
	apply := func(subject string) {
		if event, err := w.log.Event(subject); err == nil {
			_ = m.Apply(event)
		}
	}
	for _, subject := range w.log.Heads {
		apply(subject)
	}
	for _, slot := range m.Prefetch() {
		apply(slot.Subject())
	}
	return m.FinishAlone()
}

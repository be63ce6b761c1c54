package blackbox_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"riskprop/party"
	"riskprop/party/partytest"
	"riskprop/party/partytest/long"
	"riskprop/schema"
)

// pageSlot returns the slot of a page in round 0.
func pageSlot(page int, from string) schema.Slot {
	slot := headSlot(0, from)
	slot.Page = page
	return slot
}

// TestPagesWithCrashes runs a session in which every member writes three pages before each head,
// and stops and restarts a party before and after every record.
func TestPagesWithCrashes(t *testing.T) {
	long.Test(t)
	ref := echoReference(t, 1)
	if pages := len(ref.Log.Heads); pages != 2*3*4 {
		t.Fatalf("%d heads and pages", pages)
	}
	if _, _, err := ref.AllCrashes(1); err != nil {
		t.Error(err)
	}
	if _, err := ref.CrashEverywhere(1, partytest.Recorded, 1); err != nil {
		t.Error(err)
	}
	if _, err := ref.TakeOver(1); err != nil {
		t.Error(err)
	}
	for seed := range uint64(100) {
		if err := errors.Join(ref.Twins(seed), ref.Schedule(seed)); err != nil {
			t.Error(err)
		}
	}
}

// TestPropagationWithPages checks that using pages does not change the results, even in rounds
// decided by votes.
func TestPropagationWithPages(t *testing.T) {
	session, start := propagateSession(t)
	want, err := session.Run()
	if err != nil {
		t.Fatal(err)
	}
	session.Start = func(member int) (*party.Machine, error) {
		m := start(member, nil)
		m.PerPage = 1
		return m, nil
	}
	ref, err := session.Run()
	if err != nil {
		t.Fatal(err)
	}
	if len(ref.Log.Heads) <= len(want.Log.Heads) || !slices.Equal(ref.Results, want.Results) {
		t.Errorf("%d heads and pages instead of %d heads, and the results %q, want %q", len(ref.Log.Heads), len(want.Log.Heads), ref.Results, want.Results)
	}
	if err := ref.Schedule(1); err != nil {
		t.Error(err)
	}
}

// TestLatePages checks that a duplicate page is ignored, whether it arrives before the head, after
// it or in the next round.
func TestLatePages(t *testing.T) {
	log := echoReference(t, 1).Log
	w := newWorld(t)
	m := w.machine(t, 0, 0, echo{rounds: 2, count: 1})
	stale := func(page int) {
		t.Helper()
		before := stateDigest(m)
		event, err := log.Event(pageSlot(page, "bob").Subject())
		if err != nil {
			t.Fatal(err)
		}
		if err := m.Apply(event); !errors.Is(err, party.ErrStale) || stateDigest(m) != before {
			t.Errorf("page %d in round %d: %v", page, m.Number(), err)
		}
	}
	for i, page := range []int{1, 2, 3, 0} {
		event, err := log.Event(pageSlot(page, "bob").Subject())
		if err != nil {
			t.Fatal(err)
		}
		if waiting := m.Waiting(); !slices.Contains(waiting, "bob") || m.Prefetch() != nil {
			t.Errorf("before page %d: waiting for %v, to fetch: %v", page, waiting, m.Prefetch())
		}
		if err := m.Apply(event); err != nil {
			t.Fatal(err)
		}
		for old := range min(i+1, 3) {
			stale(old + 1)
		}
	}
	if waiting := m.Waiting(); slices.Contains(waiting, "bob") {
		t.Errorf("waiting for %v", waiting)
	}
	reader := partytest.NewReader(log, m)
	for m.Number() == 0 {
		if _, err := reader.Step(); err != nil {
			t.Fatal(err)
		}
	}
	stale(1)
}

// TestPagesWithoutHead checks that the session continues without a member that has sent a page but
// no head, and ignores that member's late head.
func TestPagesWithoutHead(t *testing.T) {
	w := newBallot(t)
	dave := w.reader(t, 3)
	dave.Machine.PerPage = 1
	for w.log.Records[pageSlot(1, "dave").Subject()] == nil {
		if _, err := dave.Step(); err != nil {
			t.Fatal(err)
		}
	}
	others := w.readers(t, 0, 1, 2, 4, -1)
	run(t, others...)
	if waiting := others[0].Machine.Waiting(); !slices.Equal(waiting, []string{"dave"}) {
		t.Errorf("waiting for %v", waiting)
	}
	settle(t, true, others[:3]...)
	run(t, append(others, dave)...)
	for _, r := range append(others, dave) {
		if result, done := r.Machine.Round().(*ballotResult); !done || result.Absent != party.SetOf(3) || result.Left != nil {
			t.Errorf("%s: %+v", r.Machine.Self(), r.Machine.Round())
		}
	}
	if w.log.Records[headSlot(0, "dave").Subject()] == nil {
		t.Error("dave has not signed his head")
	}
}

// TestTwoPages has bob sign two versions of his first page. Alice must stop if she is shown the
// version that his head does not link to. She must not blame bob, because the log could have hidden
// the right page.
func TestTwoPages(t *testing.T) {
	for _, same := range []bool{true, false} {
		w := newWorld(t)
		s := newOutgoing(t, w)
		s.seal()
		list := slices.Clone(s.head.Parts)
		s.page(1, 1, nil)
		s.send()
		m := w.machine(t, 0, 0, echo{rounds: 1, count: 1})
		page := w.event(t, pageSlot(1, "bob"))
		if !same {
			list[0].Digest[0] ^= 1
			page = w.opened(t, page.Slot, schema.Head{Transcript: w.transcript(), Kind: schema.Page, Parts: list[:1]})
		}
		if err := m.Apply(page); err != nil {
			t.Fatal(err)
		}
		err := m.Apply(w.event(t, headSlot(0, "bob")))
		if (same && err != nil) || (!same && (!errors.Is(err, party.ErrSplit) || party.Culprit(err) != "")) {
			t.Errorf("the same page: %t: %v", same, err)
		}
	}
}

// TestPageSlotConflict checks that ResolveConflict accepts a page written by another instance of
// the party only if the contents match.
func TestPageSlotConflict(t *testing.T) {
	w := newWorld(t)
	m := w.machine(t, 0, 0, echo{rounds: 1, count: 1})
	m.PerPage = 1
	for effect, err := range m.Ready() {
		if err != nil {
			t.Fatal(err)
		}
		if effect.Slot.Page == 0 {
			continue
		}
		head, err := schema.DecodeHead(effect.Data)
		if err != nil {
			t.Fatal(err)
		}
		other := head
		other.Parts = []schema.Ref{{To: "bob", Size: 1}}
		for name, c := range map[string]struct {
			record []byte
			want   error
		}{
			"the same page": {partytest.SignHead(effect.Slot, head), nil},
			"another page":  {partytest.SignHead(effect.Slot, other), party.ErrInput},
			"noise":         {[]byte("noise"), schema.ErrUntrusted},
		} {
			if err := m.ResolveConflict(effect, c.record); !errors.Is(err, c.want) {
				t.Errorf("%s: %v", name, err)
			}
		}
	}
}

// TestReplayOfPages checks that replayed pages have the same contents as the originals. Their
// digests differ, because a replay has no signing key.
func TestReplayOfPages(t *testing.T) {
	w, first := newWorld(t), &echo{members: 3, rounds: 1, count: 1}
	keys, err := party.NewSessionKeys(w.identities[0], w.session(), [32]byte{})
	if err != nil {
		t.Fatal(err)
	}
	replay, err := party.NewReplay(w.session(), 0, keys, first)
	if err != nil {
		t.Fatal(err)
	}
	_, err = party.NewReplay(w.session(), 0, party.SessionKeys{}, first)
	if err == nil || !strings.Contains(err.Error(), "for 0 members, expected 3") {
		t.Errorf("a replay without keys: %v", err)
	}
	replay.PerPage = 1
	log, heads := echoReference(t, 1).Log, 0
	for effect, err := range replay.Ready() {
		if err != nil {
			t.Fatal(err)
		}
		if effect.Op != party.Append || effect.Slot.Part != schema.HeadPart {
			continue
		}
		if heads++; !schema.SameHead(effect.Data, log.Records[effect.Slot.Subject()]) {
			t.Errorf("%s differs", effect.Slot.Subject())
		}
	}
	if heads != 4 {
		t.Errorf("%d pages and heads", heads)
	}
}

// TestOwnPages checks that a party reports ErrInput, rather than blaming anyone, if one of its own
// pages is out of sequence.
func TestOwnPages(t *testing.T) {
	event, err := echoReference(t, 1).Log.Event(pageSlot(2, "alice").Subject())
	if err != nil {
		t.Fatal(err)
	}
	m := newWorld(t).machine(t, 0, 0, echo{rounds: 2, count: 1})
	if err := m.Apply(event); !errors.Is(err, party.ErrInput) || !strings.Contains(err.Error(), "the page before it is missing") {
		t.Errorf("%v", err)
	}
}

package blackbox_test

import (
	"encoding/binary"
	"errors"
	"testing"

	"riskprop/party"
	"riskprop/party/partytest"
	"riskprop/schema"
)

// fuzzInput is the stream of bytes that drives the choices in a fuzzed session.
type fuzzInput struct{ data []byte }

// next returns the next byte, or 0 at the end.
func (s *fuzzInput) next() int {
	if len(s.data) == 0 {
		return 0
	}
	b := s.data[0]
	s.data = s.data[1:]
	return int(b)
}

// bytes returns the next n bytes, or fewer if the input runs out.
func (s *fuzzInput) bytes(n int) []byte {
	n = min(n, len(s.data))
	out := s.data[:n]
	s.data = s.data[n:]
	return out
}

// event builds an honest or arbitrary part or head from the input, and passes it through
// schema.Open.
func (s *fuzzInput) event(w *world, m *party.Machine) (schema.Event, error) {
	names := []string{"alice", "bob", "charlie", schema.All}
	slot := schema.Slot{Session: "s", Proto: schema.Keygen, To: schema.All, From: names[1+s.next()%2],
		Part: schema.HeadPart}
	kind := s.next()
	slot.Round = []int{0, 0, 0, 1, 1, 2, 3, schema.MaxRound}[s.next()%8]
	switch {
	case kind%8 == 0 || m.HeadsComplete(): // a part, the only event allowed once the heads are complete
		slot.To, slot.Part = names[s.next()%4], schema.Part(s.next()%3)
		raw := s.bytes(s.next())
		if honest, there := w.log.Records[slot.Subject()]; there && kind%2 == 0 {
			raw = honest
		}
		return schema.Open(slot.Subject(), raw, w.roster)
	case kind%8 == 1: // an unmodified head from the honest session
		return schema.Open(slot.Subject(), w.log.Records[slot.Subject()], w.roster)
	}
	head := schema.Head{Transcript: transcriptOf(m)}
	if kind&16 != 0 {
		binary.BigEndian.PutUint16(head.Transcript[:], uint16(s.next()))
	}
	if kind&32 != 0 {
		head.Abort = &schema.Abort{Culprit: names[s.next()%3], Reason: schema.Printable(string(s.bytes(s.next())))}
	}
	for range s.next() % 8 {
		head.Parts = append(head.Parts, s.ref(w, slot, names))
	}
	from, _ := w.roster.Index(slot.From)
	if pages, last, joined := pagesOf(m, from); len(head.Parts) > 0 {
		head.Before, head.First = last, uint32(len(joined.For(head.Parts[0].To)))
		if kind&64 != 0 {
			head.Kind, slot.Page = schema.Page, pages+1
		}
		if kind&128 != 0 {
			slot.Page, head.First = s.next()%4, uint32(s.next())
		}
	}
	return schema.Open(slot.Subject(), partytest.SignHead(slot, head), w.roster)
}

// ref returns a reference to either an honest part or arbitrary bytes.
func (s *fuzzInput) ref(w *world, slot schema.Slot, names []string) schema.Ref {
	slot.To, slot.Part = names[s.next()%4], 0
	if raw, there := w.log.Records[slot.Subject()]; there && s.next()%4 != 0 {
		return schema.NewRef(slot.To, raw)
	}
	return schema.NewRef(slot.To, s.bytes(1+s.next()))
}

// FuzzApply feeds alice's machine arbitrary records from the other members, in any order. It must
// not panic, change state on a rejected event or blame alice. Only its sender may be blamed for a
// premature head.
func FuzzApply(f *testing.F) {
	w := newWorld(f)
	honest := echo{rounds: 2, count: 1}
	if err := partytest.Run(w.log, w.machines(f, honest)...); err != nil {
		f.Fatal(err)
	}
	template := w.machine(f, 0, 0, honest)
	f.Add([]byte{1, 1, 0, 0, 1, 0})
	f.Fuzz(func(t *testing.T, data []byte) {
		fresh := *template // a shallow copy suffices: a machine never modifies the data it points to
		m, s := &fresh, &fuzzInput{data}
		for range 40 {
			if len(s.data) == 0 || m.Done() {
				return
			}
			if s.next()%3 == 0 { // apply alice's own head
				own := headSlot(m.Number(), "alice")
				head := schema.Head{Transcript: transcriptOf(m), Parts: refsTo(w, own)}
				err := m.Apply(w.opened(t, own, head))
				if err != nil && !m.HeadsComplete() && !errors.Is(err, party.ErrStale) {
					t.Fatal(err)
				}
				continue
			}
			event, err := s.event(w, m)
			if err != nil {
				continue // ignore records that fail verification
			}
			applyAny(t, m, event)
		}
	})
}

// applyAny applies event to m and checks the invariants described at FuzzApply.
func applyAny(t *testing.T, m *party.Machine, event schema.Event) {
	t.Helper()
	before, number := stateDigest(m), m.Number()
	err := m.Apply(event)
	var blame *party.Blame
	switch {
	case err == nil && m.Number() > number+1:
		t.Fatalf("from round %d to %d with one event", number, m.Number())
	case err != nil && stateDigest(m) != before:
		t.Fatalf("%v: the state has changed", err)
	case errors.As(err, &blame) && blame.Party != event.Slot.From && event.Head != nil && event.Slot.Round > number:
		t.Fatalf("%v: %s has signed it", err, event.Slot.From)
	case errors.As(err, &blame) && blame.Party == "alice":
		t.Fatalf("%v: alice blames herself", err)
	}
}

// refsTo returns references to the parts on the log that have the same sender and round as head.
func refsTo(w *world, head schema.Slot) []schema.Ref {
	var refs []schema.Ref
	for _, to := range []string{"alice", schema.All, "bob", "charlie"} {
		slot := head
		slot.To, slot.Part = to, 0
		if raw, there := w.log.Records[slot.Subject()]; there {
			refs = append(refs, schema.NewRef(to, raw))
		}
	}
	return refs
}

package blackbox_test

import (
	"bytes"
	"errors"
	"iter"
	"runtime"
	"slices"
	"testing"
	"weak"

	"riskprop/party"
	"riskprop/party/partytest"
	"riskprop/schema"
)

// bulky is a one-round test protocol with large messages. Each member broadcasts one element and
// sends every member a long message in two chunks. If collect is set, private messages from other
// members go to a Collector.
type bulky struct {
	parts     int
	collect   bool
	short     bool         // whether to drop the last element of the message to bob
	onSend    func([]byte) // if non-nil, called with each large message before it is sent
	verified  []party.Message
	allocated uint64 // total bytes the process had allocated at the last Verify call
	collected [3][]byte
	inbox     party.Inbox
}

const bulkyWidth = 1 << 10

func (r *bulky) count() int { return r.parts*schema.PerPart(bulkyWidth) - 1 }

func (r *bulky) message(from int) []byte {
	data := make([]byte, r.count()*bulkyWidth)
	for i := range r.count() {
		data[i*bulkyWidth], data[i*bulkyWidth+1], data[i*bulkyWidth+2] = byte(from), byte(i), byte(i>>8)
	}
	return data
}

func (r *bulky) Plan() party.Plan {
	plan := party.Plan{Name: "bulky", Messages: append(party.EachToAll(3, 1, 1), party.EachToEach(3, 3, bulkyWidth, r.count())...)}
	for i, m := range plan.Messages {
		plan.Messages[i].Whole = m.To == party.Everybody || m.To == m.From
	}
	if r.collect {
		plan.Collect = func() party.Collector { return r }
	}
	if r.short {
		plan.Messages[4].Min-- // the message from alice to bob
	}
	return plan
}

func (r *bulky) Send(s *party.Secrets) iter.Seq2[party.Chunk, error] {
	return func(yield func(party.Chunk, error) bool) {
		for to := range 3 {
			data := r.message(s.Self())
			if r.short && to == 1 {
				data = data[:len(data)-bulkyWidth]
			}
			if r.onSend != nil {
				r.onSend(data)
			}
			if !yield(party.Chunk{To: to, Data: data[:bulkyWidth]}, nil) ||
				!yield(party.Chunk{To: to, Data: data[bulkyWidth:]}, nil) {
				return
			}
		}
		yield(party.Chunk{To: party.Everybody, Data: []byte{byte(s.Self())}}, nil)
	}
}

func (r *bulky) Add(message party.Message, _ int, data []byte) error {
	r.collected[message.From] = append(r.collected[message.From], data...)
	return nil
}

func (r *bulky) Verify(message party.Message, _ []byte) error {
	r.verified, r.allocated = append(r.verified, message), allocated()
	return nil
}

func (r *bulky) Next(in party.Inbox) (party.Round, error) {
	r.inbox = in
	return party.Ended{}, nil
}

func allocated() uint64 {
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return stats.TotalAlloc
}

func (w *world) machinesOf(t testing.TB, rounds ...*bulky) (machines []*party.Machine) {
	t.Helper()
	for i, round := range rounds {
		m, err := party.NewMachine(w.session(), w.identities[i], [32]byte{}, round)
		if err != nil {
			t.Fatal(err)
		}
		machines = append(machines, m)
	}
	return machines
}

func TestWholeMessagesBesideACollector(t *testing.T) {
	w, bob := newWorld(t), &bulky{parts: 2, collect: true}
	if err := partytest.Run(w.log, w.machinesOf(t, &bulky{parts: 2}, bob, &bulky{parts: 2})...); err != nil {
		t.Fatal(err)
	}
	for from := range 3 {
		whole, collected := []byte(nil), bob.message(from)
		if from == 1 {
			whole, collected = collected, nil
		}
		if !bytes.Equal(bob.inbox.Private[from], whole) || !bytes.Equal(bob.collected[from], collected) ||
			!bytes.Equal(bob.inbox.Broadcast[from], []byte{byte(from)}) {
			t.Errorf("the messages from %d are not where they belong", from)
		}
	}
	if bob.inbox.Collected != bob || len(bob.verified) != 4 ||
		slices.ContainsFunc(bob.verified, func(m party.Message) bool { return !m.Whole }) {
		t.Errorf("verified %v", bob.verified)
	}
}

func TestShortMessageBesideWholeOnes(t *testing.T) {
	w := newWorld(t)
	machines := w.machinesOf(t, &bulky{parts: 1, short: true}, &bulky{parts: 1, collect: true}, &bulky{parts: 1})
	err := partytest.Run(w.log, machines...)
	if blame, ok := errors.AsType[*party.Blame](err); !ok || blame.Party != "alice" || !blame.Private {
		t.Errorf("%v", err)
	}
}

// TestPartsAreJoinedInPlace checks that parts applied in any order yield the same message. Joining
// them must not copy the message, unless part 0 arrives last.
func TestPartsAreJoinedInPlace(t *testing.T) {
	const parts = 4
	w := newWorld(t)
	machines := w.machinesOf(t, &bulky{parts: parts}, &bulky{parts: parts}, &bulky{parts: parts})
	if err := partytest.Run(w.log, machines...); err != nil {
		t.Fatal(err)
	}
	for _, order := range [][]schema.Part{{0, 1, 2, 3}, {3, 2, 1, 0}, {0, 2, 3, 1}, {1, 0, 3, 2}} {
		round := &bulky{parts: parts}
		m, before := w.machinesOf(t, round)[0], uint64(0)
		apply := func(subject string) {
			event, err := w.log.Event(subject)
			if before = allocated(); err != nil || m.Apply(event) != nil {
				t.Fatalf("%s does not apply: %v", subject, err)
			}
		}
		for _, subject := range w.log.Heads {
			apply(subject)
		}
		slots := []schema.Slot{}
		for effect := range m.Ready() {
			slots = append(slots, effect.Slot)
		}
		slices.SortStableFunc(slots, func(a, b schema.Slot) int {
			return slices.Index(order, a.Part) - slices.Index(order, b.Part)
		})
		for _, slot := range slots {
			apply(slot.Subject())
		}
		for from, data := range round.inbox.Private {
			if !bytes.Equal(data, round.message(from)) {
				t.Errorf("order %v: the message from %d differs", order, from)
			}
		}
		if last := round.allocated - before; !m.Done() || (order[parts-1] != 0 && last > parts*schema.MaxRecord) {
			t.Errorf("order %v: done %t; the last part allocated %d bytes", order, m.Done(), last)
		}
	}
}

// TestSentChunksAreFreed checks that the writer does not keep a whole chunk alive while buffering
// its trailing elements.
func TestSentChunksAreFreed(t *testing.T) {
	var last weak.Pointer[byte]
	m := newWorld(t).machinesOf(t, &bulky{parts: 2, onSend: func(chunk []byte) {
		if runtime.GC(); last.Value() != nil {
			t.Error("the chunk before is still in use")
		}
		last = weak.Make(&chunk[0])
	}})
	for range m[0].Ready() {
	}
}

// TestUnseal checks that Apply rejects forged parts and accepts genuine ones after Unseal, whether
// Unseal was given the forgeries or the originals.
func TestUnseal(t *testing.T) {
	w, round := newWorld(t), &bulky{parts: 2}
	if err := partytest.Run(w.log, w.machinesOf(t, &bulky{parts: 2}, &bulky{parts: 2}, &bulky{parts: 2})...); err != nil {
		t.Fatal(err)
	}
	m := w.machinesOf(t, round)[0]
	for r := partytest.NewReader(w.log, m); !m.HeadsComplete(); {
		if _, err := r.Step(); err != nil {
			t.Fatal(err)
		}
	}
	var parts, forged []schema.Event
	for effect := range m.Ready() {
		event, _ := w.log.Event(effect.Slot.Subject())
		parts = append(parts, event)
		event.Raw = slices.Clone(event.Raw)
		event.Raw[len(event.Raw)-1]++ // corrupt the last byte, so that a broadcast still decodes
		forged = append(forged, event)
	}
	for _, unsealed := range [][]schema.Event{forged, parts} {
		m.Unseal(unsealed)
		for _, event := range forged {
			if err := m.Apply(event); !errors.Is(err, schema.ErrUntrusted) {
				t.Fatalf("%s: %v", event.Slot.Subject(), err)
			}
		}
	}
	for _, event := range parts {
		if err := m.Apply(event); err != nil {
			t.Fatal(err)
		}
	}
	for from, data := range round.inbox.Private {
		if !bytes.Equal(data, round.message(from)) {
			t.Errorf("the message from %d differs", from)
		}
	}
	if !m.Done() {
		t.Error("the round is not complete")
	}
}

package blackbox_test

import (
	"errors"
	"iter"
	"testing"

	"riskprop/party"
	"riskprop/party/partytest"
	"riskprop/schema"
)

// commitment is a round whose one-byte broadcast is withheld until all heads are on the log. It
// counts calls to Send.
type commitment struct {
	echo
	value byte
	sends int
}

func (r *commitment) Plan() party.Plan {
	messages := party.EachToAll(3, 1, 1)
	for i := range messages {
		messages[i].Withheld = true
	}
	return party.Plan{Name: "commit", Messages: messages}
}

func (r *commitment) Send(*party.Secrets) iter.Seq2[party.Chunk, error] {
	r.sends++
	return func(yield func(party.Chunk, error) bool) {
		yield(party.Chunk{To: party.Everybody, Data: []byte{r.value}}, nil)
	}
}

func TestWithheldPartsAreComputedOnceForTheHeadOnTheLog(t *testing.T) {
	for name, c := range map[string]struct {
		restarted, lostRace, verified bool
		sends                         int
	}{
		"same machine":             {sends: 1},
		"after a restart":          {restarted: true, sends: 2},
		"verified after a restart": {restarted: true, verified: true, sends: 4},
		"another copy was first":   {restarted: true, lostRace: true, sends: 3},
	} {
		t.Run(name, func(t *testing.T) {
			w, own := newWorld(t), &commitment{value: 1}
			start := func(member int, round *commitment) *party.Machine {
				m, err := party.NewMachine(w.session(), w.identities[member], [32]byte{}, round)
				if err != nil {
					t.Fatal(err)
				}
				return m
			}
			alice := start(0, own)
			for _, m := range []*party.Machine{alice, start(1, &commitment{}), start(2, &commitment{})} {
				w.send(t, m)
			}
			if c.restarted {
				alice = start(0, own)
			}
			if c.lostRace {
				own.value = 2
				for range alice.Ready() { // compute a head but never publish it
				}
				own.value = 1
			}
			part := headSlot(0, "alice")
			part.Part = schema.Part(0)
			for _, member := range w.roster.Names() {
				if w.log.Records[part.Subject()] != nil {
					t.Fatalf("the part was written before the head of %s was read", member)
				}
				if err := alice.Apply(w.event(t, headSlot(0, member))); err != nil {
					t.Fatal(err)
				}
				if c.verified {
					if err := alice.VerifyOwn(nil); err != nil {
						t.Fatal(err)
					}
				}
				w.send(t, alice)
			}
			if err := alice.Apply(w.event(t, part)); err != nil {
				t.Errorf("the part is not the one that the head lists: %v", err)
			}
			if own.sends != c.sends {
				t.Errorf("it was computed %d times, want %d", own.sends, c.sends)
			}
		})
	}
}

// longCommitment is a one-round protocol whose withheld broadcasts have three parts.
type longCommitment struct {
	party.Ended
	protocol uint8
}

const longCommitmentWidth = 300_000 // one element in each part

func (r longCommitment) Plan() party.Plan {
	messages := party.EachToAll(3, longCommitmentWidth, 3)
	for i := range messages {
		messages[i].Withheld = true
	}
	return party.Plan{Name: "commit", Protocol: r.protocol, Messages: messages}
}

func (longCommitment) Send(*party.Secrets) iter.Seq2[party.Chunk, error] {
	return func(yield func(party.Chunk, error) bool) {
		yield(party.Chunk{To: party.Everybody, Data: make([]byte, 3*longCommitmentWidth)}, nil)
	}
}

func (longCommitment) Verify(party.Message, []byte) error { return nil }

func (longCommitment) Next(party.Inbox) (party.Round, error) { return party.Ended{}, nil }

// publicMark returns the specified mark of a withheld part in protocol 7.
func publicMark(slot schema.Slot) [16]byte {
	digest := schema.Digest("riskprop/v1 withheld part", []byte(slot.Subject()))
	return [16]byte(digest[:16])
}

// Bob marks the last of his three withheld parts for another subject. Protocol 7 must check every
// part, or a cheat could copy all but the first. Protocol 6 has no marks.
func TestEveryWithheldPartNamesItsSubject(t *testing.T) {
	markFor := func(change func(*schema.Slot)) func(schema.Slot) [16]byte {
		return func(slot schema.Slot) [16]byte {
			change(&slot)
			return publicMark(slot)
		}
	}
	unmarked := func(schema.Slot) [16]byte { return [16]byte{} }
	for name, c := range map[string]struct {
		protocol uint8
		mark     func(schema.Slot) [16]byte
		blamed   bool
	}{
		"its own subject": {7, publicMark, false},
		"no mark":         {7, unmarked, true},
		"another sender":  {7, markFor(func(s *schema.Slot) { s.From = "alice" }), true},
		"another part":    {7, markFor(func(s *schema.Slot) { s.Part = 0 }), true},
		"another round":   {7, markFor(func(s *schema.Slot) { s.Round++ }), true},
		"another session": {7, markFor(func(s *schema.Slot) { s.Session = "other" }), true},
		"protocol 6":      {6, unmarked, false},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			head, records := schema.Head{Protocol: c.protocol, Transcript: w.transcript()}, map[string][]byte{}
			slot := headSlot(0, "bob")
			for slot.Part = 0; slot.Part < 3; slot.Part++ {
				body := schema.PartBody{First: uint32(slot.Part), Width: longCommitmentWidth,
					Data: make([]byte, longCommitmentWidth), Mark: publicMark(slot)}
				if slot.Part == 2 {
					body.Mark = c.mark(slot)
				}
				records[slot.Subject()] = schema.Encode(body)
				head.Parts = append(head.Parts, schema.NewRef(schema.All, records[slot.Subject()]))
			}
			records[headSlot(0, "bob").Subject()] = partytest.SignHead(headSlot(0, "bob"), head)
			for subject, record := range records {
				if err := w.log.Put(subject, record); err != nil {
					t.Fatal(err)
				}
			}
			var machines []*party.Machine
			for _, member := range []int{0, 2, -1} {
				first := longCommitment{protocol: c.protocol}
				machines = append(machines, w.begin(t, w.session(), member, [32]byte{}, first))
			}
			for i, err := range runToEnd(t, w.log, machines, make([]bool, len(machines))) {
				blame, ok := errors.AsType[*party.Blame](err)
				blamesBob := ok && blame.Party == "bob" && !blame.Private
				if blamesBob != c.blamed || machines[i].Done() == c.blamed {
					t.Errorf("machine %d ends in %s: %v", i, machines[i].Name(), err)
				}
			}
		})
	}
}

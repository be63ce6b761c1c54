package party_test

import (
	"iter"
	"testing"

	"riskprop/party"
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

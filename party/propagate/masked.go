package propagate

import (
	"iter"

	"riskprop/party"
)

// masked is the round without messages between mask and open; see PROTOCOL.md, section 4.4. Its
// heads carry the transcript, so they show that all members have read the same masks. Without it,
// the log could have two helpers decrypt one ciphertext under different masks.
type masked struct{ next *open }

func (r *masked) Plan() party.Plan {
	about := party.About{
		Summary: "confirmation of the masks",
		Purpose: "Each bank confirms which masks it has read, before any bank decrypts.",
	}
	return party.Plan{Name: "masked", About: about, Phase: Comparison, Rest: r.next.roundsAfter("masked")}
}

func (r *masked) Send(*party.Secrets) iter.Seq2[party.Chunk, error] {
	return func(func(party.Chunk, error) bool) {}
}

// Verify panics, because this round has no messages to verify.
func (r *masked) Verify(party.Message, []byte) error { panic("propagate: masked has no messages") }

func (r *masked) Next(party.Inbox) (party.Round, error) { return r.next, nil }

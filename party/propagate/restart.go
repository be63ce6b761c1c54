package propagate

import "riskprop/party"

// Skip advances to the next round without reading this round's ciphertexts. They are needed only to
// compute the next round's messages. See [party.Machine.Skip].
func (r *scores) Skip() party.Round {
	next, err := r.Next(party.Inbox{Self: -1})
	if err != nil {
		panic("propagate: " + err.Error()) // unreachable: an empty inbox has no invalid messages
	}
	return next
}

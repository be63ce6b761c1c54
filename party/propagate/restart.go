package propagate

import "riskprop/party"

// Skip returns the next round without the ciphertexts of this one, as an auditor has it. They serve
// only to compute the next round's messages; see [party.Machine.Skip].
func (r *scores) Skip() party.Round {
	next, err := r.Next(party.Inbox{Self: -1})
	if err != nil {
		panic("propagate: " + err.Error()) // there is no message that could be wrong
	}
	return next
}

package partytest

import (
	"iter"

	"riskprop/party"
)

// Cheat wraps the given round and its successors to simulate a malicious party. It calls alter with
// the round's name and each outgoing chunk, and sends the result instead. Empty chunks are omitted.
// Altered messages are encrypted and signed like honest ones, so the other parties must detect the
// cheating from their content.
func Cheat(first party.Round, alter func(round string, chunk party.Chunk) party.Chunk) party.Round {
	return &cheat{first, alter}
}

type cheat struct {
	party.Round
	alter func(string, party.Chunk) party.Chunk
}

// Plan relaxes each message's length limits to the range 0 to 2*Max+1, so that the cheating party's
// own machine accepts the altered messages.
func (c *cheat) Plan() party.Plan {
	plan := c.Round.Plan()
	messages := make([]party.Message, len(plan.Messages))
	for i, message := range plan.Messages {
		message.Min, message.Max = 0, 2*message.Max+1
		messages[i] = message
	}
	plan.Messages = messages
	return plan
}

// Send yields the altered chunks.
func (c *cheat) Send(s *party.Secrets) iter.Seq2[party.Chunk, error] {
	name := c.Round.Plan().Name
	return func(yield func(party.Chunk, error) bool) {
		for chunk, err := range c.Round.Send(s) {
			if err == nil {
				chunk = c.alter(name, chunk)
			}
			if !yield(chunk, err) {
				return
			}
		}
	}
}

// Next returns the next round, wrapped so that it cheats too. The final round is returned
// unwrapped, so that tests can read its result.
func (c *cheat) Next(in party.Inbox) (party.Round, error) {
	next, err := c.Round.Next(in)
	if err != nil || next.Plan().Final {
		return next, err
	}
	return &cheat{next, c.alter}, nil
}

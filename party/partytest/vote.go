package partytest

import (
	"cmp"
	"iter"
	"slices"

	"riskprop/party"
)

// Vote is a small test protocol that tolerates absent members. Each member broadcasts a number in
// one or more rounds, and a confirmation round follows.
type Vote struct {
	Members int // number of members; 0 means 3
	Before  int // number of initial rounds that require all members
	Again   int // number of extra "vote" rounds, which tolerate absent members

	step    int
	Inboxes []party.Inbox // inbox of each completed round
}

// Plan returns the plan of the current round: "before", "vote", "confirm" or the final round.
func (r *Vote) Plan() party.Plan {
	members := cmp.Or(r.Members, 3)
	switch {
	case r.step < r.Before:
		return party.Plan{Name: "before", Messages: party.EachToAll(members, 4, 1)}
	case r.step <= r.Before+r.Again:
		return party.Plan{Name: "vote", Majority: true, Messages: party.EachToAll(members, 4, 1)}
	case r.step == r.Before+r.Again+1:
		return party.Plan{Name: "confirm", Majority: true}
	}
	return party.Ended{}.Plan()
}

// Send broadcasts the sender's roster index as four bytes. It sends nothing in the confirmation
// round.
func (r *Vote) Send(s *party.Secrets) iter.Seq2[party.Chunk, error] {
	return func(yield func(party.Chunk, error) bool) {
		if r.step <= r.Before+r.Again {
			yield(party.Chunk{To: party.Everybody, Data: []byte{byte(s.Self()), 0, 0, 0}}, nil)
		}
	}
}

// Verify accepts every message.
func (r *Vote) Verify(party.Message, []byte) error { return nil }

// Next returns the next round, with this round's inbox appended to Inboxes.
func (r *Vote) Next(in party.Inbox) (party.Round, error) {
	next := *r
	next.step = r.step + 1
	next.Inboxes = append(slices.Clone(r.Inboxes), in)
	return &next, nil
}

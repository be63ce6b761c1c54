package partytest

import (
	"cmp"
	"iter"
	"slices"

	"riskprop/party"
)

// Vote is a small protocol that can do without some members. All members broadcast a number, in one
// or more rounds, and then confirm.
type Vote struct {
	Members int // 3 by default
	Before  int // number of rounds before that need all members
	Again   int // number of further rounds that can do without some

	step    int
	Inboxes []party.Inbox // of all rounds so far
}

// Plan returns the plan of the current round: before, vote, confirm or the end.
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

// Send broadcasts four bytes.
func (r *Vote) Send(s *party.Secrets) iter.Seq2[party.Chunk, error] {
	return func(yield func(party.Chunk, error) bool) {
		if r.step <= r.Before+r.Again {
			yield(party.Chunk{To: party.Everybody, Data: []byte{byte(s.Self()), 0, 0, 0}}, nil)
		}
	}
}

// Verify accepts every vote.
func (r *Vote) Verify(party.Message, []byte) error { return nil }

// Next keeps the inbox.
func (r *Vote) Next(in party.Inbox) (party.Round, error) {
	next := *r
	next.step = r.step + 1
	next.Inboxes = append(slices.Clone(r.Inboxes), in)
	return &next, nil
}

// Package headorder checks and rebuilds the order of the heads in a log's common stream.
//
// A member signs a head only after it has read the round before, so the order is normally causal.
// A common stream that was lost or truncated takes the heads again member by member. Every record
// is then intact, but readers reject the sessions as split views.
package headorder

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"riskprop/bus"
	"riskprop/schema"
)

// Order is a sequence of heads. It derives the dependencies between them from the transcripts that
// their senders signed.
type Order struct {
	rosters []*schema.Roster
	heads   []head
	seen    map[string]bool // by subject
	last    map[string]int  // by sender: the index of its last head
	rounds  map[roundID]*round

	// members has the sorted senders of each session's first round. The rosters cannot supply them,
	// since a roster also verifies sessions from before one of its members joined.
	members map[string][]string

	proposals map[proposal]map[string]int // by sender: the index of its first such event
	absent    map[string][]string         // by session: the members that were left out; see narrow
}

// roundID is a session, and the transcript that the heads and votes of one round sign.
type roundID struct {
	session    string
	transcript [32]byte
}

type head struct {
	subject  string
	sender   string
	previous int     // the index of its sender's head before it, or -1
	id       roundID // zero if no roster verifies the head
}

// round is what the members have signed in one round. Heads are indexes in Order.heads.
type round struct {
	heads map[string]signed // by sender
	votes []vote            // in the order of the heads
	left  []string          // who has aborted
}

type signed struct {
	head   int
	number int // of the round
	digest [32]byte
}

type vote struct {
	head   int
	absent []string
}

// New returns an empty order for a log that these consortiums have used.
func New(rosters ...*schema.Roster) *Order {
	return &Order{rosters: rosters, seen: make(map[string]bool), last: make(map[string]int),
		rounds: make(map[roundID]*round), members: make(map[string][]string),
		proposals: make(map[proposal]map[string]int)}
}

// Add appends a head, and reports whether its subject is new. Like a reader of the log, it ignores
// later records with the same subject.
func (o *Order) Add(r bus.Record) bool {
	if o.seen[r.Subject] {
		return false
	}
	o.seen[r.Subject] = true
	h := head{subject: r.Subject, previous: -1}
	if slot, err := schema.ParseSubject(r.Subject); err == nil {
		if previous, ok := o.last[slot.From]; ok {
			h.previous = previous
		}
		h.sender = slot.From
		o.last[slot.From] = len(o.heads)
	}
	if event, err := schema.OpenAny(r.Subject, r.Data, o.rosters); err == nil {
		h.id = roundID{schema.Prefix(event.Slot.Session, event.Slot.Proto), event.Head.Transcript}
		o.join(h.id, event)
	}
	o.heads = append(o.heads, h)
	return true
}

// join records the head that Add is about to append in its round, as a proposal, an abort, a vote
// or a regular head.
func (o *Order) join(id roundID, event schema.Event) {
	if o.rounds[id] == nil {
		o.rounds[id] = &round{heads: make(map[string]signed)}
	}
	r, sender := o.rounds[id], event.Slot.From
	switch _, twice := r.heads[sender]; {
	case event.Head.Month != nil:
		o.propose(sender, event.Head.Month)
	case event.Head.Abort != nil:
		r.left = append(r.left, sender)
	case event.Head.Kind == schema.Vote:
		r.votes = append(r.votes, vote{len(o.heads), event.Head.Absent})
	case event.Head.Kind == schema.Regular && !twice:
		r.heads[sender] = signed{len(o.heads), event.Slot.Round, sha256.Sum256(event.Raw)}
		if event.Slot.Round == 0 {
			o.members[id.session] = append(o.members[id.session], sender)
			slices.Sort(o.members[id.session])
		}
	}
}

// without returns the heads of a round except those of the absent members, and the id of the round
// that follows from these heads.
func (o *Order) without(id roundID, absent []string) (heads []int, next roundID) {
	r, members := o.rounds[id], o.members[id.session]
	digests := make([][32]byte, len(members))
	number := 0
	for i, name := range members {
		if s, there := r.heads[name]; there && !slices.Contains(absent, name) {
			heads, digests[i] = append(heads, s.head), s.digest
			number = s.number
		}
	}
	return heads, roundID{id.session, schema.NextTranscript(id.transcript, number, digests)}
}

// needs returns for each head the heads that must precede it, in ascending order:
//
//   - its sender's head before it
//   - the heads of the round before, which its transcript hashes, and the votes that ended it
//   - for a vote, the heads of the members that it does not list, unless they have left
//   - for a first head of an attempt without some members, the events that fixed its roster
func (o *Order) needs() [][]int {
	needs, before := make([][]int, len(o.heads)), o.narrow()
	for id, r := range o.rounds {
		heads, next := o.without(id, nil)
		before[next] = heads
		agreeing := make(map[string][]int) // votes, by the members that they list
		for _, v := range r.votes {
			if o.isLeftOut(v.head) {
				continue
			}
			needs[v.head], _ = o.without(id, slices.Concat(v.absent, r.left))
			list := strings.Join(v.absent, ",")
			agreeing[list] = append(agreeing[list], v.head)
			if len(agreeing[list]) == len(o.members[id.session])/2+1 {
				heads, next := o.without(id, v.absent)
				before[next] = append(heads, agreeing[list]...)
			}
		}
	}
	for i, h := range o.heads {
		if !o.isLeftOut(i) {
			needs[i] = append(needs[i], before[h.id]...)
		}
		if h.previous >= 0 {
			needs[i] = append(needs[i], h.previous)
		}
		slices.Sort(needs[i])
	}
	return needs
}

// firstEarly finds the first head that comes before one of its dependencies, and returns the
// subjects of both. They are empty if the order is causal.
func (o *Order) firstEarly() (early, needed string) {
	for i, all := range o.needs() {
		if len(all) > 0 && all[len(all)-1] > i {
			return o.heads[i].subject, o.heads[all[len(all)-1]].subject
		}
	}
	return "", ""
}

// Check returns an error if a head precedes one that its sender had read.
func (o *Order) Check() error {
	if early, needed := o.firstEarly(); early != "" {
		return fmt.Errorf(
			"the common stream is out of order, possibly after data loss: %s comes before %s, "+
				"which its sender had read",
			early, needed)
	}
	return nil
}

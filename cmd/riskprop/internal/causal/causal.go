// Package causal checks and rebuilds the order of the heads in a log's common stream.
//
// A member signs a head only after it has read the round before, so the order is normally causal.
// A common stream that was lost or truncated takes the heads again member by member. Every record
// is then intact, but readers reject the sessions as split views.
package causal

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"riskprop/bus"
	"riskprop/schema"
)

// Order is a sequence of heads. What a head depends on follows from what its sender has signed.
type Order struct {
	rosters []*schema.Roster
	heads   []head
	seen    map[string]bool // by subject
	last    map[string]int  // by sender: the index of its last head
	rounds  map[roundID]*round
}

// roundID is a session, and the transcript that the heads and votes of one round sign.
type roundID struct {
	session    string
	transcript [32]byte
}

type head struct {
	subject  string
	previous int     // the index of its sender's head before it, or -1
	id       roundID // zero if no roster verifies the head
}

// round is what the members have signed in one round. Heads are indexes in Order.heads.
type round struct {
	number  int
	members []member // in the order of the roster
	votes   []vote   // in the order of the heads
}

type member struct {
	name    string
	head    int      // -1 if it is missing
	digest  [32]byte // of the head; zero if it is missing
	aborted bool
}

type vote struct {
	head   int
	absent []string
}

// New returns an empty order for a log that these consortiums have used.
func New(rosters ...*schema.Roster) *Order {
	return &Order{rosters: rosters, seen: make(map[string]bool), last: make(map[string]int), rounds: make(map[roundID]*round)}
}

// Add appends a head and returns true. Like a reader, it ignores later copies.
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
		o.last[slot.From] = len(o.heads)
	}
	for _, roster := range o.rosters {
		if event, err := schema.Open(r.Subject, r.Data, roster); err == nil {
			h.id = roundID{schema.Prefix(event.Slot.Session, event.Slot.Proto), event.Head.Transcript}
			o.join(h.id, event, roster)
			break
		}
	}
	o.heads = append(o.heads, h)
	return true
}

// join notes the next head in its round.
func (o *Order) join(id roundID, event schema.Event, roster *schema.Roster) {
	r := o.rounds[id]
	if r == nil {
		r = new(round)
		for _, name := range roster.Names() {
			r.members = append(r.members, member{name: name, head: -1})
		}
		o.rounds[id] = r
	}
	i := slices.IndexFunc(r.members, func(m member) bool { return m.name == event.Slot.From })
	switch {
	case i < 0: // of another consortium
	case event.Head.Abort != nil:
		r.members[i].aborted = true
	case event.Head.Kind == schema.Vote:
		r.votes = append(r.votes, vote{len(o.heads), event.Head.Absent})
	case event.Head.Kind == schema.Regular && r.members[i].head < 0:
		r.number, r.members[i].head, r.members[i].digest = event.Slot.Round, len(o.heads), sha256.Sum256(event.Raw)
	}
}

// without returns the heads of all members but some, and the transcript that follows from them.
func (r *round) without(id roundID, absent []string) (heads []int, next roundID) {
	digests := make([][32]byte, len(r.members))
	for i, m := range r.members {
		if m.head >= 0 && !slices.Contains(absent, m.name) {
			heads, digests[i] = append(heads, m.head), m.digest
		}
	}
	return heads, roundID{id.session, schema.NextTranscript(id.transcript, r.number, digests)}
}

// needs returns for each head the heads that must precede it, in ascending order:
//
//   - its sender's head before it
//   - the heads of the round before, which its transcript hashes, and the votes that ended it
//   - for a vote, the heads of the members that it does not list, unless they have left
func (o *Order) needs() [][]int {
	needs, before := make([][]int, len(o.heads)), make(map[roundID][]int)
	for id, r := range o.rounds {
		heads, next := r.without(id, nil)
		before[next] = heads
		var left []string
		for _, m := range r.members {
			if m.aborted {
				left = append(left, m.name)
			}
		}
		agreeing := make(map[string][]int) // votes, by the members that they list
		for _, v := range r.votes {
			needs[v.head], _ = r.without(id, slices.Concat(v.absent, left))
			list := strings.Join(v.absent, ",")
			if agreeing[list] = append(agreeing[list], v.head); len(agreeing[list]) == len(r.members)/2+1 {
				heads, next := r.without(id, v.absent)
				before[next] = append(heads, agreeing[list]...)
			}
		}
	}
	for i, h := range o.heads {
		if needs[i] = append(needs[i], before[h.id]...); h.previous >= 0 {
			needs[i] = append(needs[i], h.previous)
		}
		slices.Sort(needs[i])
	}
	return needs
}

// firstEarly returns the subjects of the first head that precedes one that it needs, and of that
// one. Both are empty if the order is causal.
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
		return fmt.Errorf("the common stream is out of order, as after a loss: %s comes before %s, which its sender had read",
			early, needed)
	}
	return nil
}

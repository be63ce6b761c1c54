// Package headorder checks and rebuilds the order of the heads in a log's common stream.
//
// A head is the signed record that ends a member's turn in a round, and the common stream collects
// all members' heads. A member signs a head only after reading the previous round, so the order is
// normally causal. But a lost or truncated common stream is refilled one member at a time, which
// breaks that order. Every record is then intact, yet readers reject the sessions with a "split
// view" error.
//
// The same dependencies show which heads, and so which parts, other members have read; see
// [Receipts].
package headorder

import (
	"crypto/sha256"
	"fmt"
	"slices"

	"riskprop/bus"
	"riskprop/schema"
)

// Order is a sequence of heads. It derives the dependencies between them from the transcripts that
// their senders signed.
type Order struct {
	rosters []*schema.Roster
	heads   []head
	seen    map[string]bool // subjects already added
	last    map[string]int  // index in heads of each sender's latest head
	rounds  map[roundID]*round
	pages   map[[32]byte]int // index in heads of each page, by digest
	aborted map[seat]bool    // members that have left a session through an abort

	// members maps each session to the sorted names of the senders in its first round. The rosters
	// cannot supply these names, since a roster may include members that joined after the session.
	members map[string][]string

	// proposals[p][sender] is the index of the head in which sender first proposed p.
	proposals map[proposal]map[string]int
	absent    map[string][]string // excluded members by session; set by excludeAbsent
}

// roundID identifies a round by its session and the transcript that its heads and votes sign.
type roundID struct {
	session    string
	transcript [32]byte
}

type head struct {
	subject  string
	sender   string
	previous int      // index of the sender's previous head, or -1
	id       roundID  // the head's round; zero if no roster verifies the head
	before   [32]byte // digest of the preceding page, or zero
	shape    shape
}

// round holds the heads, votes and aborts of one round. Heads are identified by their index in
// Order.heads.
type round struct {
	heads   map[string]regularHead // heads other than votes and aborts, by sender
	votes   []vote                 // votes in the order added
	aborted []string               // members that aborted
}

type regularHead struct {
	head   int
	number int // round number
	digest [32]byte
}

type vote struct {
	head   int
	absent []string
}

// New returns an empty Order that verifies heads against rosters.
func New(rosters ...*schema.Roster) *Order {
	return &Order{rosters: rosters, seen: make(map[string]bool), last: make(map[string]int),
		rounds: make(map[roundID]*round), members: make(map[string][]string),
		aborted: make(map[seat]bool), pages: make(map[[32]byte]int), proposals: make(map[proposal]map[string]int)}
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
		h.before, h.shape = event.Head.Before, shapeOf(event)
		o.classify(h.id, event)
	}
	o.heads = append(o.heads, h)
	return true
}

// classify records event according to its kind: a proposal to exclude members, or an abort, page,
// vote or regular head in the given round. It must be called before the head is appended to
// o.heads.
func (o *Order) classify(id roundID, event schema.Event) {
	if o.rounds[id] == nil {
		o.rounds[id] = &round{heads: make(map[string]regularHead)}
	}
	r, sender := o.rounds[id], event.Slot.From
	switch _, twice := r.heads[sender]; {
	case event.Head.Month != nil:
		o.propose(sender, event.Head.Month)
	case o.aborted[seat{id.session, sender}]: // readers ignore the later records of such a member
	case event.Head.Abort != nil:
		o.aborted[seat{id.session, sender}] = true
		r.aborted = append(r.aborted, sender)
	case event.Head.Kind == schema.Page:
		o.pages[sha256.Sum256(event.Raw)] = len(o.heads)
	case event.Head.Kind == schema.Vote:
		r.votes = append(r.votes, vote{len(o.heads), event.Head.Absent})
	case event.Head.Kind == schema.Regular && !twice:
		r.heads[sender] = regularHead{len(o.heads), event.Slot.Round, sha256.Sum256(event.Raw)}
		if event.Slot.Round == 0 {
			o.members[id.session] = append(o.members[id.session], sender)
			slices.Sort(o.members[id.session])
		}
	}
}

// headsWithout returns the indexes of the given round's regular heads, omitting the members listed
// in absent. It also derives the next round's id from those heads.
func (o *Order) headsWithout(id roundID, absent []string) (heads []int, next roundID) {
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

// firstEarly finds the first head that comes before one of its dependencies, and returns the
// subjects of both. They are empty if the order is causal.
//
// It ignores dependencies on the sender's own heads. The servers keep those in the order in which
// they were written, so only that member can have swapped them.
func (o *Order) firstEarly() (early, needed string) {
	for i, all := range o.dependencies() {
		for _, needed := range slices.Backward(all) {
			if needed > i && o.heads[needed].sender != o.heads[i].sender {
				return o.heads[i].subject, o.heads[needed].subject
			}
		}
	}
	return "", ""
}

// Check returns an error if any head precedes a head that it depends on.
func (o *Order) Check() error {
	if early, needed := o.firstEarly(); early != "" {
		return fmt.Errorf(
			"the common stream is out of order, possibly after data loss: %s comes before %s, "+
				"which its sender had read",
			early, needed)
	}
	return nil
}

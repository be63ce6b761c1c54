// Package heads reads a log's heads and manifests to determine which sessions began, who took part,
// and which transcripts a majority signed. A head is the signed record that ends a member's turn in
// a round. Heads and manifests are saved when a log is retired.
package heads

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/party/human"
	"riskprop/schema"
)

// Chain holds a session's heads and the sequence of transcripts that they prove.
type Chain struct {
	party.Session
	Senders map[string]bool        // sender names of all heads, including invalid heads
	rounds  map[int][]schema.Event // valid heads by round, excluding votes and aborts
	pages   map[[32]byte][32]byte  // maps a page's digest to the previous page's digest
	votes   []schema.Event
	Aborts  []schema.Event

	// trail lists the session's initial position, followed by each later position that a majority
	// signed.
	trail []position
}

// position is a round number and the transcript hash at the start of that round.
type position struct {
	round      int
	transcript [32]byte
}

// ReadChain reads a session's heads and builds the chain of transcripts that a majority signed.
func ReadChain(ctx context.Context, log bus.Log, named party.Session) (*Chain, error) {
	c := &Chain{Session: named, Senders: make(map[string]bool), rounds: make(map[int][]schema.Event),
		pages: make(map[[32]byte][32]byte)}
	if err := bus.ReadAll(ctx, log, 0, schema.HeadFilter(named.ID, named.Proto), c.add); err != nil {
		return nil, err
	}
	at := position{0, schema.InitialTranscript(named.Proto, named.ID, named.Roster)}
	for more := true; more; at, more = c.next(at) {
		c.trail = append(c.trail, at)
	}
	return c, nil
}

func (c *Chain) add(r bus.Record) error {
	if slot, err := schema.ParseSubject(r.Subject); err == nil {
		c.Senders[slot.From] = true
	}
	switch event, err := schema.Open(r.Subject, r.Data, c.Roster); {
	case err != nil:
	case event.Head.Abort != nil:
		c.Aborts = append(c.Aborts, event)
	case event.Head.Kind == schema.Vote:
		c.votes = append(c.votes, event)
	case event.Slot.Page > 0:
		c.pages[sha256.Sum256(r.Data)] = event.Head.Before
	default:
		c.rounds[event.Slot.Round] = append(c.rounds[event.Slot.Round], event)
	}
	return nil
}

// next returns the position that follows at. It returns false if a majority did not sign one.
func (c *Chain) next(at position) (position, bool) {
	next := position{at.round + 1, at.after(c.digestsAt(at), 0)}
	if c.isMajority(sendersOf(c.headsAt(next))) {
		return next, true
	}
	next.round += c.Roster.Len() // skip the round numbers reserved for votes
	for _, next.transcript = range c.possibleTranscripts(at, ^sendersOf(c.rounds[next.round])) {
		if c.isMajority(sendersOf(c.headsAt(next))) {
			return next, true
		}
	}
	return position{}, false
}

// headsAt returns the heads signed at the given position, omitting any with a missing page.
func (c *Chain) headsAt(at position) []schema.Event {
	return slices.DeleteFunc(slices.Clone(c.rounds[at.round]), func(e schema.Event) bool {
		if e.Head.Transcript != at.transcript {
			return true
		}
		found := true
		for page := e.Head.Before; found && page != [32]byte{}; {
			page, found = c.pages[page]
		}
		return !found
	})
}

func (c *Chain) votesAt(at position) []schema.Event {
	other := func(e schema.Event) bool { return e.Head.Transcript != at.transcript }
	return slices.DeleteFunc(slices.Clone(c.votes), other)
}

// digestsAt returns the digests of the heads signed at the given position, indexed by member.
func (c *Chain) digestsAt(at position) [][32]byte {
	digests := make([][32]byte, c.Roster.Len())
	for _, e := range c.headsAt(at) {
		digests[e.Sender] = sha256.Sum256(e.Raw)
	}
	return digests
}

// after returns the transcript that results from completing the round without the absent members.
func (at position) after(digests [][32]byte, absent schema.Members) [32]byte {
	digests = slices.Clone(digests)
	for member := range digests {
		if absent.Has(member) {
			digests[member] = [32]byte{}
		}
	}
	return schema.NextTranscript(at.transcript, at.round, digests)
}

// possibleTranscripts returns candidates for the transcript that follows a round decided by votes.
// The transcript depends on which members were excluded. Votes list the absent members, but heads
// do not reveal who sent invalid parts. The candidates therefore also cover the exclusion of any
// one member, and of the whole set passed as suspects.
func (c *Chain) possibleTranscripts(at position, suspects schema.Members) (list [][32]byte) {
	choices := map[schema.Members]bool{0: true}
	for _, vote := range c.votesAt(at) {
		choices[c.setOf(vote.Head.Absent)] = true
	}
	digests := c.digestsAt(at)
	for absent := range choices {
		list = append(list, at.after(digests, absent), at.after(digests, absent|suspects))
		for member := range c.Roster.Len() {
			list = append(list, at.after(digests, absent|1<<member))
		}
	}
	return list
}

func (c *Chain) last() position { return c.trail[len(c.trail)-1] }

// endsIn reports whether the hex-encoded transcript is a possible result of the last round.
func (c *Chain) endsIn(transcript string, without []string) bool {
	same := func(t [32]byte) bool { return fmt.Sprintf("%x", t) == transcript }
	return slices.ContainsFunc(c.possibleTranscripts(c.last(), c.setOf(without)), same)
}

// leadsTo reports whether the hex-encoded transcript occurs at the start or end of any round.
func (c *Chain) leadsTo(transcript string, without []string) bool {
	same := func(at position) bool { return fmt.Sprintf("%x", at.transcript) == transcript }
	return slices.ContainsFunc(c.trail, same) || c.endsIn(transcript, without)
}

// StopsAt reports whether the session stopped at the hex-encoded transcript. The transcript must
// occur at the start or end of the chain's last round, and a majority must not have advanced
// further.
func (c *Chain) StopsAt(transcript string) bool {
	last := c.last()
	later := slices.DeleteFunc(slices.Clone(c.Aborts), func(e schema.Event) bool {
		// An abort in round last.round+2 does not show that the session advanced. A member stores
		// its abort there if it has already sent its head for round last.round+1.
		return e.Slot.Round <= last.round+2
	})
	isLast := fmt.Sprintf("%x", last.transcript) == transcript || c.endsIn(transcript, nil)
	return isLast && !c.isMajority(sendersOf(later)|c.sendersAfter(last.round))
}

// Confirms reports whether the chain contains the hex-encoded transcript. It also returns true if
// the heads cannot be verified because the session appears to have used a different roster.
func (c *Chain) Confirms(transcript string) bool {
	unknown := len(c.headsAt(c.trail[0])) == 0 && len(c.Senders) >= schema.MinMembers
	silent := c.names(sendersOf(c.rounds[0]) &^ sendersOf(c.votesAt(c.last())))
	return unknown || c.leadsTo(transcript, silent)
}

// Len returns the number of transcripts in the chain, including the initial one.
func (c *Chain) Len() int { return len(c.trail) }

// Contains reports whether other is a prefix of c or equal to it.
func (c *Chain) Contains(other *Chain) bool { return slices.Contains(c.trail, other.last()) }

// Starters returns the members that signed a head in round 0.
func (c *Chain) Starters() []string { return c.names(sendersOf(c.rounds[0])) }

// ReachedVoting reports whether a majority has voted in any round. Members vote only after they
// have sent their scores.
func (c *Chain) ReachedVoting() bool { return c.isMajority(sendersOf(c.votes)) }

// sendersAfter returns the members that signed a head after the given round.
func (c *Chain) sendersAfter(round int) (senders schema.Members) {
	for number, heads := range c.rounds {
		if number > round {
			senders |= sendersOf(heads)
		}
	}
	return senders
}

// IsJoint reports whether all members began the session or at least two continued past round 0. A
// single member can fabricate any number of sessions that fail this test.
func (c *Chain) IsJoint() bool {
	return len(c.rounds[0]) == c.Roster.Len() || c.sendersAfter(0).Len() > 1
}

// IsVoted reports whether a majority voted on the last round, which happens when scores are
// decrypted.
func (c *Chain) IsVoted() bool { return c.isMajority(sendersOf(c.votesAt(c.last()))) }

// describeGap returns a message if a majority's signatures prove that heads are missing, and ""
// otherwise.
func (c *Chain) describeGap() string {
	last := c.last()
	onTrail := func(vote schema.Event) bool {
		return slices.ContainsFunc(c.trail, func(at position) bool { return at.transcript == vote.Head.Transcript })
	}
	if c.isMajority(c.sendersAfter(last.round) | sendersOf(slices.DeleteFunc(slices.Clone(c.votes), onTrail))) {
		return fmt.Sprintf("the transcript hashes stop matching after round %d", last.round)
	}
	// If the last round is the first one decided by votes, it needs a head from each member of the
	// previous round. Members that aborted or were voted absent are exempt.
	missing := sendersOf(c.rounds[last.round-1]) &^ c.sendersAfter(last.round-1) &^ sendersOf(c.Aborts)
	for _, vote := range c.votesAt(last) {
		missing &^= c.setOf(vote.Head.Absent)
	}
	if missing != 0 && c.IsVoted() {
		return fmt.Sprintf("round %d is missing the head of %s, which its votes count",
			last.round, human.List(c.names(missing)))
	}
	return ""
}

func (c *Chain) isMajority(m schema.Members) bool { return 2*m.Len() > c.Roster.Len() }

func (c *Chain) names(m schema.Members) []string { return m.Names(c.Roster.Names()) }

func (c *Chain) setOf(names []string) (set schema.Members) {
	for _, name := range names {
		if i, found := c.Roster.Index(name); found {
			set |= 1 << i
		}
	}
	return set
}

func sendersOf(events []schema.Event) (set schema.Members) {
	for _, e := range events {
		set |= 1 << e.Sender
	}
	return set
}

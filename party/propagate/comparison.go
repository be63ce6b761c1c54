package propagate

import (
	"bytes"
	"errors"
	"slices"

	"riskprop/party"
	"riskprop/party/ledger"
	"riskprop/party/parallel"
)

// comparison collects the peers' tags (keyed hashes of their transactions) and compares them with
// this party's tags. Memory use peaks here, so each peer's tags are freed as soon as they have been
// compared.
type comparison struct {
	parts [][]tagPart // chunks of tags received from each member, in message order; nil once compared

	// Results, set by compare.
	status   []ledger.Status    // match status of each ledger entry
	peerOnly []ledger.PeerMatch // per-peer counts of the edges that only the peer lists
	orders   [][]uint32         // ledger entries shared with each member, in tag order
}

// tagPart is a chunk of a member's tag message.
type tagPart struct {
	// first is the index of the chunk's first tag within the message.
	first int
	tags
}

// comparisonOf returns the comparison that collected the tags for the inbox. If the inbox holds the
// tags as whole messages instead, it builds a comparison from them.
func comparisonOf(in party.Inbox) *comparison {
	if c, ok := in.Collected.(*comparison); ok {
		return c
	}
	c := &comparison{parts: make([][]tagPart, len(in.Private))}
	for member, data := range in.Private {
		if member != in.Self && len(data) > 0 {
			c.parts[member] = []tagPart{{tags: data}}
		}
	}
	return c
}

// Add implements party.Collector.
func (c *comparison) Add(message party.Message, first int, data []byte) error {
	if c.parts == nil {
		return nil
	}
	parts := &c.parts[message.From]
	at, again := slices.BinarySearchFunc(*parts, first, func(p tagPart, first int) int { return p.first - first })
	if !again {
		*parts = slices.Insert(*parts, at, tagPart{})
	}
	(*parts)[at] = tagPart{first, data}
	return nil
}

// compare matches the peers' tags against this party's tags, own, and stores the results in c. The
// caller must first have passed every message part to Add. Once compare succeeds, further calls do
// nothing.
func (c *comparison) compare(s *setup, own tags) error {
	if c.parts == nil {
		return nil
	}
	for peer, parts := range c.parts {
		if err := s.checkTags(parts); err != nil {
			return &party.Fault{Member: peer, Private: true, Err: err}
		}
	}
	all := s.sharedEntries()
	c.status, c.orders = make([]ledger.Status, s.Ledger.Entries()), make([][]uint32, s.n)
	for peer := range s.n {
		if peer == s.self {
			continue
		}
		group := own.sortedFor(peer, all)
		rest := s.intersect(own, c.parts[peer], group, c.status)
		rest.Peer = s.Roster.Member(peer).Name
		c.parts[peer] = nil
		c.peerOnly = append(c.peerOnly, rest)
		c.orders[peer] = make([]uint32, len(group))
		for i, one := range group {
			c.orders[peer][i] = one.entry
		}
	}
	c.parts = nil
	return nil
}

// checkTags returns an error if a peer's tags are not strictly ascending, or if a tag marks an edge
// as excluded although the session has no exclusion rule.
func (s *setup) checkTags(parts []tagPart) error {
	var last []byte
	for _, part := range parts {
		for both := range slices.Chunk(part.tags, tagWidth) {
			if last != nil && bytes.Compare(last, both[:16]) >= 0 {
				return errors.New("its tags are not in ascending order")
			}
			last = both[:16]
			if len(s.Manifest.LeaveOut) == 0 && s.Manifest.MinAmount == 0 && isLeftOut([16]byte(both[16:])) {
				return errors.New("it leaves out a transaction, and no rule of the session does")
			}
		}
	}
	return nil
}

// intersect compares this party's entries in group with a peer's tags, and records each entry's
// outcome in status. The entries and the peer's tags must be sorted by tag. It returns counts of
// the edges that only the peer lists.
func (s *setup) intersect(
	own tags, theirs []tagPart, group []taggedEntry, status []ledger.Status,
) (rest ledger.PeerMatch) {
	for _, one := range group {
		status[one.entry] = ledger.Unlisted
	}
	for _, part := range parallel.Map(len(theirs), 1, func(i, _ int) ledger.PeerMatch {
		first, _ := slices.BinarySearchFunc(group, theirs[i].at(0)[:16], own.comparePair)
		return s.merge(own, theirs[i].tags, group[first:], status)
	}) {
		rest.LeftOut += part.LeftOut
		rest.OnlyThere += part.OnlyThere
	}
	return rest
}

// comparePair compares the first 16 bytes of an entry's tag with pair. These bytes identify the
// edge regardless of its amount.
func (t tags) comparePair(one taggedEntry, pair []byte) int {
	return bytes.Compare(t.at(int(one.tag))[:16], pair)
}

// merge implements intersect for one chunk of the peer's tags. It updates status only for entries
// found in that chunk.
func (s *setup) merge(own, theirs tags, group []taggedEntry, status []ledger.Status) (rest ledger.PeerMatch) {
	for both := range slices.Chunk(theirs, tagWidth) {
		pair, amount := both[:16], [16]byte(both[16:])
		listing := ledger.AmountDiffers
		if isLeftOut(amount) {
			listing = ledger.Excluded
		} else if reconciles(s.Manifest) && amount == marginTag() {
			listing = ledger.InMargin
		}
		for len(group) > 0 && own.comparePair(group[0], pair) < 0 {
			group = group[1:]
		}
		switch common := len(group) > 0 && own.comparePair(group[0], pair) == 0; {
		case common && listing == ledger.AmountDiffers && bytes.Equal(own.at(int(group[0].tag)), both):
			status[group[0].entry] = ledger.Agreed
		case common:
			status[group[0].entry] = listing
		case listing == ledger.Excluded:
			rest.LeftOut++
		case listing != ledger.InMargin:
			rest.OnlyThere++
		}
	}
	return rest
}

package propagate

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
	"sort"

	"riskprop/crypto/seal"
	"riskprop/party"
	"riskprop/party/ledger"
)

// tagWidth is the size of the tags of one edge in bytes: 16 for a keyed tag of period, source and
// destination, and 16 for one that includes the amount. If the rules leave an edge out, the second
// is zero, so that the other bank leaves it out too. For a pair in the margin it is marginTag.
const tagWidth = 32

// leftOut reports whether a tag of an amount says that the rules leave the edge out.
func leftOut(tag [16]byte) bool { return tag == [16]byte{} }

// marginTag replaces the tag of the amount for a pair in the margin, in protocol 5.
func marginTag() [16]byte { return [16]byte{15: 1} }

// peerOf returns the member on the other side of one of the party's edges; see
// [ledger.Ledger.Peer].
func (s *setup) peerOf(edge ledger.Edge) int {
	peer, ok := s.Roster.Index(s.Ledger.Peer(edge))
	if !ok {
		panic("propagate: an edge of a bank that is not a member") // the ledger was read with the roster's names
	}
	return peer
}

// listed is an entry of the ledger, with the position of its tags among the party's own.
type listed struct{ edge, tag int }

// byPeer groups the entries that have tags by the other bank.
func (s *setup) byPeer() [][]listed {
	groups, tags := make([][]listed, s.n), 0
	for i, edge := range s.Ledger.Shared(int(s.Manifest.Periods)) {
		peer := s.peerOf(edge)
		groups[peer] = append(groups[peer], listed{i, tags})
		tags++
	}
	return groups
}

// ownTags returns the tags of all edges with other banks, in the order of the ledger.
func (s *setup) ownTags(secrets *party.Secrets) []byte {
	taggers := make([]*seal.Tagger, s.n)
	for peer := range taggers {
		taggers[peer] = seal.NewTagger(secrets.Shared(peer, "edges"))
	}
	tags := make([]byte, 0, len(s.Ledger.Edges)*tagWidth)
	for i, edge := range s.Ledger.Canonical(int(s.Manifest.Periods)) {
		peer := s.peerOf(edge)
		period := binary.BigEndian.AppendUint64(nil, uint64(edge.Period))
		amount := edge.Amount.Bytes()
		edgeTag := taggers[peer].Tag([]byte("edge"), period, []byte(edge.Source.Bank), []byte(edge.Source.ID),
			[]byte(edge.Destination.Bank), []byte(edge.Destination.ID))
		var amountTag [16]byte
		switch {
		case edge.LeftOut:
		case i >= len(s.Ledger.Edges):
			amountTag = marginTag()
		default:
			amountTag = taggers[peer].Tag([]byte("amount"), edgeTag[:], amount[:])
		}
		tags = append(append(tags, edgeTag[:]...), amountTag[:]...)
	}
	return tags
}

// selectTags returns the tags of some edges.
func selectTags(own []byte, group []listed) []byte {
	tags := make([]byte, 0, len(group)*tagWidth)
	for _, one := range group {
		tags = append(tags, byTag(own).at(one.tag)...)
	}
	return tags
}

// sortTags sorts tags in place, so that their order reveals nothing about the ledger.
func sortTags(tags []byte) []byte {
	sort.Sort(byTag(tags))
	return tags
}

type byTag []byte

func (b byTag) at(i int) []byte    { return b[i*tagWidth : (i+1)*tagWidth] }
func (b byTag) Len() int           { return len(b) / tagWidth }
func (b byTag) Less(i, j int) bool { return bytes.Compare(b.at(i), b.at(j)) < 0 }
func (b byTag) Swap(i, j int) {
	swapped := [tagWidth]byte(b.at(i))
	copy(b.at(i), b.at(j))
	copy(b.at(j), swapped[:])
}

// PeerCounts counts the edges between this bank and a peer, by whether both list them. An edge is
// the sum of all transactions with the same source, destination and period.
type PeerCounts struct {
	Peer          string
	Accounts      int // that the peer has announced; no more scores are opened for it
	Agreed        int // both list them with the same amount
	OnlyHere      int // the peer does not list them
	OnlyThere     int // this party does not list them
	AmountsDiffer int // both list them, with different amounts; protocol 4 leaves them out
	LeftOut       int // left out by the rules of the session, as one side or both have found
}

func (c PeerCounts) String() string {
	text := fmt.Sprintf("%d agreed, %d only here, %d only there, %d with different amounts",
		c.Agreed, c.OnlyHere, c.OnlyThere, c.AmountsDiffer)
	if c.LeftOut > 0 {
		text += fmt.Sprintf(", %d left out by the rules", c.LeftOut)
	}
	return text
}

// intersect merges the party's own tags with those of a peer, which are sorted, and sets the status
// of each entry in the group. It sorts the group by tag, so both sides have their common pairs in
// the same order. It returns the counts of what only the peer lists.
func (s *setup) intersect(own, theirs byTag, group []listed, status []ledger.Status) (rest ledger.PeerMatch) {
	slices.SortFunc(group, func(a, b listed) int { return bytes.Compare(own.at(a.tag), own.at(b.tag)) })
	for _, one := range group {
		status[one.edge] = ledger.Unlisted
	}
	for tags := range slices.Chunk(theirs, tagWidth) {
		pair, amount := tags[:16], [16]byte(tags[16:])
		listing := ledger.AmountDiffers
		if leftOut(amount) {
			listing = ledger.Excluded
		} else if reconciles(s.Manifest) && amount == marginTag() {
			listing = ledger.InMargin
		}
		for len(group) > 0 && bytes.Compare(own.at(group[0].tag)[:16], pair) < 0 {
			group = group[1:]
		}
		switch both := len(group) > 0 && bytes.HasPrefix(own.at(group[0].tag), pair); {
		case both && listing == ledger.AmountDiffers && bytes.Equal(own.at(group[0].tag), tags):
			status[group[0].edge] = ledger.Agreed
		case both:
			status[group[0].edge] = listing
		case listing == ledger.Excluded:
			rest.LeftOut++
		case listing != ledger.InMargin:
			rest.OnlyThere++
		}
	}
	return rest
}

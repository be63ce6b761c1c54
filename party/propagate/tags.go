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
// is zero, so that the other bank leaves it out too.
const tagWidth = 32

// leftOut reports whether a tag of an amount says that the rules leave the edge out.
func leftOut(tag [16]byte) bool { return tag == [16]byte{} }

// peerOf returns the member on the other side of one of the party's edges; see
// [ledger.Ledger.Peer].
func (s *setup) peerOf(edge ledger.Edge) int {
	peer, ok := s.Roster.Index(s.Ledger.Peer(edge))
	if !ok {
		panic("propagate: an edge of a bank that is not a member") // the ledger was read with the roster's names
	}
	return peer
}

// listed is an edge of the ledger, with the position of its tags among the party's own.
type listed struct{ edge, tag int }

// byPeer groups the edges by the other bank. Edges within the bank have no tags.
func (s *setup) byPeer() [][]listed {
	groups, tags := make([][]listed, s.n), 0
	for i, edge := range s.Ledger.Edges {
		peer := s.peerOf(edge)
		groups[peer] = append(groups[peer], listed{i, tags})
		if peer != s.self {
			tags++
		}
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
	for _, edge := range s.Ledger.Edges {
		peer := s.peerOf(edge)
		if peer == s.self {
			continue
		}
		period := binary.BigEndian.AppendUint64(nil, uint64(edge.Period))
		amount := edge.Amount.Bytes()
		edgeTag := taggers[peer].Tag([]byte("edge"), period, []byte(edge.Source.Bank), []byte(edge.Source.ID),
			[]byte(edge.Destination.Bank), []byte(edge.Destination.ID))
		var amountTag [16]byte
		if !edge.LeftOut {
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

// sharedEdge is an edge that both sides list with the same amount.
type sharedEdge struct {
	tag  [16]byte
	edge ledger.Edge
}

// PeerCounts counts the edges between this bank and a peer, by whether both list them. An edge is
// the sum of all transactions with the same source, destination and period.
type PeerCounts struct {
	Peer          string
	Accounts      int // that the peer has announced; no more scores are opened for it
	Agreed        int // edges that take part
	OnlyHere      int // left out: the peer does not list them
	OnlyThere     int // left out: this party does not list them
	AmountsDiffer int // left out: both list them, with different amounts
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

// intersect compares the party's own tags with those of a peer. It returns the agreed edges sorted
// by tag, so both sides have them in the same order. For dropped, see [Report].
func (s *setup) intersect(own, theirs []byte, group []listed) (agreed []sharedEdge, dropped []int, counts PeerCounts) {
	amounts := make(map[[16]byte][16]byte, len(theirs)/tagWidth)
	for at := 0; at < len(theirs); at += tagWidth {
		amounts[[16]byte(theirs[at:])] = [16]byte(theirs[at+16:])
	}
	agreed = make([]sharedEdge, 0, len(group))
	for _, one := range group {
		ours := byTag(own).at(one.tag)
		tag, amount := [16]byte(ours), [16]byte(ours[16:])
		theirs, known := amounts[tag]
		delete(amounts, tag) // what remains is only there
		switch {
		case leftOut(amount) || known && leftOut(theirs):
			counts.LeftOut++
		case !known:
			counts.OnlyHere++
		case amount != theirs:
			counts.AmountsDiffer++
		default:
			agreed = append(agreed, sharedEdge{tag, s.Ledger.Edges[one.edge]})
			continue
		}
		if e := s.Ledger.Edges[one.edge]; e.Destination.Bank == s.Ledger.Bank && !e.LeftOut {
			dropped = append(dropped, one.edge)
		}
	}
	for at := 0; at < len(theirs); at += tagWidth {
		amount, remains := amounts[[16]byte(theirs[at:])]
		switch {
		case remains && leftOut(amount):
			counts.LeftOut++
		case remains:
			counts.OnlyThere++
		}
	}
	slices.SortFunc(agreed, func(a, b sharedEdge) int { return bytes.Compare(a.tag[:], b.tag[:]) })
	counts.Agreed = len(agreed)
	return agreed, dropped, counts
}

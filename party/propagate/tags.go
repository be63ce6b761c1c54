package propagate

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"

	"riskprop/crypto/seal"
	"riskprop/party"
	"riskprop/party/ledger"
	"riskprop/party/parallel"
)

// tagWidth is the combined size in bytes of an edge's two 16-byte keyed tags. The first, the pair
// tag, is computed from the period, source and destination. The second, the amount tag, also
// depends on the amount. If the rules exclude the edge, the amount tag is zero, so that the peer
// excludes the edge too. Otherwise, a margin entry uses marginTag as its amount tag.
const tagWidth = 32

// isLeftOut reports whether an amount tag marks its edge as excluded by the rules.
func isLeftOut(tag [16]byte) bool { return tag == [16]byte{} }

// marginTag returns the amount tag of a margin entry (payments booked just outside the period).
func marginTag() [16]byte { return [16]byte{15: 1} }

// peerOf returns the member on the other side of one of the party's edges; see
// [ledger.Ledger.Peer].
func (s *setup) peerOf(edge ledger.Edge) int {
	peer, ok := s.Roster.Index(s.Ledger.Peer(edge))
	if !ok {
		// Unreachable: bank names were checked against the roster when the ledger was read.
		panic("propagate: an edge of a bank that is not a member")
	}
	return peer
}

// stride is the batch size for parallel loops.
const stride = 1 << 12

// sharedEntries returns the ledger entries to be matched with other banks. They are in ledger
// order, like the party's own tags.
func (s *setup) sharedEntries() shared {
	n := s.Ledger.Entries()
	entries, peers := make([][]uint32, n/stride+1), make([][]uint8, n/stride+1)
	parallel.Ranges(n, stride, func(from, to int) {
		var part shared
		for i, e := range s.Ledger.SharedOf(int(s.Manifest.Periods), from, to) {
			part.entries = append(part.entries, uint32(i))
			part.peers = append(part.peers, uint8(s.peerOf(e)))
		}
		entries[from/stride], peers[from/stride] = part.entries, part.peers
	})
	return shared{slices.Concat(entries...), slices.Concat(peers...)}
}

// shared lists the ledger entries to be matched with other banks. peers[i] is the other member for
// entries[i].
type shared struct {
	entries []uint32
	peers   []uint8
}

// putTags computes the tags of all.entries and writes them to own.
func (s *setup) putTags(own tags, secrets *party.Secrets, all shared) {
	keys := make([][32]byte, s.n)
	for peer := range keys {
		keys[peer] = secrets.Shared(peer, "edges")
	}
	parallel.Ranges(len(all.entries), stride, func(from, to int) {
		taggers := make([]tagger, s.n)
		for i := from; i < to; i++ {
			entry, t := int(all.entries[i]), &taggers[all.peers[i]]
			if t.Tagger == nil {
				t.Tagger = seal.NewTagger(keys[all.peers[i]])
			}
			t.put(own.at(i), s.Ledger.Rules.Canonical(s.Ledger.Entry(entry)), entry >= s.Ledger.Len())
		}
	})
}

// tagger computes the tags for one peer.
type tagger struct {
	*seal.Tagger
	text []byte // scratch buffer for tag inputs, reused to avoid allocations
}

func (t *tagger) part(text string) []byte {
	t.text = append(t.text, text...)
	return t.text[len(t.text)-len(text):]
}

// put writes both tags of edge to dst, which must be zeroed.
func (t *tagger) put(dst []byte, edge ledger.Edge, margin bool) {
	amount := edge.Amount.Bytes()
	t.text = binary.BigEndian.AppendUint64(append(t.text[:0], amount[:]...), uint64(edge.Period))
	money, period := t.text[:len(amount)], t.text[len(amount):]
	*(*[16]byte)(dst) = t.Tag(t.part("edge"), period, t.part(edge.Source.Bank), t.part(edge.Source.ID),
		t.part(edge.Destination.Bank), t.part(edge.Destination.ID))
	switch {
	case edge.LeftOut:
	case margin:
		*(*[16]byte)(dst[16:]) = marginTag()
	default:
		*(*[16]byte)(dst[16:]) = t.Tag(t.part("amount"), dst[:16], money)
	}
}

// tags holds the concatenated tags of ledger entries, tagWidth bytes per entry.
type tags []byte

func (t tags) at(i int) []byte { return t[i*tagWidth : (i+1)*tagWidth] }

// taggedEntry pairs a ledger entry's index with its index in the party's own tags.
type taggedEntry struct {
	prefix     uint64 // first 8 tag bytes, which nearly always decide the sort order
	entry, tag uint32
}

// sortedFor returns the entries shared with peer, sorted by tag. This order reveals nothing about
// the ledger, and is the same at both banks for the entries that both list.
func (t tags) sortedFor(peer int, all shared) []taggedEntry {
	group := parallel.Collect(len(all.entries), stride, func(from, to int, add func(taggedEntry)) {
		for i := from; i < to; i++ {
			if int(all.peers[i]) == peer {
				add(taggedEntry{binary.BigEndian.Uint64(t.at(i)), all.entries[i], uint32(i)})
			}
		}
	})
	parallel.Sort(group, func(a, b taggedEntry) int {
		if a.prefix != b.prefix {
			return cmp.Compare(a.prefix, b.prefix)
		}
		return bytes.Compare(t.at(int(a.tag)), t.at(int(b.tag)))
	})
	return group
}

// gather concatenates the tags of the entries in group.
func (t tags) gather(group []taggedEntry) []byte {
	picked := make(tags, len(group)*tagWidth)
	parallel.Ranges(len(group), stride, func(from, to int) {
		for i := from; i < to; i++ {
			copy(picked.at(i), t.at(int(group[i].tag)))
		}
	})
	return picked
}

// PeerCounts counts the edges between this bank and a peer by matching outcome. An edge is the sum
// of all transactions with the same source, destination and period.
type PeerCounts struct {
	Peer          string
	Accounts      int // accounts announced by the peer; an upper bound on the scores opened for it
	Agreed        int // edges that both banks list with the same amount
	OnlyHere      int // edges that only this bank lists
	OnlyThere     int // edges that only the peer lists
	AmountsDiffer int // edges that both list with different amounts
	LeftOut       int // edges that either bank excludes under the session's rules
}

func (c PeerCounts) String() string {
	text := fmt.Sprintf("%d agreed, %d only here, %d only there, %d with different amounts",
		c.Agreed, c.OnlyHere, c.OnlyThere, c.AmountsDiffer)
	if c.LeftOut > 0 {
		text += fmt.Sprintf(", %d excluded by the rules", c.LeftOut)
	}
	return text
}

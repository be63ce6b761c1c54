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

// stride is the number of entries that a processor takes at a time.
const stride = 1 << 12

// sharedEntries lists the entries with other banks, in the order of the ledger and of the party's
// own tags.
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

// shared are the entries of the ledger that have tags, and the member on the other side of each.
type shared struct {
	entries []uint32
	peers   []uint8
}

// putTags computes the tags of entries.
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
	text []byte // holds the parts of a tag, which would otherwise be allocated one by one
}

func (t *tagger) part(text string) []byte {
	t.text = append(t.text, text...)
	return t.text[len(t.text)-len(text):]
}

// put writes both tags of an entry to zeroed bytes.
func (t *tagger) put(to []byte, edge ledger.Edge, margin bool) {
	amount := edge.Amount.Bytes()
	t.text = binary.BigEndian.AppendUint64(append(t.text[:0], amount[:]...), uint64(edge.Period))
	money, period := t.text[:len(amount)], t.text[len(amount):]
	*(*[16]byte)(to) = t.Tag(t.part("edge"), period, t.part(edge.Source.Bank), t.part(edge.Source.ID),
		t.part(edge.Destination.Bank), t.part(edge.Destination.ID))
	switch {
	case edge.LeftOut:
	case margin:
		*(*[16]byte)(to[16:]) = marginTag()
	default:
		*(*[16]byte)(to[16:]) = t.Tag(t.part("amount"), to[:16], money)
	}
}

// tags are those of some entries.
type tags []byte

func (t tags) at(i int) []byte { return t[i*tagWidth : (i+1)*tagWidth] }

// listed is an entry of the ledger, with the position of its tags among the party's own.
type listed struct {
	prefix     uint64 // of the tags, which nearly always decides the order
	entry, tag uint32
}

// sortedFor returns the entries with a peer in the order of their tags. That order reveals nothing
// about the ledger, and both banks have their common pairs in it.
func (t tags) sortedFor(peer int, all shared) []listed {
	group := parallel.Collect(len(all.entries), stride, func(from, to int, add func(listed)) {
		for i := from; i < to; i++ {
			if int(all.peers[i]) == peer {
				add(listed{binary.BigEndian.Uint64(t.at(i)), all.entries[i], uint32(i)})
			}
		}
	})
	parallel.Sort(group, func(a, b listed) int {
		if a.prefix != b.prefix {
			return cmp.Compare(a.prefix, b.prefix)
		}
		return bytes.Compare(t.at(int(a.tag)), t.at(int(b.tag)))
	})
	return group
}

// of returns the tags of some entries.
func (t tags) of(group []listed) []byte {
	picked := make(tags, len(group)*tagWidth)
	parallel.Ranges(len(group), stride, func(from, to int) {
		for i := from; i < to; i++ {
			copy(picked.at(i), t.at(int(group[i].tag)))
		}
	})
	return picked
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
		text += fmt.Sprintf(", %d excluded by the rules", c.LeftOut)
	}
	return text
}

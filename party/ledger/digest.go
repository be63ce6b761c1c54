package ledger

import (
	"crypto/sha256"
	"encoding/binary"
	"hash"
	"math"
	"slices"
	"sync"

	"riskprop/party/parallel"
)

// cachedDigest caches a compact ledger's digest. It is valid only for the ledger that owner points
// to, because copies share the cache but may have been modified.
type cachedDigest struct {
	owner *Ledger
	once  sync.Once
	value [32]byte
}

// Digest returns the SHA-256 of an injective encoding of the bank, its accounts, edges and margin.
// It is independent of the input files' formatting. A compact ledger caches the result.
func (l *Ledger) Digest() [32]byte {
	if l.graph == nil || l.graph.digest.owner != l {
		return l.digest()
	}
	cached := l.graph.digest
	cached.once.Do(func() { cached.value = l.digest() })
	return cached.value
}

func (l *Ledger) digest() [32]byte {
	h := sha256.New()
	if l.HasPrivate() { // a distinct prefix keeps the encoding injective
		h.Write(appendText(nil, "riskprop sent scores 1"))
		hashList(h, len(l.Accounts), func(b []byte, i int) []byte {
			return binary.BigEndian.AppendUint64(b, math.Float64bits(l.Accounts[i].Sent()))
		})
	}
	h.Write(appendText(appendText(nil, "riskprop ledger 1"), l.Bank))
	hashList(h, len(l.Accounts), func(b []byte, i int) []byte {
		return binary.BigEndian.AppendUint64(appendText(b, l.Accounts[i].ID), math.Float64bits(l.Accounts[i].Score))
	})
	hashList(h, l.Len(), func(b []byte, i int) []byte { return appendEdge(b, l.Entry(i)) })
	if margin := l.Entries() - l.Len(); margin > 0 {
		hashList(h, margin, func(b []byte, i int) []byte { return appendEdge(b, l.Entry(l.Len()+i)) })
	}
	return [32]byte(h.Sum(nil))
}

// hashList writes n to h, followed by the encodings of elements 0 to n-1. It calls encode
// concurrently.
func hashList(h hash.Hash, n int, encode func(b []byte, i int) []byte) {
	const piece, ahead = 1024, 8
	h.Write(binary.BigEndian.AppendUint64(nil, uint64(n)))
	var buffers [ahead + 1][]byte // one buffer is hashed while the others are filled
	for _, encoded := range parallel.Ordered((n+piece-1)/piece, ahead, func(k int) []byte {
		from, to := k*piece, min(n, (k+1)*piece)
		b := encode(buffers[k%len(buffers)][:0], from)
		b = slices.Grow(b, len(b)*(to-from))
		for i := from + 1; i < to; i++ {
			b = encode(b, i)
		}
		buffers[k%len(buffers)] = b
		return b
	}) {
		h.Write(encoded)
	}
}

func appendEdge(b []byte, e Edge) []byte {
	b = binary.BigEndian.AppendUint64(b, uint64(e.Period))
	b = appendText(appendText(b, e.Source.Bank), e.Source.ID)
	b = appendText(appendText(b, e.Destination.Bank), e.Destination.ID)
	amount := e.Amount.Bytes()
	b = append(b, amount[:]...)
	if e.LeftOut {
		return append(b, 1)
	}
	return append(b, 0)
}

func appendText(b []byte, text string) []byte {
	return append(binary.BigEndian.AppendUint64(b, uint64(len(text))), text...)
}

package modular

import (
	"encoding/binary"
	"fmt"
	"math/big"
	"sync/atomic"
)

// Ring is the ring of integers modulo an odd m > 1 of up to [MaxBits] bits. It is immutable and
// safe for concurrent use.
type Ring struct {
	m       *big.Int
	words   []uint64 // m as 64-bit words, least significant first
	width   int
	context *context
	// root is the ring modulo N if m = N², and nil otherwise. A residue modulo N² is stored as two
	// numbers (see pairs.go). The first number can be used directly as a residue of root.
	root *Ring
}

// NewRing returns the ring of integers modulo m. It panics if m is even, below 3 or longer than
// [MaxBits]. It does not retain m.
func NewRing(m *big.Int) *Ring { return newRing(m, selected()) }

// newRing is like NewRing but uses engine e.
func newRing(m *big.Int, e *engine) *Ring {
	require(validModulus(m), "modulus must be odd, at least 3 and at most %d bits long", MaxBits)
	root := rootOf(m)
	if root == nil {
		return ringOf(m, ringContext(e.forBits(m.BitLen()), m, m.BitLen()))
	}
	e = e.forBits(root.BitLen())
	r := ringOf(m, pairContext(e, root))
	r.root = ringOf(root, ringContext(e, root, root.BitLen()+spareBits))
	return r
}

func ringOf(m *big.Int, c *context) *Ring {
	return &Ring{
		m: new(big.Int).Set(m), words: wordsOf(make([]uint64, c.words), m), width: (m.BitLen() + 7) / 8, context: c,
	}
}

// Width returns the length of an encoded residue in bytes, which is the length of m.
func (r *Ring) Width() int { return r.width }

func (r *Ring) same(q *Ring) bool {
	return r == q || (r.m.Cmp(q.m) == 0 && r.context.e.name == q.context.e.name)
}

// Vector returns a vector of the values reduced modulo m. The values may be negative and of any
// size. It panics if a value is nil.
func (r *Ring) Vector(values []*big.Int) *Vector {
	requireAll(values, present, "value %d is nil")
	return r.fill(len(values), cheapPacks, 1, func(w *worker, out []uint64, at int) {
		z := w.take(1)
		for l := range w.e.lanes {
			w.setBase(z, l, values[min(at+l, len(values)-1)], r.m)
		}
		w.toMontgomery(z)
		w.store(out, z)
	})
}

// Decode decodes residues in the fixed-width big-endian encoding that [Vector.Append] produces.
// Every vector has exactly one encoding. Decode returns [ErrLength] if the length of blob is not a
// multiple of [Ring.Width], and an [ElementError] with [ErrRange] for the first residue that is not
// below m. The running time can depend on the residues. Decode does not retain blob.
func (r *Ring) Decode(blob []byte) (*Vector, error) {
	if len(blob)%r.width != 0 {
		return nil, fmt.Errorf("modular: decode %d bytes with residues of %d: %w", len(blob), r.width, ErrLength)
	}
	n := len(blob) / r.width
	var bad atomic.Int64 // lowest index of an out-of-range residue, or n if there is none
	bad.Store(int64(n))
	v := r.fill(n, cheapPacks, 1, func(w *worker, out []uint64, at int) {
		z := w.take(1)
		for l := range w.e.lanes {
			i := min(at+l, n-1)
			setBytes(w.value, blob[i*r.width:][:r.width])
			if !below(w.value, r.words) {
				storeMin(&bad, int64(i))
			}
			w.setLane(z, l, w.value)
		}
		w.toMontgomery(z)
		w.store(out, z)
	})
	if i := int(bad.Load()); i < n {
		return nil, &ElementError{Index: i, Err: ErrRange}
	}
	return v, nil
}

// storeMin atomically sets x to the smaller of x and value.
func storeMin(x *atomic.Int64, value int64) {
	for old := x.Load(); value < old; old = x.Load() {
		if x.CompareAndSwap(old, value) {
			return
		}
	}
}

// setBytes converts a big-endian byte string to 64-bit words, least significant word first. The
// destination slice must be long enough.
func setBytes(words []uint64, bytes []byte) {
	clear(words)
	for k := 0; len(bytes) > 0; k++ {
		last := max(0, len(bytes)-8)
		if len(bytes) >= 8 {
			words[k] = binary.BigEndian.Uint64(bytes[last:])
		} else {
			for _, b := range bytes {
				words[k] = words[k]<<8 | uint64(b)
			}
		}
		bytes = bytes[:last]
	}
}

// putBytes is the inverse of setBytes.
func putBytes(bytes []byte, words []uint64) {
	for k := 0; len(bytes) > 0; k++ {
		last := max(0, len(bytes)-8)
		if len(bytes) >= 8 {
			binary.BigEndian.PutUint64(bytes[last:], words[k])
		} else {
			for i := range bytes {
				bytes[i] = byte(words[k] >> (8 * (len(bytes) - 1 - i)))
			}
		}
		bytes = bytes[:last]
	}
}

// below reports whether x < y. Both have the same number of words, least significant first.
func below(x, y []uint64) bool {
	for i := len(x) - 1; i >= 0; i-- {
		if x[i] != y[i] {
			return x[i] < y[i]
		}
	}
	return false
}

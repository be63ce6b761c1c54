package modular

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math/big"
	"slices"
)

// Codec encodes residues modulo a square N² for another process that goes on computing with them.
// They stay in Montgomery form, which saves the multiplications of [Vector.Append] and
// [Ring.Decode].
//
// With the radix 2^r, a residue x is two big-endian numbers a and b below 2N, each of the size of
// 2N, such that a + b·N ≡ x·2^r. So a residue has several encodings, and none of them is fit for
// hashing or comparing. A Codec is immutable and safe for concurrent use.
type Codec struct {
	ring    *Ring
	limit   []byte  // 2N
	in, out *Vector // the factors from and to the radix; nil if it is the ring's own
}

// room has space for a big-endian number of a pair, and for a word at its highest digit. On all
// paths a digit lies within the eight bytes from its lowest bit on.
type room [MaxBits/16 + 128]byte

// Radix returns the r for which a [Codec] of this ring multiplies nothing. It depends on the path.
// Radix panics unless the modulus is a square.
func (r *Ring) Radix() int {
	require(r.root != nil, "the modulus is not a square")
	return r.context.e.digitBits * r.context.digits / 2
}

// Codec returns the codec for a radix. Any other than [Ring.Radix] costs one multiplication for
// each residue. Codec panics unless the modulus is a square.
func (r *Ring) Codec(radix int) *Codec {
	shift := r.Radix() - radix
	c := &Codec{ring: r, limit: new(big.Int).Lsh(r.root.m, 1).Bytes()}
	if shift != 0 {
		power := func(e int) *Vector {
			return r.Vector([]*big.Int{new(big.Int).Exp(big.NewInt(2), big.NewInt(int64(e)), r.m)})
		}
		c.in, c.out = power(shift), power(-shift)
	}
	return c
}

// Width returns the length of an encoded residue in bytes.
func (c *Codec) Width() int { return 2 * len(c.limit) }

// Append appends all residues to dst, and returns the extended slice. It panics if v has another
// ring. It is constant-time.
func (c *Codec) Append(dst []byte, v *Vector) []byte {
	require(c.ring.same(v.ring), "encode a vector of another ring")
	dst = slices.Grow(dst, v.n*c.Width())
	room, bits := new(room), uint(c.ring.context.e.digitBits)
	for number := range slices.Chunk(v.scaled(c.out).words, c.ring.context.digits/2) {
		var lower uint64
		for d, digit := range number {
			at := uint(d) * bits
			binary.BigEndian.PutUint64(room[len(room)-8-int(at/8):], digit<<(at%8)|lower>>(bits-at%8))
			lower = digit
		}
		dst = append(dst, room[len(room)-len(c.limit):]...)
	}
	return dst
}

// Decode decodes what [Codec.Append] has encoded with the same modulus and radix, on any path. It
// returns [ErrLength] if the length of blob is not a multiple of [Codec.Width], and an
// [ElementError] with [ErrRange] for the first residue with a number that is not below 2N. The
// running time can depend on the residues. Decode does not retain blob.
func (c *Codec) Decode(blob []byte) (*Vector, error) {
	if len(blob)%c.Width() != 0 {
		return nil, fmt.Errorf("modular: decode %d bytes with residues of %d: %w", len(blob), c.Width(), ErrLength)
	}
	v, context := c.ring.empty(len(blob)/c.Width()), c.ring.context
	room := new(room)
	bits := uint(context.e.digitBits)
	mask := context.mask()
	size := context.digits / 2
	for i := range 2 * v.n {
		encoded, number := blob[i*len(c.limit):][:len(c.limit)], v.words[i*size:][:size]
		if bytes.Compare(encoded, c.limit) >= 0 {
			return nil, &ElementError{Index: i / 2, Err: ErrRange}
		}
		copy(room[len(room)-len(encoded):], encoded)
		for d := range number {
			at := uint(d) * bits
			number[d] = binary.BigEndian.Uint64(room[len(room)-8-int(at/8):]) >> (at % 8) & mask
		}
	}
	return v.scaled(c.in), nil
}

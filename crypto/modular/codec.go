package modular

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math/big"
	"slices"
)

// Codec encodes residues modulo a square N² for further computation in another process. They stay
// in Montgomery form, which avoids the conversions in [Vector.Append] and [Ring.Decode].
//
// With Montgomery radix 2^r, a residue x is encoded as two big-endian numbers a, b < 2N such that
// a+b·N ≡ x·2^r. Each is padded to the length of 2N. The encoding is not unique, so it is
// unsuitable for hashing or comparison. A Codec is immutable and safe for concurrent use.
type Codec struct {
	ring    *Ring
	limit   []byte  // 2N in big-endian form: the exclusive bound on encoded numbers
	in, out *Vector // radix conversion factors for decoding and encoding; nil for the ring's native radix
}

// numberBuffer holds one of the two big-endian numbers that encode a residue. It has extra space at
// the front so that every digit, including the most significant, can be accessed as a 64-bit word.
// On every backend, a digit spans at most eight bytes.
type numberBuffer [MaxBits/16 + 128]byte

// Radix returns the base-2 logarithm of the ring's native Montgomery radix, for which a [Codec]
// needs no conversion. It depends on the backend. Radix panics unless the modulus is a square.
func (r *Ring) Radix() int {
	require(r.root != nil, "the modulus is not a square")
	return r.context.e.digitBits * r.context.digits / 2
}

// Codec returns a codec for the Montgomery radix 2^radix. If radix differs from [Ring.Radix],
// encoding and decoding each cost one multiplication per residue. Codec panics unless the modulus
// is a square.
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

// Append appends the encoding of v to dst and returns the extended slice. It panics if v belongs to
// a different ring. It runs in constant time.
func (c *Codec) Append(dst []byte, v *Vector) []byte {
	require(c.ring.same(v.ring), "encode a vector of another ring")
	dst = slices.Grow(dst, v.n*c.Width())
	buf, bits := new(numberBuffer), uint(c.ring.context.e.digitBits)
	for number := range slices.Chunk(v.scaled(c.out).words, c.ring.context.digits/2) {
		var lower uint64
		for d, digit := range number {
			at := uint(d) * bits
			binary.BigEndian.PutUint64(buf[len(buf)-8-int(at/8):], digit<<(at%8)|lower>>(bits-at%8))
			lower = digit
		}
		dst = append(dst, buf[len(buf)-len(c.limit):]...)
	}
	return dst
}

// Decode decodes the output of [Codec.Append]. The encoder must have used the same modulus and
// radix, but may have used any backend. Decode returns [ErrLength] if len(blob) is not a multiple
// of [Codec.Width], and an [ElementError] with [ErrRange] for the first residue that contains a
// number >= 2N. The running time can depend on the residues. Decode does not retain blob.
func (c *Codec) Decode(blob []byte) (*Vector, error) {
	if len(blob)%c.Width() != 0 {
		return nil, fmt.Errorf("modular: decode %d bytes with residues of %d: %w", len(blob), c.Width(), ErrLength)
	}
	v, context := c.ring.empty(len(blob)/c.Width()), c.ring.context
	buf := new(numberBuffer)
	bits := uint(context.e.digitBits)
	mask := context.mask()
	size := context.digits / 2
	for i := range 2 * v.n {
		encoded, number := blob[i*len(c.limit):][:len(c.limit)], v.words[i*size:][:size]
		if bytes.Compare(encoded, c.limit) >= 0 {
			return nil, &ElementError{Index: i / 2, Err: ErrRange}
		}
		copy(buf[len(buf)-len(encoded):], encoded)
		for d := range number {
			at := uint(d) * bits
			number[d] = binary.BigEndian.Uint64(buf[len(buf)-8-int(at/8):]) >> (at % 8) & mask
		}
	}
	return v.scaled(c.in), nil
}

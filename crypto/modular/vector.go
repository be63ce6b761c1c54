package modular

import (
	"math/big"
	"slices"
)

// Vector is an immutable sequence of residues of one [Ring], stored contiguously in Montgomery
// form. The size of a residue depends on the backend:
//
//   - adx, a64 and portable round the modulus length up to a multiple of 64 bits, plus up to two
//     words if the modulus is a square.
//   - ifma adds a few spare bits, rounds up to a multiple of 520 bits (1,040 for a square), and
//     stores 52-bit digits in 64-bit words: 640 bytes for a 4,096-bit modulus.
//   - avx2 stores 56-bit digits: 592 bytes for a 4,096-bit modulus.
type Vector struct {
	ring  *Ring
	n     int
	words []uint64 // n consecutive residues; may be shared with other vectors or a Buffer
}

// Len returns the number of residues.
func (v *Vector) Len() int { return v.n }

// residue returns the digits of residue i.
func (v *Vector) residue(i int) []uint64 { return v.residues(i, i+1) }

// residues returns the digits of the residues with indices in [from, to).
func (v *Vector) residues(from, to int) []uint64 {
	n := v.ring.context.digits
	return v.words[from*n : to*n : to*n]
}

// At returns a copy of residue i, in [0, m). It panics if i is out of range. [Vector.Ints] is
// faster if all residues are needed. At is constant-time to the same extent as [Vector.Ints].
func (v *Vector) At(i int) *big.Int {
	require(0 <= i && i < v.n, "index %d outside a vector of %d", i, v.n)
	return v.Slice(i, i+1).Ints()[0]
}

// Ints returns copies of all residues, each in [0, m). It is constant-time like [Vector.Append],
// except that the lengths of the results can be observed.
func (v *Vector) Ints() []*big.Int {
	out := make([]*big.Int, v.n)
	v.convert(func(w *worker, z []uint64, l, i int) { out[i] = w.number(z, l) })
	return out
}

// Append appends all residues to dst, each as [Ring.Width] big-endian bytes, and returns the
// extended slice. [Ring.Decode] is its inverse. Neither running time nor memory accesses depend on
// the values.
func (v *Vector) Append(dst []byte) []byte {
	start, width := len(dst), v.ring.width
	dst = slices.Grow(dst, width*v.n)[:start+width*v.n]
	v.convert(func(w *worker, z []uint64, l, i int) {
		w.lane(w.value, z, l)
		putBytes(dst[start+i*width:][:width], w.value)
	})
	return dst
}

// convert converts the residues out of Montgomery form, one pack at a time, and calls visit for
// each residue. During the call, lane l of z holds residue i.
func (v *Vector) convert(visit func(w *worker, z []uint64, l, i int)) {
	v.ring.context.eachPack(v.n, cheapPacks, 1, func(w *worker, from, to int) {
		z := w.take(1)
		w.load(z, v.residues(from, to))
		w.fromMontgomery(z)
		for i := from; i < to; i++ {
			visit(w, z, i-from, i)
		}
	})
}

// Slice returns the residues with indices in [from, to). The result shares memory with v. Slice
// panics unless 0 <= from <= to <= v.Len().
func (v *Vector) Slice(from, to int) *Vector {
	require(0 <= from && from <= to && to <= v.n, "slice %d:%d of a vector of %d", from, to, v.n)
	return &Vector{ring: v.ring, n: to - from, words: v.residues(from, to)}
}

// Select returns the residues at the given positions, in that order. Positions can be repeated. It
// panics if a position is out of range.
func (v *Vector) Select(index []int) *Vector {
	out := v.ring.empty(len(index))
	for k, i := range index {
		require(0 <= i && i < v.n, "index %d outside a vector of %d", i, v.n)
		copy(out.residue(k), v.residue(i))
	}
	return out
}

// Concat returns the concatenation of vs. It panics if vs is empty or the vectors belong to
// different rings.
func Concat(vs ...*Vector) *Vector {
	require(len(vs) > 0, "concat needs at least one vector")
	n := 0
	for _, v := range vs {
		require(v.ring.same(vs[0].ring), "concat of vectors of different rings")
		n += v.n
	}
	out, at := vs[0].ring.empty(n), 0
	for _, v := range vs {
		out.set(at, v)
		at += v.n
	}
	return out
}

// empty allocates a vector of n residues for the caller to fill in.
func (r *Ring) empty(n int) *Vector {
	return &Vector{ring: r, n: n, words: make([]uint64, n*r.context.digits)}
}

// set copies the residues of w to v, starting at the given position.
func (v *Vector) set(at int, w *Vector) { copy(v.residues(at, at+w.n), w.words) }

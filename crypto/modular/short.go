package modular

import (
	"math/big"
	"math/bits"
)

// Modulo N², an invertible residue stored as the pair (a, b) (see pairs.go) factors as a·(1 + c·N),
// where c = b/a mod N. Multiplying by the half-length ("short") number a takes two products instead
// of a full pair's three, and the factors 1 + c·N are multiplied by summing their values of c:
//
//	∏ a·(1 + c·N) ≡ (∏ a)·(1 + N·Σc)
//
// Computing c needs an inversion, so it is worthwhile only for fixed-base tables. A short table
// entry stores a in its first half and -c·R² mod N in its second. Because of the negation, the
// quotient-subtraction step can accumulate the sum, and one reduction gives Σc in Montgomery form.

// shorten converts the table entries of comb c to short form in place, and reports whether it did.
// The entries must be invertible and stored as pairs, and N must be long enough for Σc to be
// reduced; otherwise they are left unchanged.
func shorten(entries *Vector, c comb) bool {
	root := entries.ring.root
	if root == nil || root.m.BitLen() < c.depth+bits.Len(uint(c.blocks))+3 {
		return false
	}
	n := root.context.digits
	a, b := root.empty(entries.n), root.empty(entries.n)
	for i := range entries.n {
		copy(a.residue(i), entries.residue(i)[:n])
		copy(b.residue(i), entries.residue(i)[n:])
	}
	inverses, err := a.Inverse()
	if err != nil {
		return false
	}
	minusR := new(big.Int).Lsh(big.NewInt(-1), uint(n*root.context.e.digitBits))
	b = b.Mul(inverses).scaled(root.Vector([]*big.Int{minusR}))
	for i := range entries.n {
		copy(entries.residue(i)[n:], b.residue(i))
	}
	return true
}

// mulShort multiplies z by the first half of a short entry.
func (w *worker) mulShort(z, entry []uint64) {
	s, n := &w.e.steps, len(z)/2
	t, sum, work := s.memory(&w.ops)
	s.product(sum, z[n:], entry[:n], work)
	s.product(t, z[:n], entry[:n], work)
	s.reducePair(z, t, sum, 0, &w.ops)
}

// lazySums is the number of short entries that addShort accumulates between carry propagations.
const lazySums = 32

// addShort accumulates the second half of a short entry in total. For block 0 it first doubles
// total, to match the squaring of the running product that precedes that block.
func (w *worker) addShort(total, entry []uint64, block int) {
	s, shift := &w.e.steps, uint64(0)
	if block%lazySums == 0 {
		digits := w.ops.t[:w.size]
		s.carry(digits, total)
		s.load(total, digits)
	}
	if block == 0 {
		shift = 1
	}
	s.subtract(total, entry[len(entry)/2:], w.offset, shift)
}

// mulTotal multiplies z by 1 + N·Σc, where total is the sum accumulated by addShort. It overwrites
// total and uses factor as scratch space.
func (w *worker) mulTotal(z, total, factor []uint64) {
	s, n := &w.e.steps, len(z)/2
	_, _, work := s.memory(&w.ops)
	s.carry(factor, total)
	s.load(total, factor)
	// w.one[:n] is R mod N, which the reduction divides out, so this adds w.one[n:] to the result.
	s.add(total, w.one[:n], w.one[n:], work)
	s.reduce(factor[n:], total, &w.ops)
	copy(factor, w.one[:n])
	w.mul(z, z, factor)
}

package modular

import (
	"math/big"
	"math/bits"
)

// Modulo N², a unit with the pair (a, b) is a·(1 + c·N), where c = b/a mod N. Multiplying by the
// short number a takes two products where a pair takes three, and the other factors multiply by
// adding their c:
//
//	∏ a·(1 + c·N) ≡ (∏ a)·(1 + N·Σc)
//
// Finding c takes an inversion, so this pays only for the table of a fixed base. Its short entries
// have a in the first half, and -c·R² mod N in the second: the step that subtracts quotients then
// adds them up, and one reduction gives Σc in Montgomery form.

// shorten turns entries of a comb into short entries. It reports false and leaves them alone unless
// they are pairs and units, and N is long enough for their sum to be reduced.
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

// lazySums is the number of short entries that can be added to columns without carrying.
const lazySums = 32

// addShort adds the second half of a short entry to the columns of total. The entry of block 0
// follows a squaring, so total is doubled first.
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

// mulTotal multiplies z by 1 + N·Σc, given the total of addShort. It overwrites total and factor.
func (w *worker) mulTotal(z, total, factor []uint64) {
	s, n := &w.e.steps, len(z)/2
	_, _, work := s.memory(&w.ops)
	s.carry(factor, total)
	s.load(total, factor)
	s.add(total, w.one[:n], w.one[n:], work) // the first half is R, so this adds the second
	s.reduce(factor[n:], total, &w.ops)
	copy(factor, w.one[:n])
	w.mul(z, z, factor)
}

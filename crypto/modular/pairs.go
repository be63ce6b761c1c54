package modular

import "math/big"

// A residue x modulo a square N² is stored as a pair (a, b) of numbers modulo N, with
// x·R ≡ a + b·N. That is Montgomery form to the base N (Dorais and Klyve, "A Wieferich prime search
// up to 6.7·10^15", 2011). A product takes three products and two reductions of the size of N, where
// a product of residues of full size takes four of each:
//
//	(a + b·N)·(c + d·N) ≡ a·c + (a·d + b·c)·N
//	a·c + q·N = z·R                                   q is the quotient of the reduction
//	(a·c + s·N)/R ≡ z + (s - q)/R·N
//
// The reduction of s - q adds a multiple of N that is at least R, so that nothing is negative. It is
// stored as offset, which is that multiple minus R-1.
//
// R is at least 16·N, and a and b stay below 2N. Since a is an integer and not a residue, whoever
// subtracts N from it must add 1 to b.

// spareBits is the length of R beyond that of N.
const spareBits = 4

// ofPairs returns an engine for residues that are pairs.
func (e *engine) ofPairs() *engine {
	p, s := *e, e.steps
	p.pairs = true
	p.selectCost = 1.6 * e.selectCost // because products are faster
	p.digits = func(bits int) int { return 2 * e.digits(ceilDiv(bits, 2)+spareBits) }
	p.scratch = func(digits int) int { return (2*s.columns + 4) * digits / 2 * e.lanes }
	p.mul = func(z, x, y []uint64, o *operands) {
		n := len(z) / 2
		t, sum, work := s.memory(o)
		s.product(sum, x[:n], y[n:], work)
		s.add(sum, x[n:], y[:n], work)
		s.product(t, x[:n], y[:n], work)
		s.reducePair(z, t, sum, 0, o)
	}
	p.sqr = func(z, x []uint64, o *operands) {
		n := len(z) / 2
		t, sum, work := s.memory(o)
		s.product(sum, x[:n], x[n:], work)
		s.square(t, x[:n], work)
		s.reducePair(z, t, sum, 1, o)
	}
	p.shift = nil
	return &p
}

// memory divides the working memory for pairs into the columns of two numbers and the rest.
func (s *steps) memory(o *operands) (t, sum, work []uint64) {
	size := s.columns * len(o.m)
	return o.t[:size], o.t[size : 2*size], o.t[2*size:]
}

// reducePair sets z to (t + sum·2^shift·N)/R.
func (s *steps) reducePair(z, t, sum []uint64, shift uint64, o *operands) {
	n := len(z) / 2
	s.reduce(z[:n], t, o)
	s.subtract(sum, t[:n], o.offset, shift)
	s.reduce(z[n:], sum, o)
}

// split converts numbers below N², one in each lane, to pairs (a, b) with a + b·N ≡ x/R.
func (w *worker) split(z []uint64) {
	t, sum, _ := w.e.steps.memory(&w.ops)
	w.e.steps.load(t, z)
	clear(sum)
	w.e.steps.reducePair(z, t, sum, 0, &w.ops)
}

// join converts pairs from Montgomery form to numbers below N². The reductions give at most N and
// N+2, so a single subtraction is enough.
func (w *worker) join(z []uint64) {
	s, n := &w.e.steps, len(z)/2
	t, sum, work := s.memory(&w.ops)
	// load sets columns to x + above·R.
	load := func(t, x, above []uint64) {
		copy(work, x)
		clear(work[n : 2*n])
		copy(work[n:], above)
		s.load(t, work[:2*n])
	}
	load(t, z[:n], nil)
	s.reduce(z[:n], t, &w.ops)
	over := w.subtractModulus(z[:n])
	load(sum, z[n:], over[:w.e.lanes]) // R is 1 after the reduction
	s.subtract(sum, t[:n], w.ops.offset, 0)
	s.reduce(z[n:], sum, &w.ops)
	w.subtractModulus(z[n:])
	load(t, z[:n], nil)
	s.add(t, z[n:], w.m, work)
	s.carry(z, t)
}

// rootOf returns the root of a square, or nil.
func rootOf(m *big.Int) *big.Int {
	root := new(big.Int).Sqrt(m)
	if new(big.Int).Mul(root, root).Cmp(m) != 0 {
		return nil
	}
	return root
}

// pairContext returns a context for the ring modulo the square of root.
func pairContext(e *engine, root *big.Int) *context {
	square := new(big.Int).Mul(root, root)
	c := newContext(e.ofPairs(), square.BitLen())
	half := c.size / 2
	c.m, c.offset = c.m[:half], aligned(half)
	c.unpacked = c.unpacked[:len(c.unpacked)/2]
	words := make([]uint64, c.words)
	c.setLane(c.m, 0, wordsOf(words, root))
	c.k0[0] = -inverseOfWord(c.m[0]) & c.mask()
	r := new(big.Int).Lsh(big.NewInt(1), uint(e.digitBits*c.digits/2))
	offset := new(big.Int).Sub(big.NewInt(1), r)
	c.setLane(c.offset, 0, wordsOf(words, offset.Mod(offset, root)))
	// set sets a pack to R^power, as a pair.
	set := func(pack []uint64, power int64) {
		x := new(big.Int).Exp(r, big.NewInt(power), square)
		b, a := x.QuoRem(x, root, new(big.Int))
		c.setLane(pack[:half], 0, wordsOf(words, a))
		c.setLane(pack[half:], 0, wordsOf(words, b))
	}
	set(c.one, 1)
	set(c.toForm, 3)
	c.fillLanes()
	return c
}

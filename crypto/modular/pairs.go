package modular

import "math/big"

// A residue x modulo a square N² is stored as a pair (a, b) of numbers modulo N such that x·R ≡
// a+b·N, where R is the Montgomery radix. This is the Montgomery form written in base N (Dorais and
// Klyve, "A Wieferich prime search up to 6.7·10^15", 2011). Multiplying two pairs takes three
// multiplications and two reductions of N-sized numbers. Without pairs, it would cost as much as
// four multiplications and four reductions. With s = a·d + b·c:
//
//	(a + b·N)·(c + d·N) ≡ a·c + (a·d + b·c)·N
//	a·c + q·N = z·R                                   q is the quotient of the reduction
//	(a·c + s·N)/R ≡ z + (s - q)/R·N
//
// To keep s - q non-negative, a multiple of N that is at least R-1 is added before the reduction.
// The offset field stores that multiple minus.
//
// R is at least 16·N, and a and b stay below 2N. The exact value of a matters, not just a mod N, so
// code that subtracts N from a must add 1 to b.

// spareBits is the minimum number of bits, beyond the length of N, in each half of a pair. It
// ensures that the Montgomery radix R is at least 16·N.
const spareBits = 4

// ofPairs returns a variant of e that stores residues modulo a square as pairs.
func (e *engine) ofPairs() *engine {
	p, s := *e, e.steps
	p.pairs = true
	p.selectCost = 1.6 * e.selectCost // the unit of cost is one multiplication, which is faster for pairs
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

// memory splits o.t into two accumulators, t and sum, and scratch memory for the kernels.
func (s *steps) memory(o *operands) (t, sum, work []uint64) {
	size := s.columns * len(o.m)
	return o.t[:size], o.t[size : 2*size], o.t[2*size:]
}

// reducePair sets z to the pair that represents (t + sum·2^shift·N)/R mod N². It overwrites t and
// sum.
func (s *steps) reducePair(z, t, sum []uint64, shift uint64, o *operands) {
	n := len(z) / 2
	s.reduce(z[:n], t, o)
	s.subtract(sum, t[:n], o.offset, shift)
	s.reduce(z[n:], sum, o)
}

// split converts the number x < N² in each lane of z to a pair (a, b) with a + b·N ≡ x/R.
func (w *worker) split(z []uint64) {
	t, sum, _ := w.e.steps.memory(&w.ops)
	w.e.steps.load(t, z)
	clear(sum)
	w.e.steps.reducePair(z, t, sum, 0, &w.ops)
}

// join converts the pair in each lane of z from Montgomery form to an ordinary number below N².
// Montgomery reduction leaves a pair (a, b) with a <= N and b <= N+2, so each half needs one
// conditional subtraction of N.
func (w *worker) join(z []uint64) {
	s, n := &w.e.steps, len(z)/2
	t, sum, work := s.memory(&w.ops)
	// load sets t = x + above·R.
	load := func(t, x, above []uint64) {
		copy(work, x)
		clear(work[n : 2*n])
		copy(work[n:], above)
		s.load(t, work[:2*n])
	}
	load(t, z[:n], nil)
	s.reduce(z[:n], t, &w.ops)
	over := w.subtractModulus(z[:n])
	// Subtracting N from a pair's first half requires adding 1 to its second half. Add R instead of
	// 1, because the reduction divides by R.
	load(sum, z[n:], over[:w.e.lanes])
	s.subtract(sum, t[:n], w.ops.offset, 0)
	s.reduce(z[n:], sum, &w.ops)
	w.subtractModulus(z[n:])
	load(t, z[:n], nil)
	s.add(t, z[n:], w.m, work)
	s.carry(z, t)
}

// rootOf returns the square root of m, or nil if m is not a perfect square.
func rootOf(m *big.Int) *big.Int {
	root := new(big.Int).Sqrt(m)
	if new(big.Int).Mul(root, root).Cmp(m) != 0 {
		return nil
	}
	return root
}

// pairContext returns a context for arithmetic modulo root², with residues stored as pairs.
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
	// set stores R^power mod N² as a pair in lane 0 of pack.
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

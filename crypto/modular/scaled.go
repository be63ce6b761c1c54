package modular

import "math/big"

// A product of short table entries (see short.go) is kept as a scaled pair (a, b), with a < 2N and
// b < R. It represents the residue whose Montgomery form is a - b·N/R mod N². A short number a is
// the scaled pair (a, 0).
//
// The Montgomery multiplication of two short numbers modulo N gives x·y + q·N = z·R, so (z, q) is
// their product modulo N². That takes one N-sized multiplication and one reduction. Multiplying two
// scaled pairs takes three and two, with s = a·d + b·c and a·c + q·N = z·R:
//
//	(a - b·N/R)·(c - d·N/R)/R ≡ z - (q + s/R)·N/R
//
// Two entries thus cost seven N-sized operations, instead of four each.

// pairOfShorts sets x to the scaled pair for the product of the short numbers in the first halves
// of x and y.
func (w *worker) pairOfShorts(x, y []uint64) {
	s, n := &w.e.steps, len(x)/2
	t, _, work := s.memory(&w.ops)
	s.product(t, x[:n], y[:n], work)
	s.reduce(x[:n], t, &w.ops)
	copy(x[n:], t)
}

// mulScaled multiplies the scaled pair z by x. tops is the result of [Ring.topBitValues].
func (w *worker) mulScaled(z, x, tops []uint64) {
	s, n := &w.e.steps, len(z)/2
	sum, t, work := s.memory(&w.ops)
	s.product(sum, z[n:], x[:n], work)
	s.add(sum, z[:n], x[n:], work)
	s.product(t, z[:n], x[:n], work)
	w.reduceScaled(z, tops)
}

// sqrScaled squares the scaled pair z.
func (w *worker) sqrScaled(z, tops []uint64) {
	s, n := &w.e.steps, len(z)/2
	sum, t, work := s.memory(&w.ops)
	s.product(sum, z[n:], z[:n], work)
	clear(work[:n])
	s.subtract(sum, tops[:n], work[:n], 1) // doubles sum, and adds zero
	s.square(t, z[:n], work)
	w.reduceScaled(z, tops)
}

// reduceScaled completes a multiplication, given s in w's first accumulator and a·c in its second.
// It stores the resulting scaled pair in z.
//
// The reduced s/R is below 5N, but q can be almost R. To keep their sum below R/2 + 6N < R, the top
// bit of q is replaced with its value modulo N. That bit is secret, so the value is selected in
// constant time.
func (w *worker) reduceScaled(z, tops []uint64) {
	s, n := &w.e.steps, len(z)/2
	sum, t, work := s.memory(&w.ops)
	s.reduce(z[:n], t, &w.ops)
	q, top := work[:n], work[n:2*n]
	copy(q, t)
	for l, digit := range q[n-w.e.lanes:] {
		w.index[l] = digit >> (w.e.digitBits - 1)
		q[n-w.e.lanes+l] &= w.mask() >> 1
	}
	w.e.choose(top, tops, w.index)
	// Add q and the top bit's value to the upper half of sum, which the reduction leaves in the
	// result. The kernel needs a whole accumulator, so this one extends into t, which is now unused.
	upper := w.ops.t[len(sum)/2:][:len(sum)]
	s.subtract(upper, top, q, 0)
	s.reduce(z[n:], sum, &w.ops)
}

// topBitValues returns the table from which reduceScaled selects: two half-length packs that hold 0
// and R/2 mod N. Their digits are complemented, so that steps.subtract adds them.
func (r *Ring) topBitValues() []uint64 {
	c := r.context
	value := new(big.Int).Lsh(big.NewInt(1), uint(r.Radix()-1))
	words := wordsOf(make([]uint64, c.words), value.Mod(value, r.root.m))
	tops := aligned(c.size)
	for l := range c.e.lanes {
		c.setLane(tops[c.size/2:], l, words)
	}
	for i := range tops {
		tops[i] ^= c.mask()
	}
	return tops
}

// unscale converts the scaled pair z to an ordinary pair, by replacing b with -b/R mod N.
func (w *worker) unscale(z []uint64) {
	s, n := &w.e.steps, len(z)/2
	t, _, _ := s.memory(&w.ops)
	clear(t)
	s.subtract(t, z[n:], w.offset, 0)
	s.reduce(z[n:], t, &w.ops)
}

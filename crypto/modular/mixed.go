package modular

import (
	"cmp"
	"iter"
	"math/big"
	"slices"
)

// ExpBatch returns bases[i]^exps[i] mod mods[i] in [0, mods[i]). Both exps and mods have either as
// many elements as bases or a single one, which is then used for all bases. Bases can be any
// integers. Exponents must not be negative, and moduli must be odd and in [3, 2^MaxBits); otherwise
// ExpBatch panics. Results share no memory with the arguments.
//
// The exponents may be secret. Elements whose moduli have the same number of digits are computed
// together, and their exponents are padded to the length of the longest. The running time depends
// on that length, on the moduli, and on any bases outside [0, mods[i]). A faster algorithm is used
// if every base is 4.
func ExpBatch(bases, exps, mods []*big.Int) []*big.Int {
	return expBatch(selected(), bases, exps, mods)
}

// expBatch is ExpBatch with a given engine.
func expBatch(e *engine, bases, exps, mods []*big.Int) []*big.Int {
	requireLengths(len(bases), len(exps))
	requireLengths(len(bases), len(mods))
	requireAll(mods, validModulus, "modulus %d must be odd, at least 3 and at most 8192 bits long")
	requireAll(bases, present, "base %d is nil")
	requireAll(exps, nonNegative, "exponent %d must not be negative")
	out := make([]*big.Int, len(bases))
	four := allFour(bases)
	for _, c := range classify(e, len(bases), exps, mods) {
		exp := c.exp
		if four && c.expBits > 0 {
			exp = c.expFour
		}
		exp(out, func(i int) (base, exp, mod *big.Int) { return bases[i], pick(exps, i), pick(mods, i) })
	}
	return out
}

// class is a set of elements of a batch whose moduli have the same number of digits, so that they
// can share a pack.
type class struct {
	e       *engine
	digits  int
	modBits int   // bit length of the longest modulus
	expBits int   // bit length of the longest exponent
	members []int // batch indices of the class's elements, in ascending order
}

// classify groups the n elements of a batch by engine and modulus digit count. Classes with more
// digits come first.
func classify(e *engine, n int, exps, mods []*big.Int) []*class {
	var classes []*class
	for i := range n {
		bitLen := pick(mods, i).BitLen()
		e := e.forBits(bitLen)
		digits := e.digits(bitLen)
		k := slices.IndexFunc(classes, func(c *class) bool { return c.e == e && c.digits == digits })
		if k < 0 {
			k, classes = len(classes), append(classes, &class{e: e, digits: digits})
		}
		c := classes[k]
		c.members = append(c.members, i)
		c.modBits = max(c.modBits, bitLen)
		c.expBits = max(c.expBits, pick(exps, i).BitLen())
	}
	slices.SortFunc(classes, func(a, b *class) int { return cmp.Compare(b.digits, a.digits) })
	return classes
}

// element returns the base, exponent and modulus at index i of a batch.
type element func(i int) (base, exp, mod *big.Int)

// exp performs the modular exponentiation for each index i in c.members and stores the result in
// out[i].
func (c *class) exp(out []*big.Int, element element) {
	if c.expBits == 0 {
		for _, i := range c.members {
			out[i] = big.NewInt(1)
		}
		return
	}
	window := fixedWindow(c.e, c.expBits, c.digits)
	c.each(out, element, secretPacks(window), c.expBits, func(w *worker, z []uint64, x *secrets) {
		w.setOne(w.ops.t)
		w.expSecret(z, x, window)
	})
}

// each exponentiates the class's elements, one pack at a time, and stores the results in out. The
// callback power must raise each lane of z, in Montgomery form, to its exponent in x. It may use
// the given number of scratch packs. The exponents in x are expBits bits wide.
func (c *class) each(
	out []*big.Int, element element, packs, expBits int, power func(w *worker, z []uint64, x *secrets),
) {
	e := c.e
	spread(ceilDiv(len(c.members), e.lanes), heavy, func(chunks iter.Seq2[int, int]) {
		w := newContext(e, c.modBits).newWorker()
		w.reserve(1 + packs)
		secret := newSecrets(e.lanes, expBits)
		for from, to := range chunks {
			for p := from; p < to; p++ {
				members := c.members[p*e.lanes : min(len(c.members), (p+1)*e.lanes)]
				w.taken = 0
				z := w.take(1)
				for l := range e.lanes {
					base, exp, mod := element(members[min(l, len(members)-1)])
					w.setModulus(l, mod)
					w.setBase(z, l, base, mod)
					secret.set(l, exp)
				}
				w.toMontgomery(z)
				power(w, z, secret)
				w.fromMontgomery(z)
				for l, i := range members {
					out[i] = w.number(z, l)
				}
			}
		}
	})
}

// JacobiBatch returns the Jacobi symbols (xs[i] / mods[i]): 1, -1, or 0 if the two share a factor.
// There are either as many mods as xs or a single one, which is then used for all xs. Moduli must
// be odd and at least 3; otherwise JacobiBatch panics. It uses math/big and is not constant-time.
func JacobiBatch(xs, mods []*big.Int) []int {
	requireLengths(len(xs), len(mods))
	requireAll(mods, oddModulus, "modulus %d must be odd and at least 3")
	requireAll(xs, present, "number %d is nil")
	out := make([]int, len(xs))
	spread(len(xs), cheap, func(chunks iter.Seq2[int, int]) {
		for from, to := range chunks {
			for i := from; i < to; i++ {
				out[i] = big.Jacobi(xs[i], pick(mods, i))
			}
		}
	})
	return out
}

// pick returns element i of a list, or the only element if the list has just one.
func pick(xs []*big.Int, i int) *big.Int {
	if len(xs) == 1 {
		return xs[0]
	}
	return xs[i]
}

func requireLengths(n, m int) {
	require(m == n || m == 1, "%d elements for a batch of %d: need as many, or one", m, n)
}

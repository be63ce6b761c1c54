package modular

import (
	"math/big"
	"math/bits"
	"slices"
)

const maxWindow = 7

// Exp raises every residue to the same public exponent e >= 0, which can be of any size. For e = 0
// the results are 1. It panics if e is negative. The running time depends on e but not on the
// residues.
func (v *Vector) Exp(e *big.Int) *Vector {
	require(nonNegative(e), "exponent must not be negative")
	switch {
	case e.BitLen() == 1:
		return v
	case e.Sign() == 0:
		return v.ring.ones(v.n)
	}
	// The lanes share one exponent, so its sliding windows are computed once.
	window := slidingWindow(e.BitLen())
	steps := slide(e, window)
	return v.ring.fill(v.n, heavy, 2+1<<(window-1), func(w *worker, out []uint64, at int) {
		odd := w.take(1 << (window - 1)) // pack k holds base^(2k+1)
		x, z := w.take(1), w.take(1)
		w.load(x, v.residues(at, at+len(out)/w.digits))
		copy(w.pack(odd, 0), x)
		w.e.sqr(x, x, &w.ops)
		for k := 1; k < 1<<(window-1); k++ {
			w.mul(w.pack(odd, k), w.pack(odd, k-1), x)
		}
		copy(z, w.pack(odd, steps[0].digit>>1))
		w.sqr(z, steps[0].squarings)
		for _, s := range steps[1:] {
			w.mul(z, z, w.pack(odd, s.digit>>1))
			w.sqr(z, s.squarings)
		}
		w.store(out, z)
	})
}

// ones returns a vector of n ones.
func (r *Ring) ones(n int) *Vector {
	v := r.empty(n)
	for i := range n {
		copy(v.residue(i), r.context.oneResidue)
	}
	return v
}

// step is one step of a sliding-window exponentiation: a multiplication by base^digit, where digit
// is odd, followed by a number of squarings.
type step struct{ digit, squarings int }

// slide splits e > 0 into odd digits below 2^window, starting at the most significant bit.
func slide(e *big.Int, window int) []step {
	var steps []step
	for i := e.BitLen() - 1; i >= 0; {
		if e.Bit(i) == 0 {
			steps[len(steps)-1].squarings++
			i--
			continue
		}
		low := max(0, i-window+1)
		for e.Bit(low) == 0 {
			low++
		}
		digit := 0
		for j := i; j >= low; j-- {
			digit = digit<<1 | int(e.Bit(j))
		}
		if len(steps) > 0 {
			steps[len(steps)-1].squarings += i - low + 1
		}
		steps = append(steps, step{digit: digit})
		i = low - 1
	}
	return steps
}

// slidingWindow returns the window width that minimizes multiplications for an exponent of bitLen
// bits. The cost is that of building the table of odd powers, plus on average one multiplication
// per width+1 bits.
func slidingWindow(bitLen int) int {
	best, least := 1, bitLen
	for w := 1; w <= maxWindow; w++ {
		if cost := 1<<(w-1) + bitLen/(w+1); cost < least {
			best, least = w, cost
		}
	}
	return best
}

// ExpSecret raises every residue to the same secret exponent 0 <= e < 2^bits. The bound 2^bits is
// public. ExpSecret panics if e is out of range. Running time and memory accesses depend on the
// bound, but not on the values of e or the residues: the exponentiation uses fixed windows and
// selects each power by reading the whole table.
func (v *Vector) ExpSecret(e *big.Int, bits int) *Vector {
	require(nonNegative(e) && e.BitLen() <= bits, "secret exponent is not in [0, 2^%d)", bits)
	return v.ExpSecretEach(slices.Repeat([]*big.Int{e}, v.n), bits)
}

// ExpSecretEach is like [Vector.ExpSecret], but raises residue i to exps[i]. It also panics unless
// there is one exponent for each residue.
func (v *Vector) ExpSecretEach(exps []*big.Int, bits int) *Vector {
	require(len(exps) == v.n, "%d exponents for %d residues", len(exps), v.n)
	requireBits(exps, bits)
	if bits == 0 {
		return v.ring.ones(v.n)
	}
	c := v.ring.context
	window := fixedWindow(c.e, bits, c.digits)
	return v.ring.fill(v.n, heavy, secretPacks(window)+1, func(w *worker, out []uint64, at int) {
		x, z := w.secrets(bits), w.take(1)
		for l := range c.e.lanes {
			x.set(l, exps[min(at+l, v.n-1)])
		}
		w.load(z, v.residues(at, at+len(out)/w.digits))
		w.expSecret(z, x, window)
		w.store(out, z)
	})
}

// requireBits panics unless every exponent is in [0, 2^bits).
func requireBits(exps []*big.Int, bits int) {
	for i, e := range exps {
		require(nonNegative(e) && e.BitLen() <= bits, "exponent %d is not in [0, 2^%d)", i, bits)
	}
}

// fixedWindow returns the cheapest window width for a secret exponent of bitLen bits. The cost is
// that of building the table of powers, plus one multiplication and one constant-time selection per
// window.
func fixedWindow(e *engine, bitLen, digits int) int {
	best, least := 1, float64(2*bitLen)
	for w := 1; w <= maxWindow; w++ {
		cost := float64(int(1)<<w) + float64(ceilDiv(bitLen, w))*(1+e.selection(1<<w, digits))
		if cost < least {
			best, least = w, cost
		}
	}
	return best
}

// secrets holds a secret exponent for each lane.
type secrets struct {
	bits  int // public upper bound on the bit length of the exponents
	words int // words per exponent
	value []uint64
}

func newSecrets(lanes, bitLen int) *secrets {
	words := max(1, ceilDiv(bitLen, 64))
	return &secrets{bits: bitLen, words: words, value: make([]uint64, lanes*words)}
}

// set sets the exponent of lane l to e.
func (x *secrets) set(l int, e *big.Int) { wordsOf(x.value[l*x.words:(l+1)*x.words], e) }

// add adds a public number to every exponent. Each sum must fit in x.words words.
func (x *secrets) add(number *big.Int) {
	words := wordsOf(make([]uint64, x.words), number)
	for from := 0; from < len(x.value); from += x.words {
		var carry uint64
		for i, w := range words {
			x.value[from+i], carry = bits.Add64(x.value[from+i], w, carry)
		}
	}
}

// digit returns bits [from, from+window) of lane l's exponent. Running time and memory addresses do
// not depend on the exponent's value.
func (x *secrets) digit(l, from, window int) uint64 {
	return digitAt(x.value[l*x.words:(l+1)*x.words], from) & (1<<window - 1)
}

// secretPacks returns the amount of scratch memory that expSecret needs, in packs.
func secretPacks(window int) int { return 1<<window + 1 }

// expSecret raises each lane of z to its exponent in x, using fixed windows. x.bits must be at
// least 1. Neither branches nor memory addresses depend on the exponents.
func (w *worker) expSecret(z []uint64, x *secrets, window int) {
	powers := w.take(1 << window)
	factor := w.take(1)
	copy(w.pack(powers, 0), w.one)
	copy(w.pack(powers, 1), z)
	for k := 2; k < 1<<window; k++ {
		if k%2 == 0 {
			w.e.sqr(w.pack(powers, k), w.pack(powers, k/2), &w.ops)
		} else {
			w.mul(w.pack(powers, k), w.pack(powers, k-1), w.pack(powers, 1))
		}
	}
	pick := func(z []uint64, digit int) {
		for l := range w.index {
			w.index[l] = x.digit(l, digit*window, window)
		}
		w.e.choose(z, powers, w.index)
	}
	last := ceilDiv(x.bits, window) - 1
	pick(z, last)
	for digit := last - 1; digit >= 0; digit-- {
		w.sqr(z, window)
		pick(factor, digit)
		w.mul(z, z, factor)
	}
}

package modular

import (
	"iter"
	"math/big"
	"math/bits"

	"riskprop/crypto/modular/internal/ifma"
)

const (
	dividendBlock = 16 // number of dividend words reduced per step
	divisorBits   = 59 // maximum bit length of divisor.m; (dividendBlock+2)·2^59 < 2^64, so sums cannot overflow
	maxPrimeBits  = 50
)

// Divisors performs trial division by a list of odd primes. It is immutable and safe for concurrent
// use.
//
// Numbers are reduced modulo word-sized products of several primes. A table of powers of 2^64 turns
// each reduction into multiplications and additions, with no division. Primes are tried in list
// order, and a number is dropped as soon as one divides it, so the smallest primes should come
// first. The ifma backend tests eight products at once.
type Divisors struct {
	moduli []divisor
	primes []divisible
	packs  []divisorPack // used instead of moduli and primes on the ifma backend
}

// divisor holds a product m of consecutive primes and the constants for reducing numbers modulo m.
type divisor struct {
	powers   [dividendBlock]uint64 // powers[j] = 2^(64·j) mod m
	next     uint64                // 2^(64·(dividendBlock+1)) mod m; scales the previous block's remainder
	m        uint64
	inverse  uint64 // 1/m mod 2^64
	from, to int    // m is the product of Divisors.primes[from:to]
}

// divisible holds the constants for testing divisibility by an odd p: x is a multiple of p if and
// only if x·p^-1 mod 2^64 <= (2^64-1)/p.
type divisible struct{ inverse, limit uint64 }

// NewDivisors precomputes trial division tables for primes, using about 80 bytes per prime. It
// panics unless every entry is odd and in [3, 2^50). Primality is neither required nor checked.
func NewDivisors(primes []int) *Divisors { return newDivisors(selected(), primes) }

func newDivisors(e *engine, primes []int) *Divisors {
	for _, p := range primes {
		require(p >= 3 && p%2 == 1, "divisor %d is not odd and at least 3", p)
		require(bits.Len(uint(p)) <= maxPrimeBits, "divisor %d is not below 2^50", p)
	}
	if e.lanes == ifma.Lanes {
		return &Divisors{packs: newDivisorPacks(primes)}
	}
	d := &Divisors{primes: make([]divisible, 0, len(primes))}
	for _, p := range primes {
		d.primes = append(d.primes, divisible{inverseOfWord(uint64(p)), ^uint64(0) / uint64(p)})
	}
	d.moduli = make([]divisor, 0, len(primes)/3+1) // three primes below 2^19 fit into a modulus
	for from := 0; from < len(primes); {
		m, count := product(primes[from:], divisorBits)
		d.moduli = append(d.moduli, newDivisor(m, from, from+count))
		from += count
	}
	return d
}

// product multiplies the leading entries of primes for as long as the result is certain to fit in
// limit bits. It returns the product and the number of primes used.
func product(primes []int, limit int) (m uint64, count int) {
	m = 1
	for _, p := range primes {
		if bits.Len64(m)+bits.Len(uint(p)) > limit {
			break
		}
		m *= uint64(p)
		count++
	}
	return m, count
}

func newDivisor(m uint64, from, to int) divisor {
	one := divisor{m: m, inverse: inverseOfWord(m), from: from, to: to}
	power := uint64(1) % m
	for j := range one.powers {
		one.powers[j] = power
		power = bits.Rem64(power, 0, m)
	}
	one.next = bits.Rem64(power, 0, m)
	return one
}

// inverseOfWord returns the inverse of an odd number modulo 2^64. It uses Newton's iteration: x is
// correct modulo 8 at first, and every step doubles the number of correct bits.
func inverseOfWord(odd uint64) uint64 {
	x := odd
	for range 5 {
		x *= 2 - odd*x
	}
	return x
}

// Coprime reports, for each number in ns, whether it is divisible by none of d's primes. It panics
// unless all numbers are positive. It is not constant-time, because it stops testing a number once
// it finds a divisor. For a number with no such divisor, timing reveals only its length.
func (d *Divisors) Coprime(ns []*big.Int) []bool {
	requireAll(ns, positive, "number %d must be positive")
	out := make([]bool, len(ns))
	spread(len(ns), cheap, func(chunks iter.Seq2[int, int]) {
		for from, to := range chunks {
			if d.packs != nil {
				dividePacks(d.packs, out[from:to], ns[from:to])
			} else {
				d.divide(out[from:to], ns[from:to])
			}
		}
	})
	return out
}

// divide sets out[i] to whether ns[i] is divisible by none of d's primes. It tests all remaining
// numbers against one modulus at a time, so that each table is loaded only once.
func (d *Divisors) divide(out []bool, ns []*big.Int) {
	type dividend struct {
		index int
		words []uint64
	}
	left := make([]dividend, len(ns))
	for i, n := range ns {
		blocks := ceilDiv(n.BitLen(), 64*dividendBlock)
		left[i] = dividend{i, wordsOf(make([]uint64, blocks*dividendBlock), n)}
		out[i] = true
	}
	for k := range d.moduli {
		m, kept := &d.moduli[k], left[:0]
		for _, one := range left {
			if d.divides(m, m.reduce(one.words)) {
				out[one.index] = false
			} else {
				kept = append(kept, one)
			}
		}
		left = kept
	}
}

// reduce returns a 64-bit value congruent to x·2^-64 modulo d.m, where x is the little-endian
// number in words. A prime factor of d.m divides the result if and only if it divides x.
func (d *divisor) reduce(words []uint64) uint64 {
	var r uint64
	for at := len(words) - dividendBlock; at >= 0; at -= dividendBlock {
		block := (*[dividendBlock]uint64)(words[at:])
		high, low := bits.Mul64(r, d.next)
		var high2, low2, carry uint64 // independent second accumulator, for the odd-indexed words
		for j := 0; j < dividendBlock; j += 2 {
			h, l := bits.Mul64(block[j], d.powers[j])
			low, carry = bits.Add64(low, l, 0)
			high, _ = bits.Add64(high, h, carry)
			h, l = bits.Mul64(block[j+1], d.powers[j+1])
			low2, carry = bits.Add64(low2, l, 0)
			high2, _ = bits.Add64(high2, h, carry)
		}
		low, carry = bits.Add64(low, low2, 0)
		high, _ = bits.Add64(high, high2, carry)
		// Montgomery reduction: subtract a multiple of m that has the same low word as the sum. The
		// low words cancel, so only the high words are subtracted.
		quotient, _ := bits.Mul64(low*d.inverse, d.m)
		r = high - quotient + d.m
	}
	return r
}

// divides reports whether one of the primes of m divides r.
func (d *Divisors) divides(m *divisor, r uint64) bool {
	for _, p := range d.primes[m.from:m.to] {
		if r*p.inverse <= p.limit {
			return true
		}
	}
	return false
}

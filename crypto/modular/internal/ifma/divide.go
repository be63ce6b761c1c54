package ifma

import "fmt"

// Run is the number of digits of each dividend that one call to Remainders consumes.
const Run = 20

// Remainders reduces one or more numbers modulo eight odd moduli m < 2^51, one per lane. For each
// number, z holds a vector of running remainders and x holds the next [Run] digits in big-endian
// order. Each new remainder is below 2^52 and is congruent modulo m to (z·weight + x)/2^104, where
// weight comes from table.
//
// table holds these vectors, in order: 2^(52·i) mod m for i from Run-1 down to 0, weight, m, and
// -1/m mod 2^52. Remainders panics if a length is wrong.
//
// Numbers of more than Run digits need several calls, with weight = 2^(52·Run+104) mod m. Since m
// is odd, the division by 2^104 does not affect divisibility: a prime factor of m divides the
// result if and only if it divides the number.
func Remainders(z, x, table []uint64) {
	if len(z) == 0 || len(z)%Lanes != 0 || len(x) != len(z)/Lanes*Run || len(table) != (Run+3)*Lanes {
		panic(fmt.Sprintf("ifma: %d words for the remainders of %d digits, with a table of %d",
			len(z), len(x), len(table)))
	}
	remainders(z, x, table)
}

// Indivisible is the bit that Divisibility sets in a word if none of the tested primes divides the
// word.
const Indivisible = 1 << DigitBits

// Divisibility tests each word of z for divisibility by the primes assigned to its lane. It
// overwrites the word, setting the Indivisible bit if and only if none of those primes is a
// divisor. z holds vectors of numbers below 2^52. table holds one or more pairs of vectors; each
// pair contains the two results of [Divisor] for one prime per lane. Divisibility panics if a
// length is wrong.
func Divisibility(z, table []uint64) {
	if len(z) == 0 || len(z)%Lanes != 0 || len(table)%(2*Lanes) != 0 || len(table) == 0 {
		panic(fmt.Sprintf("ifma: %d words are divided with a table of %d", len(z), len(table)))
	}
	divisibility(z, table)
}

// Divisor returns the two Divisibility table values for an odd p, given inverse = 1/p mod 2^64. A
// number x < 2^52 is a multiple of p if and only if x·factor mod 2^52 is at most (2^52-1)/p. If x
// is not a multiple, (x·factor mod 2^52) + add has the Indivisible bit set.
func Divisor(p, inverse uint64) (factor, add uint64) {
	return inverse & digitMask, digitMask - digitMask/p
}

package ifma

import "fmt"

// Run is the number of digits that Remainders adds to a remainder.
const Run = 20

// Remainders divides numbers by eight moduli, one in each lane, which are odd and below 2^51. Every
// vector of z, of which there is at least one, belongs to a number. It is set to (z·weight +
// x)/2^104 mod m, below 2^52, where x has Run digits for each number, the most significant one
// first. The table consists of vectors: 2^(52·i) mod m for i from Run-1 to 0, the weight, m, and
// -1/m mod 2^52. Remainders panics if a length is wrong.
//
// Long numbers take several calls, with the weight 2^(52·Run+104) mod m. Since 2 divides no
// modulus, a prime divides the result if and only if it divides the number.
func Remainders(z, x, table []uint64) {
	if len(z) == 0 || len(z)%Lanes != 0 || len(x) != len(z)/Lanes*Run || len(table) != (Run+3)*Lanes {
		panic(fmt.Sprintf("ifma: %d words for the remainders of %d digits, with a table of %d",
			len(z), len(x), len(table)))
	}
	remainders(z, x, table)
}

// Indivisible is the bit that Divisibility sets.
const Indivisible = 1 << DigitBits

// Divisibility clears the bit Indivisible in the words of z that were multiples of a prime of their
// lane, and sets it in all others. z consists of vectors, with numbers below 2^52. The table has
// the two vectors of [Divisor] for one or more primes in each lane. Divisibility panics if a length
// is wrong.
func Divisibility(z, table []uint64) {
	if len(z) == 0 || len(z)%Lanes != 0 || len(table)%(2*Lanes) != 0 || len(table) == 0 {
		panic(fmt.Sprintf("ifma: %d words are divided with a table of %d", len(z), len(table)))
	}
	divisibility(z, table)
}

// Divisor returns what the table of Divisibility has for an odd p, given 1/p mod 2^64. A number
// below 2^52 is a multiple of p if and only if its product with 1/p mod 2^52 is at most (2^52-1)/p.
// Adding the second value to the product sets the bit Indivisible otherwise.
func Divisor(p, inverse uint64) (factor, add uint64) {
	return inverse & digitMask, digitMask - digitMask/p
}

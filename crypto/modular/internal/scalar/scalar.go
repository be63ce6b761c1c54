// Package scalar implements Montgomery arithmetic on one residue at a time, with 64-bit digits. It
// has three kernels, which give identical results. [ADX] is written in assembly and uses the MULX,
// ADCX and ADOX instructions, available on amd64 since about 2015. [A64] is assembly for all arm64
// processors. [Portable] is pure Go and runs anywhere.
//
// For a modulus of n digits, a residue consists of n words, least significant first, and
// R = 2^(64n). Any n words are a valid residue: operands and results only have to be below R, not
// below the modulus. Products are computed in full and reduced afterwards.
//
// Neither branches nor addresses depend on the values of digits. So running times reveal nothing
// about them, provided that the processor's 64-bit multiplication takes the same time for all
// operands. The number of digits is public.
//
// Sources: Montgomery, "Modular multiplication without trial division" (1985); Karatsuba and Ofman,
// "Multiplication of multidigit numbers on automata" (1962). In the assembly, the product-scanning
// blocks with two carry chains follow Intel, "New Instructions Supporting Large Integer Arithmetic"
// (2012).
package scalar

import "fmt"

const (
	DigitBits = 64  // bits in a digit
	MaxDigits = 128 // number of digits in the largest supported modulus (8,192 bits)
)

// Digits returns the number of digits of a residue for a modulus of the given bit length.
func Digits(bits int) int { return (bits + DigitBits - 1) / DigitBits }

// Scratch returns the number of words of working memory that Mul and Sqr need for n digits.
func Scratch(n int) int { return 4 * n }

// Kernel is an implementation of Montgomery arithmetic, returned by [ADX], [A64] or [Portable].
type Kernel struct {
	// multiply sets t to x·y, and square sets t to x². The operands have n digits and t has 2n.
	// work is working memory of 2n words.
	multiply func(t, x, y, work []uint64)
	square   func(t, x, work []uint64)
	reduce   func(z, t, m []uint64, k0 uint64)     // implements Reduce
	pick     func(z, table []uint64, index uint64) // implements Select
}

// Mul sets z to x·y/R mod m, with z < R. z, x, y and m have the same number of digits n, from 1 to
// MaxDigits. The modulus m is odd, and k0 is -m⁻¹ mod 2^64.
//
// z can be the same slice as x or y, and x can be the same as y, but they must not overlap
// otherwise. t is working memory of at least Scratch(n) words that does not overlap the other
// arguments. Its initial content does not matter. Mul panics if a length is wrong.
func (k *Kernel) Mul(z, x, y, m []uint64, k0 uint64, t []uint64) {
	product, work := splitScratch(t, len(z), len(x), len(y), len(m))
	k.multiply(product, x, y, work)
	k.reduce(z, product, m, k0)
}

// Sqr sets z to x²/R mod m, with z < R. It is equivalent to Mul(z, x, x, m, k0, t) but takes only
// about three quarters of the time.
func (k *Kernel) Sqr(z, x, m []uint64, k0 uint64, t []uint64) {
	product, work := splitScratch(t, len(z), len(x), len(x), len(m))
	k.square(product, x, work)
	k.reduce(z, product, m, k0)
}

// splitScratch splits the working memory t into a product buffer and a work area. It panics if t is
// too short or the operand lengths z, x, y and m are invalid.
func splitScratch(t []uint64, z, x, y, m int) (product, work []uint64) {
	if z < 1 || z > MaxDigits || x != z || y != z || m != z {
		panic(fmt.Sprintf(
			"scalar: operands of %d, %d and %d digits with a modulus of %d: want the same number, 1 to %d",
			z, x, y, m, MaxDigits))
	}
	if len(t) < Scratch(z) {
		panic(fmt.Sprintf("scalar: %d words of working memory, want at least %d", len(t), Scratch(z)))
	}
	return t[:2*z], t[2*z : Scratch(z)]
}

// Select sets z to the table entry with the given index, or to zero if there is no such entry.
// table consists of consecutive entries of len(z) words and must not overlap z. Select always reads
// the whole table. It panics if z or the table is empty, or if the table ends with an incomplete
// entry.
func (k *Kernel) Select(z, table []uint64, index uint64) {
	if len(z) == 0 || len(table) == 0 || len(table)%len(z) != 0 {
		panic(fmt.Sprintf("scalar: a table of %d words with entries of %d: want whole entries, at least one",
			len(table), len(z)))
	}
	k.pick(z, table, index)
}

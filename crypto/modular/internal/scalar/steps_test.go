package scalar

import (
	"math/big"
	"slices"
	"testing"
)

// Reduce must overwrite the lower half of its input t with the Montgomery quotient q, which
// satisfies t + q·m = z·R.
func TestQuotients(t *testing.T) {
	s := newSource(6)
	for _, way := range implementations(t) {
		for n := 1; n <= MaxDigits; n++ {
			for _, m := range s.moduli(n) {
				x := s.digits(n)
				m.m[n-1] >>= 2 // so that the result is below R
				m.m[0] |= 1
				m = newModulus(m.m)
				columns, z, work := make([]uint64, 2*n), make([]uint64, n), make([]uint64, 2*n)
				way.Product(columns, x, m.m, work)
				sum := number(columns)
				way.Reduce(z, columns, m.m, m.k0)
				sum.Add(sum, new(big.Int).Mul(number(columns[:n]), number(m.m)))
				if want := new(big.Int).Lsh(number(z), uint(DigitBits*n)); sum.Cmp(want) != 0 {
					t.Fatalf("%s, %d digits: t + q·m is %x, want %x", way.name, n, sum, want)
				}
			}
		}
	}
}

func TestSubtractQuotient(t *testing.T) {
	s := newSource(7)
	for n := 1; n <= MaxDigits; n++ {
		for shift := range uint64(2) {
			columns, q, offset := s.digits(2*n), s.digits(n), s.digits(n)
			columns[2*n-1] >>= 3 // keep the shift and carries from overflowing
			want := new(big.Int).Lsh(number(columns), uint(shift))
			want.Add(want, number(offset)).Sub(want, number(q))
			want.Add(want, number(slices.Repeat([]uint64{^uint64(0)}, n)))
			SubtractQuotient(columns, q, offset, shift)
			if got := number(columns); got.Cmp(want) != 0 {
				t.Fatalf("%d digits, shift %d: got %x, want %x", n, shift, got, want)
			}
		}
	}
}

package ifma

import (
	"math/big"
	"slices"
	"testing"

	"riskprop/crypto/modular/internal/kerneltest"
)

// division is one implementation of Remainders and Divisibility.
type division struct {
	name         string
	remainders   func(z, x, table []uint64)
	divisibility func(z, table []uint64)
}

func divisions(t *testing.T) []division {
	m := newInterpreter(t)
	return []division{
		{"reference", remaindersReference, divisibilityReference},
		{"exported", Remainders, Divisibility},
		{"interpreted assembly", func(z, x, table []uint64) {
			m.mustCall("remainderIFMA", buffer{z, readWrite}, buffer{x, readOnly}, buffer{table, readOnly})
		}, func(z, table []uint64) {
			m.mustCall("divisibilityIFMA", buffer{z, readWrite}, buffer{table, readOnly})
		}},
	}
}

// The inputs include the largest allowed moduli and digits, to maximize the intermediate sums.
func TestRemainders(t *testing.T) {
	s := newSource(6)
	moduli := vector{1<<51 - 1, 1<<51 - 129, 3, 1<<50 + 1, 1<<26 - 1, s.Uint64N(1<<51) | 1, 5, 1<<51 - 1<<25 + 1}
	table := make([]uint64, (Run+3)*Lanes)
	for l, m := range moduli {
		for i := range Run + 1 { // Run powers of 2^52, followed by the weight of the previous remainder
			exponent := (Run - 1 - i) * DigitBits
			if i == Run {
				exponent = (Run + 2) * DigitBits
			}
			at(table, i)[l] = new(big.Int).Mod(power(exponent), new(big.Int).SetUint64(m)).Uint64()
		}
		at(table, Run+1)[l], at(table, Run+2)[l] = m, negativeInverse(m)
	}
	const numbers = 5
	x := make([]uint64, numbers*Run)
	for i := range x {
		x[i] = []uint64{0, digitMask, s.Uint64() & digitMask, heavyDigit, 1}[i/Run]
	}
	before := kerneltest.Guard(slices.Repeat([]uint64{digitMask, 0, 1, s.Uint64() & digitMask, heavyDigit}, Lanes))
	for _, way := range divisions(t) {
		z, digits := kerneltest.Guard(before.Words), kerneltest.Guard(x)
		way.remainders(z.Words, digits.Words, table)
		if !z.Intact() || !digits.Intact() || !slices.Equal(digits.Words, x) {
			t.Fatalf("%s: wrote outside of the result", way.name)
		}
		for i, r := range z.Words {
			want := new(big.Int).Mul(new(big.Int).SetUint64(before.Words[i]), power((Run+2)*DigitBits))
			for d, digit := range x[i/Lanes*Run:][:Run] {
				term := new(big.Int).SetUint64(digit)
				want.Add(want, term.Lsh(term, uint((Run-1-d)*DigitBits)))
			}
			want.Sub(want, new(big.Int).Mul(new(big.Int).SetUint64(r), power(2*DigitBits)))
			if r > digitMask || want.Mod(want, new(big.Int).SetUint64(moduli[i%Lanes])).Sign() != 0 {
				t.Errorf("%s: number %d modulo %d: got %d", way.name, i/Lanes, moduli[i%Lanes], r)
			}
		}
	}
}

func TestDivisibility(t *testing.T) {
	primes := [2]vector{{3, 5, 7, 11, 65537, 131071, 1<<31 - 1, 3}, {17, 5, 13, 1<<19 - 1, 3, 7, 5, 1<<50 - 27}}
	table := make([]uint64, 4*Lanes)
	for k, row := range primes {
		for l, p := range row {
			at(table, 2*k)[l], at(table, 2*k+1)[l] = Divisor(p, -negativeInverse(p))
		}
	}
	var numbers []uint64
	for _, near := range []uint64{2, 1 << 51, digitMask - 2} {
		for offset := range uint64(3) {
			for _, row := range primes {
				for _, p := range row { // values at or just above a multiple of each of the lane's primes
					numbers = append(numbers, min(near/p*p+offset, digitMask))
				}
			}
		}
	}
	for _, way := range divisions(t) {
		z := kerneltest.Guard(numbers)
		way.divisibility(z.Words, table)
		for i, x := range numbers {
			divisible := x%primes[0][i%Lanes] == 0 || x%primes[1][i%Lanes] == 0
			if got := z.Words[i]&Indivisible == 0; got != divisible || !z.Intact() {
				t.Errorf("%s: %d in lane %d: divisible is %t", way.name, x, i%Lanes, got)
			}
		}
	}
}

// Scale must be correct for multipliers from 0 up to its limit of 2^51.
func TestScale(t *testing.T) {
	m := newInterpreter(t)
	for n := block; n <= MaxDigits; n += block {
		s := newSource(uint64(n))
		mod := newModuli(n, s.moduli(n))
		digits := vector{0, 1, 1 << 51, 1 << 30, 2, 1<<51 - 1, s.Uint64N(1 << 51), 1 << 20}
		for kind := range operandKinds {
			x := s.operands(mod, kind)
			for _, way := range []struct {
				name string
				call func(z []uint64, y *vector, m []uint64, k0 *vector)
			}{{"reference", scaleReference}, {"exported", Scale}, {"interpreted assembly", func(z []uint64, y *vector, mod []uint64, k0 *vector) {
				m.mustCall("scaleIFMA", buffer{z, readWrite}, buffer{y[:], readOnly}, buffer{mod, readOnly}, buffer{k0[:], readOnly})
			}}} {
				z, y := kerneltest.Guard(x), digits
				way.call(z.Words, &y, mod.m, mod.k0)
				if !z.Intact() || y != digits || slices.Max(z.Words) > digitMask {
					t.Fatalf("%s, %d digits: got %x", way.name, n, z.Words)
				}
				for l, modulus := range mod.numbers {
					got := lane(z.Words, l)
					left := new(big.Int).Mul(lane(x, l), new(big.Int).SetUint64(digits[l]))
					left.Sub(left, new(big.Int).Lsh(got, DigitBits))
					if left.Mod(left, modulus).Sign() != 0 || got.Cmp(new(big.Int).Lsh(modulus, 1)) >= 0 {
						t.Fatalf("%s, %d digits, lane %d: got %x for %x times %x", way.name, n, l, got, lane(x, l), digits[l])
					}
				}
			}
		}
	}
}

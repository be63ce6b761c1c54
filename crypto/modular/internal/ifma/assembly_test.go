package ifma

import (
	"math"
	"math/big"
	"slices"
	"testing"
)

// The assembly must match the reference in its intermediate column sums, not just in the final
// result.
func TestColumns(t *testing.T) {
	m := newInterpreter(t)
	for n := block; n <= MaxDigits; n += block {
		s := newSource(uint64(n))
		mod := newModuli(n, s.moduli(n))
		x, y := s.operands(mod, n/block), s.operands(mod, 5)
		columns := func() ([]uint64, []uint64) { return make([]uint64, Scratch(n)), make([]uint64, Scratch(n)) }
		got, want := columns()
		m.product(got, x, y)
		multiplyAddReference(want, x, y)
		if !slices.Equal(got, want) {
			t.Errorf("product of %d digits: got columns %x, want %x", n, got, want)
		}
		checkReduction(t, m, mod, got)
		got, want = columns()
		m.square(got, x)
		squareReference(want, x)
		if !slices.Equal(got, want) {
			t.Errorf("square of %d digits: got columns %x, want %x", n, got, want)
		}
		clear(want)
		multiplyAddReference(want, x, x)
		if !slices.Equal(got, want) {
			t.Errorf("square of %d digits: got columns %x, those of the product are %x", n, got, want)
		}
	}
}

// Multiplication modulo N² subtracts a Montgomery quotient from an intermediate sum. Squaring
// doubles the sum first, so shifts of both 0 and 1 are tested.
func TestSubtractQuotient(t *testing.T) {
	m := newInterpreter(t)
	for n := block; n <= MaxDigits; n += block {
		s := newSource(uint64(n))
		mod := newModuli(n, s.moduli(n))
		x, q, offset := s.operands(mod, 1), s.operands(mod, 5), s.operands(mod, 3)
		for _, shift := range []uint64{0, 1} {
			got := make([]uint64, Scratch(n))
			Product(got, x, x)
			want, by := slices.Clone(got), (*vector)(slices.Repeat([]uint64{shift}, Lanes))
			m.mustCall("quotientIFMA", buffer{got, readWrite}, buffer{q, readOnly}, buffer{offset, readOnly}, buffer{by[:], readOnly})
			quotientReference(want, q, offset, by)
			if !slices.Equal(got, want) {
				t.Errorf("%d digits: got columns %x, want %x", n, got, want)
			}
			// After carry propagation, the value must be x²·2^shift + offset + (R-1-q).
			Carry(got)
			Product(want, x, x)
			Carry(want)
			for l := range Lanes {
				sum := new(big.Int).Lsh(lane(want, l), uint(shift))
				sum.Add(sum, lane(offset, l)).Sub(sum, lane(q, l)).Add(sum, power(DigitBits*n)).Sub(sum, big.NewInt(1))
				if lane(got, l).Cmp(sum) != 0 {
					t.Errorf("%d digits, lane %d, shift %d: got %x, want %x", n, l, shift, lane(got, l), sum)
				}
			}
		}
	}
}

// checkReduction checks that the assembly and reference Montgomery reductions produce the same
// result, and the same column sums before carry propagation.
func checkReduction(t *testing.T, m *machine, mod moduli, columns []uint64) {
	t.Helper()
	size := len(mod.m)
	mine, other := slices.Clone(columns), slices.Clone(columns)
	got, want := make([]uint64, size), make([]uint64, size)
	m.reduction(got, mine, mod.m, mod.k0)
	reduceReference(want, other, mod.m, mod.k0)
	if !slices.Equal(got, want) || !slices.Equal(mine, other) {
		t.Errorf("reduction of %d digits: got %x from columns %x, want %x from %x",
			size/Lanes, got, mine, want, other)
	}
}

// No column sum may overflow 64 bits. To approach the worst case, every digit of the factors,
// modulus and quotient is heavyDigit, whose square has near-maximal high and low halves. The
// interpreter reports any overflow.
func TestLargestSums(t *testing.T) {
	m := newInterpreter(t)
	for n := block; n <= MaxDigits; n += block {
		heavy := slices.Repeat([]uint64{heavyDigit}, n*Lanes)
		k0 := new([Lanes]uint64)
		for l := range k0 {
			k0[l] = negativeInverse(heavyDigit)
		}
		columns := make([]uint64, Scratch(n))
		m.counts.largest = 0
		m.square(columns, heavy)
		m.product(columns, heavy, heavy)
		forceQuotient(columns, heavy)
		checkReduction(t, m, moduli{m: heavy, k0: k0}, columns)
		bound := 4 * uint64(n) << DigitBits
		if got := m.counts.largest; got >= bound || got < bound/10*9 {
			t.Errorf("%d digits: the largest sum is 2^%.2f, want a little less than 2^%.2f", n, log2(got), log2(bound))
		}
	}
	t.Logf("the largest sum of %d digits is 2^%.3f", MaxDigits, log2(m.counts.largest))
	if log2(m.counts.largest) > 61.33 {
		t.Errorf("the largest sum is 2^%.3f", log2(m.counts.largest))
	}
}

func log2(x uint64) float64 { return math.Log2(float64(x)) }

// negativeInverse returns -1/m mod 2^52.
func negativeInverse(m uint64) uint64 {
	inverse := m
	for range 5 {
		inverse *= 2 - m*inverse
	}
	return -inverse & digitMask
}

// forceQuotient adds less than 2^52 to each column in the lower half of columns, so that every
// digit of the Montgomery quotient becomes heavyDigit.
func forceQuotient(columns, modulus []uint64) {
	n := len(modulus) / Lanes
	sums := slices.Clone(columns)
	for i := range n {
		var zero, carry, low vector
		digit := vector(slices.Repeat([]uint64{heavyDigit}, Lanes))
		addProduct(&low, &zero, &digit, at(modulus, 0))
		for l := range Lanes {
			// Choose add so that the column plus the low half of q·m is 0 mod 2^52.
			add := (-low[l] - at(sums, i)[l]) & digitMask
			at(columns, i)[l] += add
			carry[l] = (at(sums, i)[l] + add + digitMask) >> DigitBits
			at(sums, i+1)[l] += carry[l]
		}
		var unused vector
		addProduct(&unused, at(sums, i+1), &digit, at(modulus, 0))
		for j := 1; j < n; j++ {
			addProduct(at(sums, i+j), at(sums, i+j+1), &digit, at(modulus, j))
		}
	}
}

// Most vector instructions that the kernels execute must be multiplications. The CPU starts two per
// cycle, with a latency of four cycles, so two multiplications into the same column should nearly
// always be separated by at least seven others. Stalls on quotient digits are not counted. Squaring
// should need about three quarters as many multiplications as a general product. The instruction
// count must not depend on the operands.
func TestInstructionsExecuted(t *testing.T) {
	m := newInterpreter(t)
	way := m.implementation()
	for n := block; n <= MaxDigits; n += block {
		s := newSource(uint64(n))
		mod := newModuli(n, s.moduli(n))
		count := func(kind int, call implementation) counts {
			m.counts = counts{}
			if _, err := mod.product(call, s.operands(mod, kind), s.operands(mod, 2*kind)); err != nil {
				t.Fatal(err)
			}
			return m.counts
		}
		square := way
		square.mul = func(z, x, _, m []uint64, k0 *[Lanes]uint64, t []uint64) { way.sqr(z, x, m, k0, t) }
		mul, sqr := count(1, way), count(1, square)
		if other := count(5, way); other.instructions != mul.instructions {
			t.Errorf("%d digits: %d instructions for some operands, %d for others",
				n, mul.instructions, other.instructions)
		}
		ratio := func(x, y int) float64 { return float64(x) / float64(y) }
		share, waits := ratio(mul.multiplies, mul.vectors), ratio(mul.stalls, mul.multiplies)
		squares := ratio(sqr.multiplies, mul.multiplies)
		t.Logf("%3d digits: product: %d instructions, %d with vectors, %d multiplications "+
			"(%.1f %% of those with vectors), of which %.1f %% may wait",
			n, mul.instructions, mul.vectors, mul.multiplies, 100*share, 100*waits)
		t.Logf("%3d digits: square: %d instructions, %d with vectors, %d multiplications "+
			"(%.3f times those of a product), of which %.1f %% may wait",
			n, sqr.instructions, sqr.vectors, sqr.multiplies, squares, 100*ratio(sqr.stalls, sqr.multiplies))
		if (n >= 40 && (share < 0.8 || waits > 0.01 || squares > 0.76)) || mul.multiplies != 4*n*n {
			t.Errorf("%d digits: %d multiplications are %.2f of the vector instructions; %.2f of them wait; "+
				"a square has %.2f times as many", n, mul.multiplies, share, waits, squares)
		}
	}
}

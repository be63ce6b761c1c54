package biprime_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math"
	"math/big"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"riskprop/crypto/biprime"
	"riskprop/crypto/modular"
	"riskprop/crypto/sample"
)

func newForm(t testing.TB, bits, n int) *biprime.Form {
	t.Helper()
	f, err := biprime.NewForm(bits, n)
	if err != nil {
		t.Fatal(err)
	}
	return f
}

func mustPanic(t *testing.T, f func()) {
	t.Helper()
	defer func() {
		t.Helper()
		if text, ok := recover().(string); !ok || !strings.HasPrefix(text, "biprime: ") {
			t.Errorf("recovered %q, want a panic of this package", text)
		}
	}()
	f()
}

func isPrime(x int) bool { return big.NewInt(int64(x)).ProbablyPrime(0) }

func pow2(bits int) *big.Int { return new(big.Int).Lsh(big.NewInt(1), uint(bits)) }

// The constants must match party/PROTOCOL.md, section 8.2: m0 = 4·∏ {odd primes up to 31} and M = ∏
// {primes 31 < ℓ <= B1}, with the largest B1 such that M·m0 < 2^(k/4-80) for a k-bit modulus. Below
// 1024 bits, the number of parties replaces 31, and the limit is 2^(k/2-96).
func TestFormConstants(t *testing.T) {
	for _, c := range []struct{ bits, n int }{
		{256, 3}, {256, 4}, {256, 7}, {320, 31}, {512, 5}, {1024, 3}, {1024, 31}, {2048, 3}, {2048, 10}, {4096, 3},
	} {
		f := newForm(t, c.bits, c.n)
		m0, m, limit, fixed := big.NewInt(4), big.NewInt(1), pow2(c.bits/2-96), c.n
		if c.bits >= 1024 {
			limit, fixed = pow2(c.bits/4-80), 31
		}
		next := 3
		for ; next <= fixed; next++ {
			if isPrime(next) {
				m0.Mul(m0, big.NewInt(int64(next)))
			}
		}
		b1 := 0
		for ; ; next++ {
			if !isPrime(next) {
				continue
			}
			larger := new(big.Int).Mul(m, big.NewInt(int64(next)))
			if new(big.Int).Mul(larger, m0).Cmp(limit) >= 0 {
				break
			}
			m, b1 = larger, next
		}
		if f.M0.Cmp(m0) != 0 || f.M.Cmp(m) != 0 || f.B1 != b1 || f.Step.Cmp(new(big.Int).Mul(m, m0)) != 0 {
			t.Errorf("%d bits, %d parties: m0 = %v, M = %v, B1 = %d, want %v, %v, %d",
				c.bits, c.n, f.M0, f.M, f.B1, m0, m, b1)
		}
		if f.FieldWidth() != c.bits/8+1 {
			t.Errorf("%d bits: an element of the field has %d bytes, want %d", c.bits, f.FieldWidth(), c.bits/8+1)
		}
	}
}

func TestNewFormRejectsInvalidParameters(t *testing.T) {
	for _, c := range []struct {
		name    string
		bits, n int
	}{
		{"too few bits", 254, 3},
		{"odd", 257, 3},
		{"too many bits", 4098, 3},
		{"two parties", 2048, 2},
		{"too many parties", 2048, 32},
		{"no room for the residues of 31 parties", 256, 31},
		{"room for m0 but not for another prime", 256, 23},
	} {
		if f, err := biprime.NewForm(c.bits, c.n); err == nil {
			t.Errorf("%s: got %+v", c.name, f)
		}
	}
}

// sieved returns the odd offsets below limit for which none of the primes divides base+offset.
func sieved(base *big.Int, limit int64, primes []int) []int64 {
	composite := make([]bool, limit)
	for _, p := range primes {
		residue := new(big.Int).Mod(base, big.NewInt(int64(p))).Int64()
		for c := (int64(p) - residue) % int64(p); c < limit; c += int64(p) {
			composite[c] = true
		}
	}
	var open []int64
	for c := int64(1); c < limit; c += 2 {
		if !composite[c] {
			open = append(open, c)
		}
	}
	return open
}

// Form.Field must be the first prime above 2^(bits+1). Every number in between is shown to be
// composite, by a small factor or by a base-2 Fermat test.
func TestFieldIsTheFirstPrime(t *testing.T) {
	var primes []int
	for p := 3; p < 1<<15; p += 2 {
		if isPrime(p) {
			primes = append(primes, p)
		}
	}
	for _, bits := range []int{256, 258, 512, 1024, 2048, 3072, 4096} {
		field, base := newForm(t, bits, 3).Field, pow2(bits+1)
		if !field.ProbablyPrime(2) {
			t.Errorf("%d bits: the field's order is not prime", bits)
		}
		var exps, mods []*big.Int
		for _, c := range sieved(base, new(big.Int).Sub(field, base).Int64(), primes) {
			m := new(big.Int).Add(base, big.NewInt(c))
			mods, exps = append(mods, m), append(exps, new(big.Int).Sub(m, big.NewInt(1)))
		}
		bases := make([]*big.Int, len(mods))
		for i := range bases {
			bases[i] = big.NewInt(2)
		}
		for i, x := range modular.ExpBatch(bases, exps, mods) {
			if x.Cmp(big.NewInt(1)) == 0 {
				t.Errorf("%d bits: 2^%d + %v may be an earlier prime", bits, bits+1, new(big.Int).Sub(mods[i], base))
			}
		}
	}
}

// split returns n random values that sum to x modulo m.
func split(r io.Reader, x, m *big.Int, n int) []*big.Int {
	pieces, rest := make([]*big.Int, n), new(big.Int).Set(x)
	for i := range pieces[1:] {
		pieces[i+1] = sample.Below(r, m)
		rest.Sub(rest, pieces[i+1])
	}
	pieces[0] = rest.Mod(rest, m)
	return pieces
}

// factor returns the parties' additive pieces of a random candidate factor that is coprime to f.M.
func factor(f *biprime.Form, r io.Reader) []*big.Int {
	pieces := split(r, sample.Unit(r, f.M), f.M, f.Parties)
	for i, b := range pieces {
		pieces[i] = f.Piece(i+1, b, r)
	}
	return pieces
}

func sum(xs []*big.Int) *big.Int {
	total := new(big.Int)
	for _, x := range xs {
		total.Add(total, x)
	}
	return total
}

func checkFactor(t *testing.T, f *biprime.Form, p *big.Int) {
	t.Helper()
	if p.BitLen() != f.Bits/2 || new(big.Int).Mul(p, p).Cmp(pow2(f.Bits-1)) < 0 {
		t.Errorf("factor %v is out of range", p)
	}
	if residue := new(big.Int).Add(p, big.NewInt(1)); residue.Mod(residue, f.M0).Sign() != 0 {
		t.Errorf("factor %v is not -1 modulo m0", p)
	}
}

func TestFactorsHaveTheForm(t *testing.T) {
	for _, c := range []struct{ bits, n int }{{256, 3}, {256, 7}, {288, 5}, {512, 31}} {
		f := newForm(t, c.bits, c.n)
		r := sample.Hash("candidates", fmt.Appendf(nil, "%v", c))
		for range 1000 {
			p, q := sum(factor(f, r)), sum(factor(f, r))
			checkFactor(t, f, p)
			if new(big.Int).GCD(nil, nil, p, f.M).Cmp(big.NewInt(1)) != 0 {
				t.Errorf("factor %v has a prime factor up to B1", p)
			}
			if err := f.CheckModulus(new(big.Int).Mul(p, q)); err != nil {
				t.Error(err)
			}
		}
	}
}

// repeater is an io.Reader that repeats data endlessly.
type repeater struct {
	data []byte
	at   int
}

func (r *repeater) Read(p []byte) (int, error) {
	for i := range p {
		p[i] = r.data[r.at%len(r.data)]
		r.at++
	}
	return len(p), nil
}

// Pieces must stay in range when the random multiple of Step and the residue take their extreme
// values. The largest multiple is computed independently from the allowed range of a factor.
func TestPiecesStayInRangeAtTheExtremes(t *testing.T) {
	for _, c := range []struct{ bits, n int }{{256, 3}, {256, 19}, {320, 31}, {1024, 3}, {2048, 31}} {
		f := newForm(t, c.bits, c.n)
		lo := new(big.Int).Sqrt(pow2(c.bits - 1))
		lo.Add(lo, big.NewInt(1))
		width := new(big.Int).Sub(pow2(c.bits/2), lo)
		width.Quo(width, big.NewInt(int64(c.n)))
		last := new(big.Int).Quo(width, f.Step)
		last.Sub(last, big.NewInt(2))
		if last.BitLen() < 90 {
			t.Errorf("%v: a piece has %d bits of freedom", c, last.BitLen())
		}
		residues := []*big.Int{new(big.Int), new(big.Int).Sub(f.M, big.NewInt(1))}
		for _, stream := range [][]byte{{0}, last.Bytes()} {
			for _, b := range residues {
				pieces := make([]*big.Int, c.n)
				for i := range pieces {
					pieces[i] = f.Piece(i+1, b, &repeater{data: stream})
					if residue := new(big.Int).Mod(pieces[i], f.M); residue.Cmp(b) != 0 || pieces[i].Sign() < 0 {
						t.Errorf("%v: piece %d has residue %v, want %v", c, i+1, residue, b)
					}
					want := new(big.Int)
					if i == 0 {
						want.Sub(f.M0, big.NewInt(1))
					}
					if new(big.Int).Mod(pieces[i], f.M0).Cmp(want) != 0 {
						t.Errorf("%v: piece %d is not %v modulo m0", c, i+1, want)
					}
				}
				checkFactor(t, f, sum(pieces))
			}
		}
	}
}

// A random piece exceeds the smallest piece for the same party and residue by a multiple of Step.
func TestPiecesDifferByMultiplesOfTheStep(t *testing.T) {
	f := newForm(t, 256, 3)
	rapid.Check(t, func(t *rapid.T) {
		i := rapid.IntRange(1, 3).Draw(t, "party")
		b := new(big.Int).Mod(new(big.Int).SetUint64(rapid.Uint64().Draw(t, "b")), f.M)
		lowest := f.Piece(i, b, &repeater{data: []byte{0}})
		seed := rapid.SliceOf(rapid.Byte()).Draw(t, "seed")
		piece := f.Piece(i, b, sample.Hash("piece", seed))
		multiple, rest := new(big.Int).QuoRem(new(big.Int).Sub(piece, lowest), f.Step, new(big.Int))
		if rest.Sign() != 0 || multiple.Sign() < 0 {
			t.Fatalf("pieces %v and %v do not differ by a multiple of Step", piece, lowest)
		}
	})
}

func TestPieceMisusePanics(t *testing.T) {
	f := newForm(t, 256, 3)
	r := sample.Hash("misuse")
	mustPanic(t, func() { f.Piece(0, new(big.Int), r) })
	mustPanic(t, func() { f.Piece(4, new(big.Int), r) })
	mustPanic(t, func() { f.Piece(1, f.M, r) })
	mustPanic(t, func() { f.Piece(1, big.NewInt(-1), r) })
}

// multipleOf returns the first of x, x+step, x+2·step, … that is divisible by l.
func multipleOf(l int, x, step *big.Int) *big.Int {
	x = new(big.Int).Set(x)
	for new(big.Int).Mod(x, big.NewInt(int64(l))).Sign() != 0 {
		x.Add(x, step)
	}
	return x
}

// TestExpected compares Form.Expected with known ranges and with the observed frequency of primes
// among random factors.
func TestExpected(t *testing.T) {
	for _, c := range []struct{ bits, low, high int }{{256, 200, 300}, {1024, 1550, 1650}, {2048, 4600, 5000}} {
		f := newForm(t, c.bits, 3)
		if f.Expected < c.low || f.Expected > c.high {
			t.Errorf("%d bits: one of %d candidates, want %d to %d", c.bits, f.Expected, c.low, c.high)
		}
	}
	f := newForm(t, 256, 3)
	r, primes := sample.Hash("expected"), 0
	const tries = 40_000
	for range tries {
		if sum(factor(f, r)).ProbablyPrime(1) {
			primes++
		}
	}
	expected := float64(tries) * float64(tries) / float64(primes) / float64(primes)
	if !(math.Abs(expected/float64(f.Expected)-1) <= 0.1) {
		t.Errorf("one of %.0f candidates has two primes, Expected is %d", expected, f.Expected)
	}
}

func TestCheckModulus(t *testing.T) {
	f := newForm(t, 256, 5)
	smallest := pow2(255) // rounded up below so that it is ≡ 1 (mod m0)
	smallest.Sub(smallest, new(big.Int).Mod(smallest, f.M0)).Add(smallest, f.M0).Add(smallest, big.NewInt(1))
	largest := pow2(256)
	largest.Sub(largest, new(big.Int).Mod(largest, f.M0)).Add(largest, big.NewInt(1))
	for _, c := range []struct {
		name string
		n    *big.Int
		good bool
	}{
		{"smallest", smallest, true},
		{"largest", largest, true},
		{"one more", new(big.Int).Add(smallest, big.NewInt(1)), false},
		{"right residue, one bit short", new(big.Int).Sub(smallest, f.M0), false},
		{"right residue, one bit too long", new(big.Int).Add(largest, f.M0), false},
		{"a factor in M", multipleOf(f.B1, smallest, f.M0), false},
		{"negative", new(big.Int).Neg(smallest), false},
		{"zero", new(big.Int), false},
	} {
		err := f.CheckModulus(c.n)
		if (err == nil) != c.good || (err != nil && !errors.Is(err, biprime.ErrForm)) {
			t.Errorf("%s: %v", c.name, err)
		}
	}
}

// Units must return the same values as repeated calls to sample.Unit.
func TestUnitsMatchSampleUnit(t *testing.T) {
	for _, bits := range []int{256, 1024} {
		f := newForm(t, bits, 3)
		for _, count := range []int{0, 1, 2, 7, 300} {
			units, r := f.Units(sample.Hash("units"), count), sample.Hash("units")
			if len(units) != count {
				t.Fatalf("%d units, want %d", len(units), count)
			}
			for i, got := range units {
				if want := sample.Unit(r, f.M); got.Cmp(want) != 0 {
					t.Fatalf("unit %d of %d is %v, want %v", i, count, got, want)
				}
			}
		}
	}
	f := newForm(t, 256, 3)
	afterZeros := func() io.Reader {
		return io.MultiReader(bytes.NewReader(make([]byte, 1<<10)), sample.Hash("units"))
	}
	if got, want := f.Units(afterZeros(), 1)[0], sample.Unit(afterZeros(), f.M); got.Cmp(want) != 0 {
		t.Errorf("the first unit after zeros is %v, want %v", got, want)
	}
}

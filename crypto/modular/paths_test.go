package modular

import (
	"bytes"
	"math/big"
	"slices"
	"strings"
	"testing"

	"riskprop/crypto/modular/internal/choice"
	"riskprop/party/partytest/long"
)

// boundaries returns the smallest and largest modulus bit lengths, and lengths on either side of a
// change in digit count or size class.
func boundaries() []int {
	sizes := []int{2, 3, 63, 64, 65, 127, 128, 129, 511, 512, 513, 2048, 2049}
	for _, words := range []int{3, 4, 5, 9, 16, 17} {
		sizes = append(sizes, 64*words-1, 64*words)
	}
	for bits := 520; bits < MaxBits; bits += 520 {
		sizes = append(sizes, bits-2, bits-1)
	}
	for _, digits := range []int{1, 2, 3, 4, 41, 123} { // avx2 digits have 56 bits
		sizes = append(sizes, 56*digits-2, 56*digits-1)
	}
	return append(sizes, 56*123, 56*123+1, MaxBits-1, MaxBits)
}

// edgeModuli returns three moduli of the given bit length: a random one, one with all bits set, and
// one with only the first and last bit set.
func (s source) edgeModuli(bits int) []*big.Int {
	ones := new(big.Int).Lsh(big.NewInt(1), uint(bits))
	return []*big.Int{s.modulus(bits), ones.Sub(ones, big.NewInt(1)), shiftedPlusOne(1, uint(bits-1))}
}

// edgeResidues returns n residues modulo m: edge cases first, then random values.
func (s source) edgeResidues(m *big.Int, n int) []*big.Int {
	xs := []*big.Int{new(big.Int).Sub(m, big.NewInt(1)), big.NewInt(1), new(big.Int).Rsh(m, 1), big.NewInt(2)}
	for len(xs) < n {
		xs = append(xs, s.number(m.BitLen()-1))
	}
	return xs[:n]
}

// computation pairs a vector operation with its math/big reference implementation.
type computation struct {
	run  func(v *Vector) []byte
	want func(xs []*big.Int, m *big.Int) []byte
}

// sampleEdgeModuli is like edgeModuli, but above 130 bits it returns only the modulus at index
// turn%3, unless slow tests are enabled.
func (s source) sampleEdgeModuli(bits, turn int) []*big.Int {
	moduli := s.edgeModuli(bits)
	if long.Enabled() || bits <= 130 {
		return moduli
	}
	return moduli[turn%3:][:1]
}

// checkBackends runs c on every backend and checks that the results match math/big byte for byte.
func checkBackends(t *testing.T, m *big.Int, xs []*big.Int, c computation) {
	t.Helper()
	want := c.want(refMap(xs, func(x *big.Int) *big.Int { return new(big.Int).Mod(x, m) }), m)
	for _, e := range engines() {
		if got := c.run(newRing(m, e).Vector(xs)); !bytes.Equal(got, want) {
			t.Errorf("%d residues mod %x: the results of path %s differ from math/big", len(xs), m, e.name)
		}
	}
}

// fullComputation returns a computation that uses every arithmetic operation.
func fullComputation(exps []*big.Int, sums Sums) computation {
	bits := 6
	for _, e := range exps {
		bits = max(bits, e.BitLen())
	}
	return computation{
		func(v *Vector) []byte { return runAllOps(v, v.ring.FixedBase(v.At(0), bits), exps, sums) },
		func(xs []*big.Int, m *big.Int) []byte { return refAllOps(xs, exps, bits, sums, m) },
	}
}

// quickComputation returns a cheap computation that exercises the multiplication, squaring and
// selection kernels.
func quickComputation() computation {
	return computation{
		func(v *Vector) []byte { return v.ExpSecret(big.NewInt(6), 3).Mul(v).Append(v.Append(nil)) },
		func(xs []*big.Int, m *big.Int) []byte {
			powers := refMap(xs, func(x *big.Int) *big.Int { return refExp(x, big.NewInt(7), m) })
			return refAppend(refAppend(nil, xs, m), powers, m)
		},
	}
}

func TestBackendsAgreeAtBoundarySizes(t *testing.T) {
	long.NoRace(t)
	s := newSource(12)
	for i, bits := range boundaries() {
		for _, m := range s.sampleEdgeModuli(bits, i) {
			xs := s.edgeResidues(m, 2+bits%7)
			if bits > 1100 {
				checkBackends(t, m, xs, quickComputation())
				continue
			}
			exps := append(s.numbers(1, 6), big.NewInt(5), new(big.Int))
			checkBackends(t, m, xs, fullComputation(exps, s.sums(len(xs), 6, 3, 0, 1)))
		}
	}
}

func TestBackendsAgreeWithPartlyFilledLanes(t *testing.T) {
	long.NoRace(t)
	s := newSource(13)
	for _, n := range []int{1, 2, 3, 4, 5, 6, 7, 8, 9, 15, 16, 17, 40} {
		m := s.edgeModuli(130)[n%3]
		lengths := slices.Repeat([]int{n, 2, 0}, n)
		checkBackends(t, m, s.edgeResidues(m, n), fullComputation(s.numbers(max(2, n), 128), s.sums(n, 64, lengths[:2*n]...)))
	}
}

// Residues that share a factor with the modulus, such as 0, have no inverse, but all other
// operations must work on them.
func TestBackendsAgreeOnNonUnits(t *testing.T) {
	long.NoRace(t)
	s := newSource(14)
	m := new(big.Int).Exp(big.NewInt(3*5*7), big.NewInt(20), nil)
	counts := []int{1, 4, 8, 9, 19} // vector lengths at and above the backends' lane counts
	for n := 1; n < 20; n++ {
		if !long.Enabled() && !slices.Contains(counts, n) {
			continue
		}
		xs := s.edgeResidues(m, n)
		xs[n/2] = big.NewInt(105)
		xs[n-1] = new(big.Int)
		checkBackends(t, m, xs, fullComputation(s.numbers(2, 128), s.sums(n, 40, n, 5)))
	}
}

func TestPathsInUse(t *testing.T) {
	var names []string
	for _, e := range supported() {
		names = append(names, e.name)
	}
	t.Logf("this program uses path %s; supported: %v", Path(), names)
	if e, err := choose(choice.Value(), supported()); err != nil || Path() != e.name || CheckPath() != nil {
		t.Errorf("path %s, %v; want %v, %v", Path(), CheckPath(), e, err)
	}
	for _, bits := range []int{2, 63, 64, 256, MaxBits / 2} {
		n := newSource(15).modulus(bits)
		for _, m := range []*big.Int{n, new(big.Int).Mul(n, n)} {
			if got := NewRing(m).context.e.name; got != Path() {
				t.Errorf("a ring for %d bits uses path %s, want %s", m.BitLen(), got, Path())
			}
		}
	}
}

func TestChooseBackend(t *testing.T) {
	for _, c := range []struct {
		value     string
		supported string
		want      string // backend name, or a substring of the error message
	}{
		{"", "ifma adx portable", "ifma"},
		{"auto", "ifma portable", "ifma"},
		{"auto", "avx2 adx portable", "avx2"},
		{"avx2", "ifma avx2 adx portable", "avx2"},
		{"avx2", "adx portable", "not supported by this build or CPU"},
		{"auto", "adx portable", "adx"},
		{"", "portable", "portable"},
		{"", "a64 portable", "a64"},
		{"portable", "a64 portable", "portable"},
		{"a64", "adx portable", "not supported by this build or CPU"},
		{"portable", "ifma adx portable", "portable"},
		{"adx", "ifma adx portable", "adx"},
		{"ifma", "ifma adx portable", "ifma"},
		{"adx", "ifma portable", "not supported by this build or CPU"},
		{"ifma", "adx portable", "not supported by this build or CPU"},
		{"fast", "ifma adx portable", `RISKPROP_MODULAR="fast": want auto, ifma, avx2, adx, a64 or portable`},
		{"big", "ifma adx portable", `RISKPROP_MODULAR="big": want auto, ifma, avx2, adx, a64 or portable`},
		{"ADX", "ifma adx portable", "want auto"},
	} {
		var engines []*engine
		for _, name := range strings.Fields(c.supported) {
			engines = append(engines, &engine{name: name})
		}
		e, err := choose(c.value, engines)
		if err != nil {
			if !strings.HasPrefix(err.Error(), "modular: ") || !strings.Contains(err.Error(), c.want) {
				t.Errorf("%q of %s: error %v, want %s", c.value, c.supported, err, c.want)
			}
		} else if e.name != c.want {
			t.Errorf("%q of %s: got %s, want %s", c.value, c.supported, e.name, c.want)
		}
	}
}

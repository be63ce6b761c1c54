package modular

import (
	"math/big"
	"math/rand/v2"
	"runtime"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"riskprop/crypto/modular/internal/ifma"
	"riskprop/party/partytest/long"
)

// sizes lists the modulus bit lengths to test: very small ones, lengths around word boundaries, and
// production sizes.
var sizes = []int{2, 3, 8, 9, 63, 64, 65, 127, 128, 256, 512, 1024, 2048, 4096}

// engines returns the backends that this build and machine support. It always includes ifma, which
// falls back to a Go reference implementation.
func engines() []*engine {
	if ifma.Available() {
		return supported()
	}
	return append(supported(), ifmaEngine())
}

// engineOf returns the entry of engines that r's backend is based on.
func engineOf(r *Ring) *engine {
	list := engines()
	return list[slices.IndexFunc(list, func(e *engine) bool { return e.name == r.context.e.name })]
}

// eachBackend runs test as a subtest for each backend. Only amd64 can use ifma in production, so
// other architectures skip it unless slow tests are enabled.
func eachBackend(t *testing.T, test func(t *testing.T, e *engine)) {
	t.Helper()
	for _, e := range engines() {
		t.Run(e.name, func(t *testing.T) {
			if e.name == "ifma" && runtime.GOARCH != "amd64" {
				long.Test(t)
			}
			test(t, e)
		})
	}
}

// drawRing returns the ring modulo m on a randomly chosen backend.
func drawRing(t *rapid.T, m *big.Int) *Ring {
	return newRing(m, drawEngine(t))
}

func drawEngine(t *rapid.T) *engine { return rapid.SampledFrom(engines()).Draw(t, "path") }

// shiftedPlusOne returns x·2^bits + 1.
func shiftedPlusOne(x int64, bits uint) *big.Int {
	m := new(big.Int).Lsh(big.NewInt(x), bits)
	return m.SetBit(m, 0, 1)
}

// numbers generates integers in [0, 2^bits), with a bias towards boundary values.
func numbers(bits int) *rapid.Generator[*big.Int] {
	words := rapid.SliceOfN(rapid.Uint64(), ceilDiv(bits, 64), ceilDiv(bits, 64))
	return rapid.Custom(func(t *rapid.T) *big.Int {
		x, top := new(big.Int), new(big.Int).Lsh(big.NewInt(1), uint(bits))
		switch rapid.IntRange(0, 7).Draw(t, "kind") {
		case 0:
			return x.SetInt64(int64(rapid.IntRange(0, 2).Draw(t, "small"))).Mod(x, top)
		case 1:
			return x.Sub(top, big.NewInt(1))
		}
		for _, w := range words.Draw(t, "words") {
			x.Lsh(x, 64).Or(x, new(big.Int).SetUint64(w))
		}
		return x.Mod(x, top)
	})
}

// moduli generates odd moduli of at most the given bit length. Each has a length listed in sizes,
// or is the square of such a number.
func moduli(bits int) *rapid.Generator[*big.Int] {
	fitting := slices.DeleteFunc(slices.Clone(sizes), func(n int) bool { return n > bits })
	return rapid.Custom(func(t *rapid.T) *big.Int {
		n := rapid.SampledFrom(fitting).Draw(t, "bits")
		m := numbers(n).Draw(t, "modulus")
		m.SetBit(m, 0, 1)
		m.SetBit(m, n-1, 1)
		if 2*n <= bits && rapid.Bool().Draw(t, "square") {
			m.Mul(m, m)
		}
		return m
	})
}

// residues generates slices of up to max values in [0, m), with a bias towards m-1.
func residues(m *big.Int, max int) *rapid.Generator[[]*big.Int] {
	return rapid.SliceOfN(rapid.Custom(func(t *rapid.T) *big.Int {
		if rapid.IntRange(0, 7).Draw(t, "last") == 0 {
			return new(big.Int).Sub(m, big.NewInt(1))
		}
		x := numbers(m.BitLen()).Draw(t, "residue")
		return x.Mod(x, m)
	}), 0, max)
}

// unchanged snapshots lists and returns a function that fails the test if they have since changed.
// No function in this package may modify its arguments.
func unchanged(t *testing.T, lists ...[]*big.Int) (check func()) {
	t.Helper()
	before := make([][]*big.Int, len(lists))
	for i, list := range lists {
		before[i] = copies(list)
	}
	return func() {
		t.Helper()
		for i, list := range lists {
			if !equal(list, before[i]) {
				t.Errorf("argument %d was modified", i)
			}
		}
	}
}

func copies(xs []*big.Int) []*big.Int {
	out := make([]*big.Int, len(xs))
	for i, x := range xs {
		out[i] = new(big.Int).Set(x)
	}
	return out
}

func equal(a, b []*big.Int) bool {
	return slices.EqualFunc(a, b, func(x, y *big.Int) bool { return x.Cmp(y) == 0 })
}

// wantInts compares a vector with the expected values and checks that its encoding is canonical.
func wantInts(t fataler, what string, got *Vector, want []*big.Int) {
	t.Helper()
	if !equal(got.Ints(), want) {
		t.Fatalf("%s mod %v:\n got %v\nwant %v", what, got.ring.m, got.Ints(), want)
	}
	if got.Len() != len(want) {
		t.Fatalf("%s: %d residues, want %d", what, got.Len(), len(want))
	}
	again, err := got.ring.Decode(got.Append(nil))
	if err != nil || !equal(again.Ints(), want) {
		t.Fatalf("%s: result is not canonical: %v", what, err)
	}
}

type fataler interface {
	Helper()
	Fatalf(format string, args ...any)
}

// wantPanic checks that call panics with a message that starts with "modular:".
func wantPanic(t *testing.T, name string, call func()) {
	t.Helper()
	defer func() {
		t.Helper()
		text, ok := recover().(string)
		if !ok || len(text) < 9 || text[:8] != "modular:" {
			t.Errorf("%s: want a panic that begins with modular:, got %q", name, text)
		}
	}()
	call()
}

// source is a seeded RNG for tests that need large random numbers rather than edge cases.
type source struct{ *rand.Rand }

func newSource(seed uint64) source { return source{rand.New(rand.NewPCG(seed, 0))} }

// number returns a random integer of at most the given bit length. It is uniform only if bits is a
// multiple of 64; otherwise its top bit is nearly always set.
func (s source) number(bits int) *big.Int {
	x := new(big.Int)
	for n := 0; n < bits; n += 64 {
		x.Lsh(x, 64).Or(x, new(big.Int).SetUint64(s.Uint64()))
	}
	return x.Rsh(x, uint(x.BitLen()-min(bits, x.BitLen())))
}

func (s source) numbers(n, bits int) []*big.Int {
	out := make([]*big.Int, n)
	for i := range out {
		out[i] = s.number(bits)
	}
	return out
}

// modulus returns an odd number of exactly the given bit length.
func (s source) modulus(bits int) *big.Int {
	m := s.number(bits)
	return m.SetBit(m.SetBit(m, 0, 1), bits-1, 1)
}

// ring returns a ring on the default backend, with a random modulus of exactly the given bit
// length.
func (s source) ring(bits int) *Ring { return NewRing(s.modulus(bits)) }

func (s source) vector(r *Ring, n int) *Vector { return r.Vector(s.numbers(n, r.m.BitLen())) }

// sums returns random weighted sums over an n-element vector. Sum i has lengths[i] terms, and
// weights have at most weightBits bits.
func (s source) sums(n, weightBits int, lengths ...int) Sums {
	sums := Sums{Offsets: []int{0}}
	for _, length := range lengths {
		for range length {
			sums.Index = append(sums.Index, uint32(s.IntN(n)))
			sums.Weights = append(sums.Weights, s.Uint64()>>(64-weightBits))
		}
		sums.Offsets = append(sums.Offsets, len(sums.Index))
	}
	return sums
}

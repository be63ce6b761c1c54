package scalar

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"riskprop/crypto/modular/internal/kerneltest"
	"riskprop/party/partytest/long"
)

// Products and squares must be correct and bit-identical across implementations, for every operand
// length and for extreme moduli and operands. Above 8 digits, only a seventh of the operand pairs
// are tested unless slow tests are enabled.
func TestProductsAndSquares(t *testing.T) {
	long.NoRace(t)
	s := newSource(1)
	ways := implementations(t)
	for n := 1; n <= MaxDigits; n++ {
		for _, m := range s.moduli(n) {
			values := s.values(m)
			for i, x := range values {
				for j, y := range values[i:] {
					if n > 8 && !long.Enabled() && (i+j+n)%7 != 0 {
						continue
					}
					checkProduct(t, ways, m, x, y)
				}
				checkSquare(t, ways, m, x)
			}
		}
	}
}

func checkProduct(t fataler, impls []implementation, m modulus, x, y []uint64) {
	t.Helper()
	var first []uint64
	for _, way := range impls {
		z, err := m.product(way, x, y)
		if err != nil {
			t.Fatalf("product: %v", err)
		}
		if first == nil {
			if first, err = z, m.check(z, x, y); err != nil {
				t.Fatalf("product: %s: %v", way.name, err)
			}
		}
		if !slices.Equal(z, first) {
			t.Fatalf("product of %d digits: %s gives %x, %s gives %x", len(x), way.name, z, impls[0].name, first)
		}
	}
}

func checkSquare(t fataler, impls []implementation, m modulus, x []uint64) {
	t.Helper()
	want, err := m.product(impls[0], x, x)
	if err != nil {
		t.Fatalf("square: %v", err)
	}
	for _, way := range impls {
		z, err := m.square(way, x)
		if err != nil || !slices.Equal(z, want) {
			t.Fatalf("square of %x mod %x: %s gives %x, the product is %x: %v", x, m.m, way.name, z, want, err)
		}
	}
}

type fataler interface {
	Helper()
	Fatalf(format string, args ...any)
}

// The result may overwrite either operand or both, and both operands may be the same slice.
func TestAliasing(t *testing.T) {
	s := newSource(2)
	for _, way := range implementations(t) {
		for n := 1; n <= MaxDigits; n++ {
			m := s.moduli(n)[n%7]
			x, y := s.digits(n), s.digits(n)
			want, _ := m.product(way, x, y)
			wantSquare, _ := m.product(way, x, x)
			kerneltest.Kernel{
				Mul:     func(z, x, y, t []uint64) { way.Mul(z, x, y, m.m, m.k0, t) },
				Sqr:     func(z, x, t []uint64) { way.Sqr(z, x, m.m, m.k0, t) },
				Scratch: Scratch(n),
			}.Aliases(t, fmt.Sprintf("%s, %d digits", way.name, n), x, y, want, wantSquare)
		}
	}
}

func TestProductsOfRandomOperands(t *testing.T) {
	ways := implementations(t)
	digit := rapid.OneOf(rapid.Uint64(), rapid.SampledFrom([]uint64{0, 1, ^uint64(0), 1 << 63}))
	rapid.Check(t, func(t *rapid.T) {
		n := rapid.IntRange(1, MaxDigits).Draw(t, "n")
		operand := rapid.SliceOfN(digit, n, n)
		m := operand.Draw(t, "m")
		m[0] |= 1
		x, y := operand.Draw(t, "x"), operand.Draw(t, "y")
		checkProduct(t, ways, newModulus(m), x, y)
		checkSquare(t, ways, newModulus(m), x)
	})
}

func FuzzMul(f *testing.F) {
	f.Add([]byte{})
	f.Add(slices.Repeat([]byte{0xff}, 3*8*8))
	f.Add(slices.Repeat([]byte{0xff, 0, 0, 0, 0, 0, 0, 0x80}, 3*9))
	f.Add(slices.Repeat([]byte{1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0}, 3*17))
	ways := implementations(f)
	f.Fuzz(func(t *testing.T, raw []byte) {
		n := min(len(raw)/(3*8)+1, MaxDigits)
		words := make([]uint64, 3*n)
		for i, b := range raw[:min(len(raw), 8*len(words))] {
			words[i/8] |= uint64(b) << (i % 8 * 8)
		}
		m, x, y := words[:n:n], words[n:2*n:2*n], words[2*n:]
		m[0] |= 1
		checkProduct(t, ways, newModulus(m), x, y)
		checkSquare(t, ways, newModulus(m), x)
	})
}

// Select must return the table entry at index, or zero if index is out of range, whatever the
// number and length of the entries.
func TestSelect(t *testing.T) {
	s := newSource(3)
	for _, way := range implementations(t) {
		for n := 1; n <= MaxDigits; n++ {
			for _, entries := range []int{1, 2, 3, 8, 32, 33} {
				table := s.digits(n * entries)
				copied := kerneltest.Guard(table)
				for _, index := range []uint64{
					0, 1, uint64(entries) - 1, uint64(entries), 1 << 32, 1 << 63, ^uint64(0),
				} {
					want := make([]uint64, n)
					if index < uint64(entries) {
						want = table[int(index)*n:][:n]
					}
					z := kerneltest.Guard(s.digits(n))
					way.Select(z.Words, copied.Words, index)
					if !slices.Equal(z.Words, want) || !z.Intact() {
						t.Fatalf("%s: entry %d of %d, %d digits: got %x, want %x",
							way.name, index, entries, n, z.Words, want)
					}
				}
				if !slices.Equal(copied.Words, table) || !copied.Intact() {
					t.Fatalf("%s: modified the table", way.name)
				}
			}
		}
	}
}

func TestSizes(t *testing.T) {
	for bits, want := range map[int]int{1: 1, 63: 1, 64: 1, 65: 2, 2048: 32, 2049: 33, 4095: 64, 8192: MaxDigits} {
		if got := Digits(bits); got != want {
			t.Errorf("%d bits: %d digits, want %d", bits, got, want)
		}
	}
}

// Invalid lengths must cause a panic before any memory is accessed.
func TestPanics(t *testing.T) {
	w := func(n int) []uint64 { return make([]uint64, n) }
	k := Portable()
	calls := map[string]func(){
		"no digits":           func() { k.Mul(nil, nil, nil, nil, 1, w(9)) },
		"too many digits":     func() { x := w(MaxDigits + 1); k.Mul(x, x, x, x, 1, w(1000)) },
		"short x":             func() { k.Mul(w(4), w(3), w(4), w(4), 1, w(16)) },
		"long y":              func() { k.Mul(w(4), w(4), w(5), w(4), 1, w(16)) },
		"short modulus":       func() { k.Mul(w(4), w(4), w(4), w(3), 1, w(16)) },
		"short memory":        func() { k.Mul(w(4), w(4), w(4), w(4), 1, w(Scratch(4)-1)) },
		"square, long x":      func() { k.Sqr(w(4), w(5), w(4), 1, w(16)) },
		"square, modulus":     func() { k.Sqr(w(4), w(4), w(5), 1, w(16)) },
		"square, no memory":   func() { k.Sqr(w(4), w(4), w(4), 1, nil) },
		"select into nothing": func() { k.Select(nil, w(4), 0) },
		"select from nothing": func() { k.Select(w(4), nil, 0) },
		"part of an entry":    func() { k.Select(w(4), w(9), 0) },
		"shift of nothing":    func() { Shift(nil, nil, nil, 1, 0) },
		"shift, short x":      func() { Shift(w(4), w(3), w(4), 1, 0) },
		"shift, long modulus": func() { Shift(w(4), w(4), w(5), 1, 0) },
		"shift too far":       func() { Shift(w(4), w(4), w(4), 1, MaxShift+1) },
	}
	for name, call := range calls {
		if text := panicOf(call); len(text) < 7 || text[:7] != "scalar:" {
			t.Errorf("%s: panic %q, want the prefix scalar:", name, text)
		}
	}
}

func panicOf(call func()) (text string) {
	defer func() {
		if r := recover(); r != nil {
			text = fmt.Sprint(r)
		}
	}()
	call()
	return ""
}

func TestNoAllocations(t *testing.T) {
	m := newSource(4).moduli(33)[5]
	z, working, table := make([]uint64, 33), make([]uint64, Scratch(33)), make([]uint64, 33*32)
	for _, way := range implementations(t) {
		if got := testing.AllocsPerRun(10, func() {
			way.Mul(z, m.m, m.m, m.m, m.k0, working)
			way.Sqr(z, z, m.m, m.k0, working)
			way.Select(z, table, 3)
			Shift(z, z, m.m, m.k0, 62)
		}); got != 0 {
			t.Errorf("%s: %v allocations", way.name, got)
		}
	}
}

// Package kerneltest provides helpers shared by the tests of the arithmetic kernels.
package kerneltest

import (
	"slices"
	"testing"
)

// Guarded is a slice of words surrounded by guard words, which must not change.
type Guarded struct{ all, Words []uint64 }

const guards = 16

// Guard returns a copy of words surrounded by guard words.
func Guard(words []uint64) Guarded {
	all := make([]uint64, len(words)+2*guards)
	for i := range all {
		all[i] = guardAt(i)
	}
	g := Guarded{all, all[guards : guards+len(words) : guards+len(words)]}
	copy(g.Words, words)
	return g
}

// Dirty returns a guarded scratch buffer of the given length. All its bits are set, to expose
// kernels that rely on zeroed memory.
func Dirty(words int) Guarded { return Guard(slices.Repeat([]uint64{^uint64(0)}, words)) }

// Intact reports whether the guard words are unchanged.
func (g Guarded) Intact() bool {
	for i, w := range g.all {
		if (i < guards || i >= guards+len(g.Words)) && w != guardAt(i) {
			return false
		}
	}
	return true
}

func guardAt(i int) uint64 { return 0xdeadbeefcafe0000 + uint64(i) }

// Kernel holds the multiplication and squaring functions under test, bound to a fixed modulus.
// Scratch is the length in words of their scratch buffer t.
type Kernel struct {
	Mul     func(z, x, y, t []uint64)
	Sqr     func(z, x, t []uint64)
	Scratch int
}

// Aliases checks that k computes correct results when its arguments alias each other. product and
// square are the expected results for x·y and x².
func (k Kernel) Aliases(t testing.TB, what string, x, y, product, square []uint64) {
	t.Helper()
	for _, c := range []struct {
		name string
		want []uint64
		call func(x, y, t []uint64) (z []uint64)
	}{
		{"z is x", product, func(x, y, t []uint64) []uint64 { k.Mul(x, x, y, t); return x }},
		{"z is y", product, func(x, y, t []uint64) []uint64 { k.Mul(y, x, y, t); return y }},
		{"x is y", square, func(x, y, t []uint64) []uint64 { k.Mul(y, x, x, t); return y }},
		{"all the same", square, func(x, _, t []uint64) []uint64 { k.Mul(x, x, x, t); return x }},
		{"square in place", square, func(x, _, t []uint64) []uint64 { k.Sqr(x, x, t); return x }},
	} {
		a := Guard(x)
		b := Guard(y)
		working := Dirty(k.Scratch)
		got := c.call(a.Words, b.Words, working.Words)
		if !slices.Equal(got, c.want) || !a.Intact() || !b.Intact() || !working.Intact() {
			t.Errorf("%s, %s: got %x, want %x", what, c.name, got, c.want)
		}
	}
}

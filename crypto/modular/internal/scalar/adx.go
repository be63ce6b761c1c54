//go:build amd64 && !purego

package scalar

import "golang.org/x/sys/cpu"

// ADX returns the assembly kernel, or nil if this build does not include it or the processor does
// not support its instructions.
//
// The kernel works on blocks of eight digits and handles leftover digits more slowly, so it is most
// efficient when the digit count is a multiple of eight. For 64 digits or more, a multiple of
// sixteen is best, because the kernel then uses Karatsuba multiplication. Memory aligned to 64
// bytes is slightly faster.
func ADX() *Kernel {
	if !cpu.X86.HasBMI2 || !cpu.X86.HasADX {
		return nil
	}
	return &Kernel{multiply: multiplyADX, square: squareADX, reduce: reduceADX, pick: pickADX}
}

func pickADX(z, table []uint64, index uint64) { selectADX(z, table, len(table)/len(z), index) }

// usesKaratsuba reports whether n-digit operands are split into halves for Karatsuba
// multiplication, which needs three half-size products instead of four. At 64 digits, this was
// measured to save a sixth of the time for a product and a twentieth for a square; smaller sizes
// gain nothing. n must be a multiple of 16 so that each half consists of whole eight-digit blocks.
func usesKaratsuba(n int) bool { return n >= 64 && n%16 == 0 }

func multiplyADX(t, x, y, work []uint64) {
	n := len(x)
	if !usesKaratsuba(n) {
		mulADX(t, x, y)
		return
	}
	h := n / 2
	// With x and y split into halves, let d = (x₀-x₁)·(y₀-y₁). Karatsuba's middle term x₀·y₁ +
	// x₁·y₀ equals x₀·y₀ + x₁·y₁ - d. The magnitude and sign of d are stored separately.
	middle, work := work[:n], work[n:]
	sign := differenceADX(t[:h], x[:h], x[h:]) ^ differenceADX(t[h:n], y[:h], y[h:])
	multiplyADX(middle, t[:h], t[h:n], work)
	multiplyADX(t[:n], x[:h], y[:h], work)
	multiplyADX(t[n:], x[h:], y[h:], work)
	joinADX(t, middle, ^sign)
}

func squareADX(t, x, work []uint64) {
	n := len(x)
	if !usesKaratsuba(n) {
		sqrADX(t, x)
		return
	}
	h := n / 2
	middle, work := work[:n], work[n:]
	differenceADX(t[:h], x[:h], x[h:])
	squareADX(middle, t[:h], work)
	squareADX(t[:n], x[:h], work)
	squareADX(t[n:], x[h:], work)
	joinADX(t, middle, ^uint64(0))
}

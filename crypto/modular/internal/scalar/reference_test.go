package scalar

import "math/bits"

// reference returns a simple schoolbook kernel against which the optimized kernels are compared.
func reference() *Kernel {
	return &Kernel{
		multiply: multiplyReference,
		square:   func(t, x, work []uint64) { multiplyReference(t, x, x, work) },
		reduce:   reduceReference,
		pick:     pickReference,
	}
}

func multiplyReference(t, x, y, _ []uint64) {
	clear(t)
	for i, d := range y {
		t[i+len(x)] = addRowReference(t[i:i+len(x)], x, d)
	}
}

func reduceReference(z, t, m []uint64, k0 uint64) {
	n := len(m)
	var carry uint64
	for i := range n {
		q := t[i] * k0
		high := addRowReference(t[i:i+n], m, q)
		t[i+n], carry = bits.Add64(t[i+n], high, carry)
		t[i] = q
	}
	var borrow uint64
	for i, d := range m {
		z[i], borrow = bits.Sub64(t[n+i], d&-carry, borrow)
	}
}

func addRowReference(t, x []uint64, d uint64) (carry uint64) {
	for i, w := range x {
		high, low := bits.Mul64(w, d)
		var c uint64
		low, c = bits.Add64(low, carry, 0)
		high += c
		t[i], c = bits.Add64(t[i], low, 0)
		carry = high + c
	}
	return carry
}

func pickReference(z, table []uint64, index uint64) {
	clear(z)
	if entries := uint64(len(table) / len(z)); index < entries {
		copy(z, table[int(index)*len(z):])
	}
}

package ladder

import (
	"crypto/subtle"
	"slices"
)

// Word is the padding unit in bytes: bit lists are zero-padded to a multiple of it.
const Word = 8

// Size returns the padded length in bytes of a list with one bit per position.
func Size(positions int) int { return (positions + 8*Word - 1) / (8 * Word) * Word }

// Bit returns the bit of list at position. Position 0 is the lowest bit of the first byte.
func Bit(list []byte, position int) byte { return list[position/8] >> (position % 8) & 1 }

// Lists transposes numbers into concatenated bit lists. List i, for i < bits, holds bit i of every
// number.
func Lists(numbers []uint64, bits int) []byte {
	size := Size(len(numbers))
	lists := make([]byte, bits*size)
	for position, number := range numbers {
		for bit := range bits {
			lists[bit*size+position/8] |= byte(number>>bit&1) << (position % 8)
		}
	}
	return lists
}

// Number extracts the number at position from lists, which must be in the format of [Lists].
func Number(lists []byte, position, bits int) (number uint64) {
	for bit := range bits {
		number |= uint64(Bit(lists[bit*len(lists)/bits:], position)) << bit
	}
	return number
}

// Vector is a bit-sliced vector over GF(2^b). It consists of b bit lists, called planes; plane i
// holds every element's coefficient of x^i. No exported function modifies a Vector.
type Vector [][]byte

// Len returns the length of one plane in bytes.
func (v Vector) Len() int { return len(v[0]) }

// Bytes returns the concatenation of the planes.
func (v Vector) Bytes() []byte { return slices.Concat(v...) }

// Slice returns the subvector formed by bytes [from, to) of each plane. It shares memory with v.
func (v Vector) Slice(from, to int) Vector {
	part := make(Vector, len(v))
	for i, plane := range v {
		part[i] = plane[from:to]
	}
	return part
}

// Gather returns a new vector of the elements at the given positions.
func (v Vector) Gather(positions []uint32) Vector {
	picked := zero(len(v), Size(len(positions)))
	for i, plane := range v {
		for at, position := range positions {
			picked[i][at/8] |= Bit(plane, int(position)) << (at % 8)
		}
	}
	return picked
}

// Concat joins one or more vectors.
func Concat(vectors ...Vector) Vector {
	joined := make(Vector, len(vectors[0]))
	for i := range joined {
		planes := make([][]byte, len(vectors))
		for j, v := range vectors {
			planes[j] = v[i]
		}
		joined[i] = slices.Concat(planes...)
	}
	return joined
}

// parse is the inverse of Bytes.
func parse(planes int, data []byte) Vector {
	v, size := make(Vector, planes), len(data)/planes
	for i := range v {
		v[i] = data[i*size : (i+1)*size]
	}
	return v
}

func zero(planes, size int) Vector { return parse(planes, make([]byte, planes*size)) }

// plus returns v + w.
func (v Vector) plus(w Vector) Vector {
	sum := zero(len(v), v.Len())
	for i := range sum {
		subtle.XORBytes(sum[i], v[i], w[i])
	}
	return sum
}

// times returns the element-wise product of v and w.
func (v Vector) times(w Vector) Vector {
	product, both := zero(len(v), v.Len()), make([]byte, v.Len())
	for i, x := range v {
		for j, y := range w {
			for at := range both {
				both[at] = x[at] & y[at]
			}
			product.add(multiply(len(v), 1<<i, 1<<j), both)
		}
	}
	return product
}

// add adds a public field element to v, in place, at each position whose bit is set in list.
func (v Vector) add(element int, list []byte) {
	for i, plane := range v {
		if element>>i&1 == 1 {
			subtle.XORBytes(plane, plane, list)
		}
	}
}

// multiply returns the product of two public elements of GF(2^b), for b from 2 to 5.
func multiply(b, x, y int) (product int) {
	modulus := [...]int{2: 0b111, 3: 0b1011, 4: 0b10011, 5: 0b100101}[b]
	for ; y > 0; y >>= 1 {
		product ^= x * (y & 1)
		x <<= 1
		x ^= modulus * (x >> b)
	}
	return product
}

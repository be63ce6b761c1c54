package schema

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math/big"
	"math/bits"
)

// AppendUint appends x as a big-endian integer of width bytes. It panics if x is negative or does
// not fit. That would be a bug in the caller, because widths are derived from public bounds that a
// party's own values never exceed.
func AppendUint(dst []byte, x *big.Int, width int) []byte {
	if x.Sign() < 0 || x.BitLen() > 8*width {
		panic("schema: integer does not fit its width")
	}
	at := len(dst)
	dst = append(dst, make([]byte, width)...)
	fill(dst[at:], x)
	return dst
}

// fill is like x.FillBytes(out), but copies a word at a time. The buffer must be zeroed and large
// enough.
func fill(out []byte, x *big.Int) {
	var word [8]byte
	for _, w := range x.Bits() {
		binary.BigEndian.PutUint64(word[:], uint64(w))
		size := min(len(out), bits.UintSize/8)
		copy(out[len(out)-size:], word[8-size:])
		out = out[:len(out)-size]
	}
}

// Uints splits data into big-endian integers of width bytes. Each must be less than bound;
// otherwise the error gives its index. The integers share one backing array.
func Uints(data []byte, width int, bound *big.Int) ([]*big.Int, error) {
	if err := checkList(data, width); err != nil {
		return nil, err
	}
	out := make([]*big.Int, len(data)/width)
	size := width*8/bits.UintSize + 1
	words, ints := make([]big.Word, size*len(out)), make([]big.Int, len(out))
	for i := range out {
		buf := words[i*size : i*size : (i+1)*size]
		out[i] = ints[i].SetBits(buf).SetBytes(data[i*width : (i+1)*width])
		if out[i].Cmp(bound) >= 0 {
			return nil, fmt.Errorf("integer at index %d is out of range", i)
		}
	}
	return out, nil
}

// CheckUints validates data like [Uints] without decoding the integers. The bound must fit in width
// bytes.
func CheckUints(data []byte, width int, bound *big.Int) error {
	if err := checkList(data, width); err != nil {
		return err
	}
	limit := bound.FillBytes(make([]byte, width))
	for i := range len(data) / width {
		if bytes.Compare(data[i*width:(i+1)*width], limit) >= 0 {
			return fmt.Errorf("integer at index %d is out of range", i)
		}
	}
	return nil
}

// checkList checks that width is positive and divides len(data).
func checkList(data []byte, width int) error {
	if width <= 0 || len(data)%width != 0 {
		return fmt.Errorf("%d bytes are not a list of integers of %d bytes", len(data), width)
	}
	return nil
}

// IntWidth returns the width in bytes of signed integers with an absolute value of at most bound.
func IntWidth(bound *big.Int) int { return bound.BitLen()/8 + 1 }

// AppendInt appends a signed integer of width bytes, as the big-endian integer x + 2^(8·width-1).
// It panics unless |x| < 2^(8·width-1).
func AppendInt(dst []byte, x *big.Int, width int) []byte {
	if x.BitLen() >= 8*width {
		panic("schema: integer does not fit its width")
	}
	return AppendUint(dst, new(big.Int).Add(x, powerOfTwo(8*width-1)), width)
}

// Ints splits data into signed integers of width bytes. Each must satisfy |x| <= bound. width must
// be at least IntWidth(bound).
func Ints(data []byte, width int, bound *big.Int) ([]*big.Int, error) {
	out, err := Uints(data, width, powerOfTwo(8*width))
	if err != nil {
		return nil, err
	}
	for i, x := range out {
		if x.Sub(x, powerOfTwo(8*width-1)).CmpAbs(bound) > 0 {
			return nil, fmt.Errorf("integer at index %d is out of range", i)
		}
	}
	return out, nil
}

func powerOfTwo(n int) *big.Int { return new(big.Int).Lsh(big.NewInt(1), uint(n)) }

// Package sample turns streams of random bytes into the integers that the protocol needs. It also
// provides the streams.
//
// Every sampler takes an io.Reader, so that a party that restarts with the same stream draws the
// same integers again. How many bytes a sampler reads, and how it turns them into an integer, is
// therefore part of its contract. Both are documented for every function and must not change within
// a protocol version. A reader that fails or ends is a programming error: the sampler panics
// ("sample: ...") rather than continue with less randomness.
//
// [Stream] is the pseudorandom generator: AES-256 in counter mode under a key that is used once.
// [Hash] derives a public stream from a transcript: anyone who knows the transcript can compute it,
// and nobody can predict it before the transcript is complete.
//
// Rejection sampling makes the running time depend on the rejected draws. They are independent of
// the value that is returned, so the time reveals nothing about it.
//
// This package is exported for riskprop's own protocol. Programs should use
// [riskprop/party/riskprop].
package sample

import (
	"fmt"
	"io"
	"math/big"
)

// Below returns a uniform integer in [0, bound). It panics unless bound > 0.
//
// Let b be the bit length of bound-1. Each attempt reads ceil(b/8) bytes, most significant first,
// and clears the surplus top bits. If the value is not below bound, it is rejected and the next
// attempt starts. So bound = 1 reads nothing, a power of two never rejects, and the expected number
// of attempts is less than two.
func Below(r io.Reader, bound *big.Int) *big.Int {
	if bound.Sign() <= 0 {
		panic("sample: the bound of Below must be positive")
	}
	bits := bound.BitLen()
	if bound.TrailingZeroBits() == uint(bits-1) {
		bits-- // bound is a power of two, so bound-1 is one bit shorter
	}
	x, buf := new(big.Int), make([]byte, (bits+7)/8)
	for draw(r, buf, bits, x); x.Cmp(bound) >= 0; {
		draw(r, buf, bits, x)
	}
	return x
}

// Bits returns a uniform integer in [0, 2^bits). It reads ceil(bits/8) bytes, most significant
// first, and clears the surplus top bits, exactly as Below does for the bound 2^bits. It panics if
// bits is negative.
func Bits(r io.Reader, bits int) *big.Int {
	if bits < 0 {
		panic("sample: the number of bits must not be negative")
	}
	return draw(r, make([]byte, (bits+7)/8), bits, new(big.Int))
}

// Unit returns a uniform element of Z_m^*, as an integer in [0, m). It repeats Below(r, m) until
// the value is coprime to m. It panics unless m > 0. For m = 1 it returns 0, the only element.
func Unit(r io.Reader, m *big.Int) *big.Int {
	one, gcd := big.NewInt(1), new(big.Int)
	for {
		x := Below(r, m)
		if gcd.GCD(nil, nil, x, m).Cmp(one) == 0 {
			return x
		}
	}
}

// draw sets x to a value in [0, 2^bits) read from r and returns x. buf is a scratch buffer of
// ceil(bits/8) bytes.
func draw(r io.Reader, buf []byte, bits int, x *big.Int) *big.Int {
	if _, err := io.ReadFull(r, buf); err != nil {
		panic(fmt.Sprintf("sample: the random stream failed: %v", err))
	}
	if topBits := bits % 8; topBits != 0 {
		buf[0] &= 1<<topBits - 1
	}
	return x.SetBytes(buf)
}

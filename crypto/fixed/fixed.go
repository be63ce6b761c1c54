// Package fixed converts between the numbers that people write, namely amounts of money and risk
// scores in [0, 1], and the integers that the protocol computes with under encryption
// (party/PROTOCOL.md, section 3.6).
//
// [Score] converts a score x to the integer round(x·2^f), where f is the number of score bits. In
// the flow method, each iteration multiplies scores by integer weights with w fractional bits
// ([Weights]). The weights of an account with income sum to exactly 2^w, so its new score is an
// exact weighted mean of old scores. After j iterations, the integer 2^(f + w·j), called the scale,
// represents a score of 1, and no score exceeds it. The initial scores, the damping factor δ
// ([Delta]) and the weights are rounded, but the iterations themselves are exact.
//
// [Packing] describes how several final scores are packed into one plaintext: how wide a slot is,
// how many slots fit below a modulus, and how to unpack them. Unpacking rejects values that no
// correct computation can produce.
//
// [Amount] is an exact amount of money, an unsigned 128-bit number of ten-thousandths. It must be
// exact because two banks compare the amounts of a common transaction for equality. [Schedule] is
// the damping δ as users write it: a number, a list or a formula.
//
// Invalid input from users and invalid decrypted values give errors. Arguments that only a
// programming error can produce cause a panic. Errors do not repeat the rejected text, which can be
// long or hostile; the caller knows where it came from and can quote it.
//
// A program needs only [Amount] and the functions that make one. The rest is for riskprop's own
// commands. Programs should use [riskprop/party/riskprop].
package fixed

import (
	"errors"
	"math"
	"math/big"
	"strconv"
	"strings"
)

// MaxWeightBits is the largest number of weight bits. A weight can be as large as 2^bits and must
// fit into a uint64.
const MaxWeightBits = 62

// ParseDecimal parses a decimal number such as "0.25", "-1" or "2.5e-3". The decimal point must be
// '.'. Surrounding spaces, underscores, hexadecimal notation, infinities and NaN are rejected. It
// returns the nearest float64, and converts negative zero to zero.
func ParseDecimal(s string) (float64, error) {
	if s == "" {
		return 0, errors.New("number is missing: expected a decimal such as 0.25")
	}
	if strings.Trim(s, "0123456789.eE+-") != "" {
		return 0, errors.New("not a decimal number: expected a value such as 0.25")
	}
	x, err := strconv.ParseFloat(s, 64)
	switch {
	case errors.Is(err, strconv.ErrRange):
		return 0, errors.New("number out of range")
	case err != nil:
		return 0, errors.New("not a decimal number: expected a value such as 0.25")
	case x == 0:
		return 0, nil
	}
	return x, nil
}

// Score converts an initial risk score x to fixed point. It returns round(x·2^bits), with halves
// rounded away from zero. It panics unless 0 <= x <= 1 and bits >= 0.
func Score(x float64, bits int) *big.Int {
	if !(x >= 0 && x <= 1) {
		panic("fixed: score " + strconv.FormatFloat(x, 'g', -1, 64) + " outside [0, 1]")
	}
	return scaled(x, bits)
}

// Float returns v / 2^scaleBits as the nearest float64, with ties to even. The integer v may have
// any size and sign.
func Float(v *big.Int, scaleBits int) float64 {
	exact := new(big.Float).SetInt(v) // SetInt uses enough precision to hold v exactly
	x, _ := exact.SetMantExp(exact, -scaleBits).Float64()
	return x
}

// Delta converts the damping factor x to the fixed-point form that [Weights] expects,
// round(x·2^bits). The result is capped at 2^bits - 1, so that an account always keeps some of its
// own score. Delta panics unless 0 <= x < 1 and 1 <= bits <= [MaxWeightBits].
func Delta(x float64, bits int) uint64 {
	checkWeightBits(bits)
	if !(x >= 0 && x < 1) {
		panic("fixed: delta " + strconv.FormatFloat(x, 'g', -1, 64) + " outside [0, 1)")
	}
	return min(scaled(x, bits).Uint64(), uint64(1)<<bits-1)
}

// Millionths converts x in [0, 1] to millionths, the unit that a manifest uses for fractions. It
// rounds to the nearest integer, except that a positive x yields at least 1.
func Millionths(x float64) uint32 {
	if x > 0 {
		return max(1, uint32(math.Round(x*1e6)))
	}
	return 0
}

// scaled returns round(x·2^bits), computed exactly, with halves rounded away from zero. It requires
// a finite x >= 0.
func scaled(x float64, bits int) *big.Int {
	if bits < 0 {
		panic("fixed: negative number of bits")
	}
	const mantissa = 53
	fraction, exponent := math.Frexp(x)
	v := big.NewInt(int64(math.Ldexp(fraction, mantissa))) // x = v·2^(exponent-mantissa)
	shift := exponent - mantissa + bits
	if shift >= 0 {
		return v.Lsh(v, uint(shift))
	}
	if -shift > mantissa+1 {
		return v.SetInt64(0) // x·2^bits is below 1/4
	}
	half := new(big.Int).Lsh(big.NewInt(1), uint(-shift-1))
	return v.Rsh(v.Add(v, half), uint(-shift))
}

func checkWeightBits(bits int) {
	if bits < 1 || bits > MaxWeightBits {
		panic("fixed: weight bits " + strconv.Itoa(bits) + " outside 1.." + strconv.Itoa(MaxWeightBits))
	}
}

package fixed

import (
	"cmp"
	"encoding/binary"
	"errors"
	"math/big"
	"math/bits"
	"strconv"
	"strings"
)

const (
	unitsPerOne    = 10_000 // amounts are stored in ten-thousandths
	fractionDigits = 4
	maxAmountText  = 40 // maximum length of an amount in text form
)

// Amount is an amount of money or a sum of amounts, as an unsigned 128-bit number of
// ten-thousandths (10^-4). The zero value is an amount of zero. Amounts can be compared with ==.
type Amount struct{ hi, lo uint64 }

// ParseAmount parses a positive decimal number: digits, optionally followed by a point and one to
// four more digits. The number can be at most 2^63, and the text can have at most 40 characters.
// Signs, exponents and spaces are not allowed. Errors say what is wrong without repeating the text.
func ParseAmount(s string) (Amount, error) {
	if units := parseShort(s); units > 0 {
		return Units(units), nil
	}
	return parseAmount(s)
}

// parseShort is the fast path of ParseAmount. It returns s in ten-thousandths, or 0 if s is invalid
// or long enough to risk overflowing a uint64.
func parseShort(s string) (units uint64) {
	if len(s) > 15 {
		return 0
	}
	decimals := 0
	for i, c := range []byte(s) {
		switch rest := len(s) - 1 - i; {
		case c >= '0' && c <= '9':
			units = 10*units + uint64(c-'0')
		case c == '.' && decimals == 0 && i > 0 && rest > 0 && rest <= fractionDigits:
			decimals = rest
		default:
			return 0
		}
	}
	for range fractionDigits - decimals {
		units *= 10
	}
	return units
}

func parseAmount(s string) (Amount, error) {
	switch {
	case s == "":
		return Amount{}, errors.New("amount is missing")
	case len(s) > maxAmountText:
		return Amount{}, errors.New("amount must have at most 40 characters")
	case s[0] == '-':
		return Amount{}, errors.New(
			"amount must not be negative: swap source and destination, or subtract a reversal from its payment")
	case s[0] == '+':
		return Amount{}, errors.New("amount must not have a sign: remove the '+'")
	}
	whole, fraction, point := strings.Cut(s, ".")
	switch {
	case strings.Trim(whole, "0123456789") != "" || strings.Trim(fraction, "0123456789") != "":
		return Amount{}, errors.New(
			"amount must have only digits and at most one '.': no exponent, spaces, currency or separators")
	case whole == "":
		return Amount{}, errors.New("amount needs a digit before the decimal point: write 0.5, not .5")
	case point && fraction == "":
		return Amount{}, errors.New("amount needs a digit after the decimal point: write 5 or 5.0")
	case len(fraction) > fractionDigits:
		return Amount{}, errors.New("amount must have at most 4 decimal places")
	}
	return parseUnits(whole + fraction + "0000"[len(fraction):])
}

// parseUnits parses digits as a decimal number of ten-thousandths. It returns an error unless 0 <
// amount <= 2^63.
func parseUnits(digits string) (Amount, error) {
	units, ok := new(big.Int).SetString(digits, 10)
	if !ok {
		panic("fixed: not a string of digits")
	}
	limit := new(big.Int).Lsh(big.NewInt(unitsPerOne), 63)
	switch {
	case units.Sign() == 0:
		return Amount{}, errors.New("amount must be greater than 0")
	case units.Cmp(limit) > 0:
		return Amount{}, errors.New("amount must be at most 9223372036854775808 (2^63)")
	}
	return amountOf(units), nil
}

// amountOf converts 0 <= units < 2^128 to an Amount.
func amountOf(units *big.Int) Amount {
	var b [16]byte
	units.FillBytes(b[:])
	return FromBytes(b)
}

// FromBytes is the inverse of [Amount.Bytes].
func FromBytes(b [16]byte) Amount {
	return Amount{binary.BigEndian.Uint64(b[:8]), binary.BigEndian.Uint64(b[8:])}
}

// Units returns the Amount equal to n ten-thousandths.
func Units(n uint64) Amount { return Amount{lo: n} }

// Add returns a + b. It panics if the sum overflows 128 bits, which would take more than 2^51
// additions of the largest amount that [ParseAmount] accepts.
func (a Amount) Add(b Amount) Amount {
	lo, carry := bits.Add64(a.lo, b.lo, 0)
	hi, carry := bits.Add64(a.hi, b.hi, carry)
	if carry != 0 {
		panic("fixed: sum of amounts overflows 128 bits")
	}
	return Amount{hi, lo}
}

// Compare returns -1 if a < o, 0 if a == o, and 1 if a > o.
func (a Amount) Compare(o Amount) int {
	return cmp.Or(cmp.Compare(a.hi, o.hi), cmp.Compare(a.lo, o.lo))
}

// IsZero reports whether a is zero.
func (a Amount) IsZero() bool { return a == Amount{} }

// Big returns the number of ten-thousandths as a new integer.
func (a Amount) Big() *big.Int {
	b := a.Bytes()
	return new(big.Int).SetBytes(b[:])
}

// Float returns the float64 nearest to a, in whole currency units rather than ten-thousandths.
func (a Amount) Float() float64 {
	const exact = 1 << 53
	if a.hi == 0 && a.lo < exact {
		return float64(a.lo) / unitsPerOne
	}
	x, _ := new(big.Rat).SetFrac(a.Big(), big.NewInt(unitsPerOne)).Float64()
	return x
}

// Bytes returns the number of ten-thousandths in big-endian order.
func (a Amount) Bytes() [16]byte {
	var b [16]byte
	binary.BigEndian.PutUint64(b[:8], a.hi)
	binary.BigEndian.PutUint64(b[8:], a.lo)
	return b
}

// String returns a in canonical decimal notation, without superfluous zeros or a trailing point.
// [ParseAmount] accepts the result if 0 < a <= 2^63.
func (a Amount) String() string {
	text := make([]byte, 0, maxAmountText)
	if a.hi == 0 {
		text = strconv.AppendUint(text, a.lo/unitsPerOne, 10)
	} else {
		text = new(big.Int).Quo(a.Big(), big.NewInt(unitsPerOne)).Append(text, 10)
	}
	part := bits.Rem64(a.hi, a.lo, unitsPerOne)
	if part > 0 {
		text = append(text, '.')
	}
	for ; part > 0; part = 10 * part % unitsPerOne {
		text = append(text, '0'+byte(10*part/unitsPerOne))
	}
	return string(text)
}

// MarshalText returns the text of [Amount.String].
func (a Amount) MarshalText() ([]byte, error) { return []byte(a.String()), nil }

// UnmarshalText is like [ParseAmount], and also accepts zero.
func (a *Amount) UnmarshalText(text []byte) (err error) {
	if s := string(text); strings.HasPrefix(s, "0") && strings.Trim(strings.Replace(s, ".", "", 1), "0") == "" {
		*a = Amount{}
		return nil
	}
	*a, err = ParseAmount(string(text))
	return err
}

package convert

import (
	"errors"
	"math"
	"math/bits"
	"strconv"

	"riskprop/party/config"
	"riskprop/party/ledger/tabular"
)

// money is an amount in ten-thousandths of the output currency.
type money uint64

// unit is one whole unit of the output currency.
const unit money = 10_000

// toMoney returns |n| × rate, rounded to four decimal places. Tiny amounts round to 0.
func toMoney(n tabular.Number, rate config.Rate) (money, error) {
	const maxDigits = 19 // decimal digits that fit in a uint64; further decimals are negligible
	whole, fraction := n.Whole, n.Fraction[:max(0, min(len(n.Fraction), 12, maxDigits-len(n.Whole)))]
	digits, err := strconv.ParseUint(whole, 10, 64)
	if err != nil {
		return 0, errTooLarge
	}
	for _, c := range []byte(fraction) {
		digits = 10*digits + uint64(c-'0')
	}
	divisor := uint64(math.Pow10(len(fraction) + 4)) // the product has len(fraction)+8 decimal places, and money has 4
	high, low := bits.Mul64(digits, uint64(rate))
	low, carry := bits.Add64(low, divisor/2, 0)
	high += carry
	if high >= divisor {
		return 0, errTooLarge
	}
	units, _ := bits.Div64(high, low, divisor)
	if units > math.MaxInt64 {
		return 0, errTooLarge
	}
	return money(units), nil
}

var errTooLarge = errors.New("the amount must be at most 900 trillion")

// append appends m to text in decimal, omitting trailing fractional zeros.
func (m money) append(text []byte) []byte {
	text = strconv.AppendUint(text, uint64(m/unit), 10)
	if m%unit > 0 {
		text = append(text, '.')
	}
	for rest := m % unit; rest > 0; rest = 10 * rest % unit {
		text = append(text, '0'+byte(10*rest/unit))
	}
	return text
}

func (m money) float() float64 { return float64(m) / float64(unit) }

// inCents rounds m to whole cents, so that an amount converted from another currency can match the
// other bank's record. An amount below half a cent is returned unchanged, so that the payment does
// not vanish.
func (m money) inCents() money {
	const cent = 100
	if rounded := (m + cent/2) / cent * cent; rounded > 0 {
		return rounded
	}
	return m
}

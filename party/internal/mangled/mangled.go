// Package mangled predicts what a spreadsheet makes of an account id that it takes for a number. It
// drops the leading zeros, and keeps only 15 significant digits.
package mangled

import (
	"errors"
	"math/big"
	"math/bits"
	"slices"
	"strconv"
	"strings"
)

// Err is wrapped by errors about an id that a spreadsheet appears to have changed.
var Err = errors.New("a spreadsheet has dropped leading zeros or rounded the id")

// precision is the number of significant digits that a spreadsheet keeps.
const precision = 15

// IsNumber reports whether id consists of digits.
func IsNumber(id string) bool { return id != "" && strings.Trim(id, "0123456789") == "" }

// ExcessDigits returns the digits of id beyond a spreadsheet's precision. It returns "" if id is
// short enough, or is not a number.
func ExcessDigits(id string) string {
	number := strings.TrimLeft(id, "0")
	if len(number) <= precision || !IsNumber(number) {
		return ""
	}
	return number[precision:]
}

// LooksRounded reports whether id is a long number that has only zeros beyond a spreadsheet's
// precision.
func LooksRounded(id string) bool {
	excess := ExcessDigits(id)
	return excess != "" && id[0] != '0' && strings.Trim(excess, "0") == ""
}

// Forms returns the other ids that a spreadsheet may turn id into.
func Forms(id string) []string {
	number := strings.TrimLeft(id, "0")
	if number == "" || !IsNumber(number) {
		return nil
	}
	forms := append(make([]string, 0, 6), number)
	if len(number) > precision {
		zeros := strings.Repeat("0", len(number)-precision)
		double, long := nearestFloats(number)
		forms = append(forms,
			number[:precision]+zeros,     // Excel truncates
			round(number), round(double), // LibreOffice rounds, from the nearest float64
			double, long) // Gnumeric writes all digits of the float that it was built with
	}
	slices.Sort(forms)
	return slices.DeleteFunc(slices.Compact(forms), func(form string) bool { return form == id })
}

// nearestFloats returns the values nearest to number that have 53 and 64 significant bits.
func nearestFloats(number string) (double, long string) {
	if n, err := strconv.ParseUint(number, 10, 63); err == nil { // much faster, and covers most ids
		if unit := uint64(1) << bits.Len64(n>>53); unit > 1 {
			n = (n + unit/2 - 1 + n/unit%2) / unit * unit // ties go to the even multiple
		}
		return strconv.FormatUint(n, 10), number
	}
	exact, _ := new(big.Int).SetString(number, 10) // cannot fail for digits
	float, value := new(big.Float), new(big.Int)
	nearest := func(width uint) string {
		float.SetPrec(width).SetInt(exact).Int(value)
		return value.String()
	}
	return nearest(53), nearest(64)
}

// round rounds a long number to a spreadsheet's precision, half up.
func round(number string) string {
	kept, _ := strconv.ParseUint(number[:precision+1], 10, 64) // cannot fail for 16 digits
	return strconv.FormatUint((kept+5)/10, 10) + strings.Repeat("0", len(number)-precision)
}

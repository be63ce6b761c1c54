package ledger

import (
	"errors"
	"fmt"
	"math"
	"strconv"

	"riskprop/party/ledger/tabular"
)

// Date is a calendar date encoded as the number YYYYMMDD, or 0 if unknown.
type Date uint32

// String formats d as YYYY-MM-DD.
func (d Date) String() string { return fmt.Sprintf("%04d-%02d-%02d", d/10000, d/100%100, d%100) }

// parseDate parses a YYYY-MM-DD date, ignoring any suffix that starts with "T" or a space. It
// returns 0 for any other text.
func parseDate(text string) Date {
	hasDateShape := len(text) >= 10 && text[4] == '-' && text[7] == '-'
	hasBadSuffix := len(text) > 10 && text[10] != 'T' && text[10] != ' '
	if !hasDateShape || hasBadSuffix {
		return 0
	}
	var n uint64
	for _, at := range [...]int{0, 1, 2, 3, 5, 6, 8, 9} {
		if !isDigit(rune(text[at])) {
			return 0
		}
		n = 10*n + uint64(text[at]-'0')
	}
	year := n / 10000
	month := n / 100 % 100
	day := n % 100
	days := [...]uint64{0, 31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31}
	if year%4 == 0 && (year%100 != 0 || year%400 == 0) {
		days[2]++
	}
	if month > 12 || day < 1 || day > days[month] {
		return 0
	}
	return Date(n)
}

// day parses the current row's day column, a number of days since an arbitrary start. On error it
// returns NaN.
func (t *table) day() (float64, error) {
	x, err := t.float(day)
	if errors.Is(err, tabular.ErrAmbiguous) {
		return math.NaN(), t.invalidValue(day, "%w", err)
	}
	if err != nil || !(math.Abs(x) <= maxDay) {
		return math.NaN(), t.invalidValue(day, "the day must be a number of days from any fixed start, "+
			"such as 12.5 (riskprop prepare --days converts dates)")
	}
	return x, nil
}

// count returns the number of payments that the current row represents. On error it returns 1.
func (t *table) count() (uint32, error) {
	x, err := t.float(count)
	if err != nil || x < 1 || x > maxCount || x != math.Trunc(x) {
		return 1, t.invalidValue(count, "the payment count must be a whole number from 1 to %d, without separators",
			maxCount)
	}
	return uint32(x), nil
}

// float parses the value of a column as a number without a currency.
func (t *table) float(column int) (float64, error) {
	if t.isStrict() {
		return strconv.ParseFloat(t.Text(column), 64)
	}
	n, err := t.reader.Number(t.Field[column])
	if err != nil {
		return 0, err
	}
	if n.Currency != "" {
		return 0, strconv.ErrSyntax
	}
	return strconv.ParseFloat(plainText(n, t.Text(column)), 64)
}

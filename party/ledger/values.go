package ledger

import (
	"errors"
	"math/big"
	"strconv"
	"strings"

	"riskprop/crypto/fixed"
	"riskprop/party/ledger/tabular"
)

// isStrict reports whether t is being read as strict CSV, which accepts only plainly formatted
// values. If strict reading fails, the file is reread with a lenient [tabular.Reader].
func (t *table) isStrict() bool { return t.reader == nil }

// score parses the value of a column as a score.
func (t *table) score(column int) (float64, error) {
	x, err := fixed.ParseDecimal(t.Text(column))
	if err != nil && !t.isStrict() {
		if other, failed := tabular.ParseScore(t.Text(column)); failed == nil {
			x, err = other, nil
		}
	}
	if err != nil {
		return 0, t.invalidValue(column, "%w", err)
	}
	if x < 0 || x > 1 {
		return 0, t.invalidValue(column, "the score must be between 0 and 1")
	}
	return x, nil
}

// money parses the value in column as a positive amount. currency is the row's currency, or "" if
// unknown. If aside is true, the value does not affect the number format inferred for the column;
// see [tabular.Reader.NumberAside].
func (t *table) money(column int, currency string, aside bool) (money fixed.Amount, err error) {
	text := t.Text(column)
	if !t.isStrict() && text != "" && len(text) <= MaxID {
		text, err = t.plainAmount(column, currency, aside)
	}
	if err == nil {
		money, err = fixed.ParseAmount(text)
	}
	if err != nil {
		return money, t.invalidValue(column, "%w", err)
	}
	return money, nil
}

// plainAmount converts the amount in column to the format that [fixed.ParseAmount] accepts.
func (t *table) plainAmount(column int, currency string, aside bool) (string, error) {
	number := t.reader.Number
	if aside {
		number = t.reader.NumberAside
	}
	n, err := number(t.Field[column])
	switch {
	case err != nil:
		return "", err
	case currency != "" && !n.In(currency):
		return "", errors.New("the amount's currency differs from the currency column")
	case len(n.Fraction) > 8 && (n.Fraction[4:8] == "0000" || n.Fraction[4:8] == "9999"):
		// Round away floating-point error, as in 0.30000000000000004.
		exact, _ := new(big.Rat).SetString(n.String())
		return exact.FloatString(4), nil
	}
	return plainText(n, t.Text(column)), nil
}

// plainText returns n.String(), avoiding an allocation if cell starts with that string.
func plainText(n tabular.Number, cell string) string {
	point, end := len(n.Whole), len(n.Whole)+1+len(n.Fraction)
	if n.Fraction != "" && !n.Negative && len(cell) >= end &&
		cell[:point] == n.Whole && cell[point] == '.' && cell[point+1:end] == n.Fraction {
		return cell[:end]
	}
	return n.String()
}

// isZero reports whether an optional amount is missing or 0.
func (t *table) isZero(column int) bool {
	text := t.Text(column)
	if t.isStrict() || text == "" {
		return strings.Trim(text, "0.") == ""
	}
	n, err := tabular.ParseNumber(text, 0)
	return (err == nil && n.IsZero()) || t.isMissing(column)
}

// isMissing reports whether an optional value is empty or a placeholder. Spreadsheet errors such as
// #N/A are not treated as missing.
func (t *table) isMissing(column int) bool {
	text := t.Text(column)
	return text == "" || text == "." || (tabular.IsPlaceholder(text) && text[0] != '#')
}

// periodOf returns the period of the current transaction, or 0 if the file has no period column.
func periodOf(t *table) (uint16, error) {
	if !t.has(period) {
		return 0, nil
	}
	text := t.Text(period)
	if len(text) > 2 && !t.isStrict() && strings.ContainsAny(text, ".,Ee") { // data-frame libraries may write 0 as 0.0
		if n, err := tabular.ParseNumber(text, 0); err == nil && n.Currency == "" {
			text = n.String()
		}
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < 0 || n > MaxPeriod || strconv.Itoa(n) != text {
		return 0, t.invalidValue(period, "the period must be a whole number from 0 to %d, without leading zeros",
			MaxPeriod)
	}
	return uint16(n), nil
}

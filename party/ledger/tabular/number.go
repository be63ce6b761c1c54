package tabular

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/currency"
	"golang.org/x/text/width"
)

const digits = "0123456789"

// maxNumber limits both the length of a number's text and the magnitude of its exponent. It is
// enough for any float64.
const maxNumber = 400

// Number parsing errors. They do not include the input text.
var (
	errMissing   = errors.New("a number is missing")
	ErrAmbiguous = errors.New("the separator may mark decimals or thousands: " +
		"write the number with two or four decimals")

	errSyntax = errors.New("not a number: expected digits with at most one decimal mark, such as 1234.50")
	errRange  = errors.New("number out of range")
)

// Number is an exact decimal number.
type Number struct {
	Negative bool   // always false for zero
	Whole    string // integer part without leading zeros, or "0"
	Fraction string // fractional digits without trailing zeros, or ""
	Currency string // accompanying currency symbol or code, such as "€" or "EUR", if any
	Mark     rune   // decimal mark implied by the input, or 0 if unknown
}

// String returns the number in the form -1234.5.
func (n Number) String() string {
	text := n.Whole
	if n.Fraction != "" {
		text += "." + n.Fraction
	}
	if n.Negative {
		return "-" + text
	}
	return text
}

// IsZero reports whether the number is 0.
func (n Number) IsZero() bool { return n.Whole == "0" && n.Fraction == "" }

// In reports whether n may be an amount in the currency given by code, an ISO code or a symbol. A
// number written without a currency matches any code.
func (n Number) In(code string) bool {
	if n.Currency == "" || strings.EqualFold(n.Currency, code) {
		return true
	}
	unit, err := currency.ParseISO(code)
	return err == nil && (n.Currency == fmt.Sprint(currency.NarrowSymbol(unit)) ||
		n.Currency == fmt.Sprint(currency.Symbol(unit)) || (unit == currency.CHF && n.Currency == "Fr"))
}

// SameCurrency reports whether the codes or symbols a and b can denote the same currency. An empty
// string matches any currency.
func SameCurrency(a, b string) bool { return Number{Currency: a}.In(b) || Number{Currency: b}.In(a) }

// ParseNumber parses an amount such as +9000.00, .50, 9 000, 1'000, 1.234,50, 9e3, 12-, (12), 12 DR
// or € 12. mark is the decimal mark: '.', ',' or 0 if unknown, in which case 9.000 and 1,234 yield
// [ErrAmbiguous]. For a table cell, use [Reader.Number].
func ParseNumber(text string, mark rune) (Number, error) {
	if whole, fraction, found, ok := cutPlain(text); ok && (found == mark || found == 0 || mark == 0) {
		return Number{Whole: whole, Fraction: fraction, Mark: found}, nil
	}
	return parseNumber(text, mark, 0)
}

// cutPlain is the fast path of ParseNumber. It handles plain digits with an optional, unambiguous
// decimal mark.
func cutPlain(text string) (whole, fraction string, mark rune, ok bool) {
	end := 0
	for end < len(text) && isDigit(text[end]) {
		end++
	}
	if end == 0 || (end > 1 && text[0] == '0') || len(text) > maxNumber {
		return "", "", 0, false
	}
	if end == len(text) {
		return text, "", 0, true
	}
	fraction = text[end+1:]
	ok = isMark(text[end]) && len(fraction) != 3 && allDigits(fraction)
	return text[:end], strings.TrimRight(fraction, "0"), rune(text[end]), ok
}

// ParseScore parses a fraction such as 0.25, 0,25, 2.5E-01 or 25 %. Scores need no thousands
// separator, so either a point or a comma marks decimals. The caller checks the range.
func ParseScore(text string) (float64, error) {
	if text == "" {
		return 0, errMissing
	}
	if whole, _, mark, ok := cutPlain(text); ok && mark != ',' && len(whole) == 1 {
		return strconv.ParseFloat(text, 64)
	}
	mark, exponent := '.', 0
	if strings.Contains(text, ",") {
		mark = ','
	}
	if number, percent := strings.CutSuffix(text, "%"); percent {
		text, exponent = number, -2
	}
	n, err := parseNumber(text, mark, exponent)
	if err != nil || n.Currency != "" {
		return 0, cmp.Or(err, errSyntax)
	}
	x, err := strconv.ParseFloat(n.String(), 64)
	if err != nil {
		return 0, errRange
	}
	return x, nil
}

func isNumber(text string) bool {
	_, err := ParseNumber(strings.TrimSuffix(text, "%"), 0)
	return err == nil || err == ErrAmbiguous
}

// parseNumber parses text and multiplies the result by 10^exponent.
func parseNumber(text string, mark rune, exponent int) (n Number, err error) {
	switch {
	case text == "":
		return n, errMissing
	case len(text) > maxNumber:
		return n, errRange
	case !isASCII(text):
		text = strings.Map(plainRune, width.Fold.String(text))
	}
	if text == "" || !isDigit(text[0]) || !isDigit(text[len(text)-1]) {
		if text, err = n.cutAffixes(text); err != nil {
			return n, err
		}
	}
	at := max(strings.IndexByte(text, 'e'), strings.IndexByte(text, 'E'))
	if at >= 0 {
		power, err := strconv.Atoi(text[at+1:])
		if err != nil {
			return n, errSyntax
		}
		if power < -maxNumber || power > maxNumber {
			return n, errRange
		}
		text, exponent = text[:at], exponent+power
	}
	if err := n.setDigits(text, mark, at >= 0); err != nil {
		return n, err
	}
	if exponent != 0 {
		zeros := strings.Repeat("0", max(exponent, -exponent))
		all, point := zeros+n.Whole+n.Fraction+zeros, len(zeros)+len(n.Whole)+exponent
		n.Whole, n.Fraction = all[:point], all[point:]
	}
	n.Whole, n.Fraction = cmp.Or(strings.TrimLeft(n.Whole, "0"), "0"), strings.TrimRight(n.Fraction, "0")
	n.Negative = n.Negative && !n.IsZero()
	return n, nil
}

// plainRune maps typographic signs and separators to ASCII.
func plainRune(c rune) rune {
	switch {
	case c == '−', c == '–':
		return '-'
	case c == '’', c == 'ʼ':
		return '\''
	case c == '\u200e', c == '\u200f':
		return -1
	case unicode.IsSpace(c):
		return ' '
	}
	return c
}

// cutAffixes strips at most one sign and one currency from around the digits in text, and records
// them in n.
func (n *Number) cutAffixes(text string) (string, error) {
	from, to := strings.IndexAny(text, digits), strings.LastIndexAny(text, digits)+1
	if from < 0 {
		return "", errSyntax
	}
	if from > 0 && isMark(text[from-1]) {
		// The point belongs to the number in ".50", but to the currency in "Fr.50".
		if c, _ := utf8.DecodeLastRuneInString(text[:from-1]); !unicode.IsLetter(c) {
			from--
		}
	}
	before := text[:from]
	body := text[from:to]
	after := text[to:]
	if after != "" && isMark(after[0]) { // "12." and "12,-" both mean 12
		body, after = text[from:to+1], strings.TrimLeft(after[1:], "-")
	}
	if strings.Contains(before, "(") && strings.Contains(after, ")") {
		before, after = strings.Replace(before, "(", "-", 1), strings.Replace(after, ")", " ", 1)
	}
	around := before + " " + after
	signs := strings.Count(around, "-") + strings.Count(around, "+")
	n.Negative = strings.Contains(around, "-")
	for word := range strings.FieldsFuncSeq(around, func(c rune) bool { return c == ' ' || c == '-' || c == '+' }) {
		if word == "Fr." || word == "kr." {
			word = word[:2]
		}
		switch debit := strings.EqualFold(word, "DR"); {
		case debit || strings.EqualFold(word, "CR"):
			signs++
			n.Negative = debit
		case n.Currency == "" && isCurrency(word):
			n.Currency = word
		default:
			return "", errSyntax
		}
	}
	if signs > 1 {
		return "", errSyntax
	}
	return body, nil
}

// isCurrency reports whether word is a currency symbol or code. It returns false for words that
// scale an amount, such as k€, Mio or ¢.
func isCurrency(word string) bool {
	switch word {
	case "US$", "CA$", "A$", "NZ$", "HK$", "R$", "Fr", "kr", "zł", "Kč", "Ft", "lei":
		return true
	}
	if c, size := utf8.DecodeRuneInString(word); size == len(word) {
		return unicode.Is(unicode.Sc, c) && c != '¢'
	}
	_, err := currency.ParseISO(word)
	return err == nil
}

// setDigits sets n.Whole, n.Fraction and n.Mark from text, which holds digits with optional
// thousands separators and a decimal mark.
func (n *Number) setDigits(text string, mark rune, scientific bool) error {
	last := max(strings.LastIndexByte(text, '.'), strings.LastIndexByte(text, ','))
	n.Whole = text
	if last >= 0 {
		c := rune(text[last])
		thousands := strings.IndexByte(text, text[last]) < last
		if !scientific && len(text)-last == 4 && last >= 1 && last <= 3 && text[0] != '0' &&
			allDigits(text[:last]) && allDigits(text[last+1:]) {
			n.Mark = c
			if mark == 0 {
				n.Fraction = text[last+1:]
				return ErrAmbiguous
			}
			thousands = c != mark
		}
		if thousands {
			n.Mark = '.' + ',' - c // c separates thousands, so the other character marks decimals
		} else {
			n.Whole = text[:last]
			n.Fraction = text[last+1:]
			n.Mark = c
		}
	}
	if !allDigits(n.Whole) {
		n.Whole = ungroup(n.Whole)
	}
	switch {
	case !allDigits(n.Whole) || !allDigits(n.Fraction) || (n.Whole == "" && n.Fraction == ""):
		return errSyntax
	case mark != 0 && n.Mark != 0 && n.Mark != mark:
		return fmt.Errorf("the decimal mark is set to %q, but this number uses %q", mark, n.Mark)
	}
	return nil
}

// ungroup removes thousands separators if they are in the right places: 1,234,567 or, as in India,
// 12,34,567.
func ungroup(text string) string {
	at := strings.IndexAny(text, "., '")
	if at < 1 || at > 3 || text[0] == '0' {
		return text
	}
	groups := strings.Split(text, text[at:at+1])
	size := 3
	if text[at] == ',' && at < 3 && len(groups[1]) == 2 {
		size = 2
	}
	for i, group := range groups[1:] {
		if i == len(groups)-2 {
			size = 3
		}
		if len(group) != size {
			return text
		}
	}
	return strings.Join(groups, "")
}

func isDigit(c byte) bool { return c >= '0' && c <= '9' }
func isMark(c byte) bool  { return c == '.' || c == ',' }

func allDigits(text string) bool {
	for _, c := range []byte(text) {
		if !isDigit(c) {
			return false
		}
	}
	return true
}

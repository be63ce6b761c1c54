package cell

import (
	"strings"

	"riskprop/party/ledger"
)

// CutFraction splits a decimal number such as 41.0. Other text has no fraction.
func CutFraction(text string) (whole, fraction string) {
	rest := strings.TrimLeft(text, "0123456789")
	if len(rest) < 2 || rest == text || (rest[0] != '.' && rest[0] != ',') || strings.Trim(rest[1:], "0123456789") != "" {
		return text, ""
	}
	return text[:len(text)-len(rest)], rest[1:]
}

// AsWhole returns 9 for 9.0, as data frames write the numbers of a column that has an empty cell.
// Other text stays as it is.
func AsWhole(text string) string {
	if !strings.HasSuffix(text, "0") {
		return text
	}
	if whole, fraction := CutFraction(text); strings.Trim(fraction, "0") == "" {
		return whole
	}
	return text
}

var hasDigitGroups = Matcher(`^[1-9]\d{0,2}(([,.'’\pZ]\d{3})+|(,\d\d)+,\d{3})([.,]00?)?$`)

// IsGroupedNumber reports whether text is a whole number with thousands separators, such as
// 4,410,023 or the Indian 44,10,023.
func IsGroupedNumber(text string) bool {
	// The first separator follows one to three digits. Checking that spares most ids the pattern.
	digits := 0
	for digits < min(4, len(text)) && IsDigit(text[digits]) {
		digits++
	}
	return digits > 0 && digits < 4 && hasDigitGroups(text)
}

// NormalAccountID returns the spelling in which the ids of accounts are compared.
func NormalAccountID(id string) string {
	if rest, marked := strings.CutPrefix(id, "'"); marked && IsIBAN(rest) { // a spreadsheet's mark for text
		id = rest
	}
	return ledger.NormalizeID(id)
}

// NormalPaymentID returns the spelling in which transaction ids are compared: without leading zeros
// and the ending .0.
func NormalPaymentID(text string) string { return strings.TrimLeft(AsWhole(text), "'0") }

// IsLostID reports whether a spreadsheet or a data frame has rounded an id, or replaced it by an
// error.
func IsLostID(text string) bool { return ledger.IsRounded(text) || IsFailedLookup(text) }

// IsFailedLookup reports whether a text is a spreadsheet's error value.
func IsFailedLookup(text string) bool {
	return text == "#N/A" || text == "#NV" || text == "#REF!" || text == "#VALUE!"
}

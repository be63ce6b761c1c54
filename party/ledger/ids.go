package ledger

import (
	"strings"

	"riskprop/party/ledger/tabular"
	"riskprop/party/ledger/warning"
)

// rounded is the error text for an id for which [IsRounded] returns true.
const rounded = "a spreadsheet has rounded this account number: export the file again, without opening it in one"

const digits = "0123456789"

// consistsOf reports whether text is non-empty and contains only characters in set.
func consistsOf(text, set string) bool { return text != "" && strings.Trim(text, set) == "" }

// fractionOf returns the digits after the decimal mark, or "" if text is not a decimal number.
func fractionOf(text string) string {
	rest := strings.TrimLeft(strings.TrimPrefix(text, "-"), digits)
	if rest == "" || !consistsOf(rest[:1], ".,") || !consistsOf(rest[1:], digits) {
		return ""
	}
	return rest[1:]
}

// isSpreadsheetRounded reports whether id is in spreadsheet scientific notation, such as
// 1.23457E+15. [Files.Read] rejects such ids, but accepts the other forms that [IsRounded] detects,
// so that previously stored data remains readable.
func isSpreadsheetRounded(id string) bool {
	mantissa, exponent, _ := strings.Cut(id, "E+")
	return consistsOf(exponent, digits) && consistsOf(mantissa, digits+".,")
}

// IsRounded reports whether id is a number with an exponent, such as 1.23457E+15, 4.1e+17 or
// 8.8041277E7. It requires a decimal mark or plus sign, because an id such as 12e45678 may be
// hexadecimal.
func IsRounded(id string) bool {
	if id == "" || id[0] > '9' {
		return false
	}
	hasExponent := strings.Contains(id, "E") || strings.Contains(id, "e")
	if !hasExponent || !strings.ContainsAny(id, ".,+") {
		return false
	}
	id = strings.ToUpper(id)
	mantissa, exponent, _ := strings.Cut(id, "E")
	return isSpreadsheetRounded(strings.TrimPrefix(id, "-")) ||
		(fractionOf(mantissa) != "" && consistsOf(strings.TrimPrefix(exponent, "-"), digits))
}

// numericIDWarning returns a warning if id looks like a floating-point number, and otherwise "".
func numericIDWarning(id string) string {
	const remedy = ": export the ids as text, in pandas with dtype=str"
	switch {
	case IsRounded(id):
		return "an id is written as a number with an exponent, which may merge several accounts" + remedy
	case consistsOf(fractionOf(id), "0"):
		return "an id is written as a floating-point number, and does not match the same id without .0" + remedy
	}
	return ""
}

// warnOfID warns if a newly seen id looks malformed. If [Rules.Reconcile] is false (protocol 4),
// ids are used verbatim, so different checks apply.
func (r *reader) warnOfID(t *table, id string) {
	switch {
	case r.ledger.Rules.Reconcile:
		if cause := numericIDWarning(id); cause != "" {
			t.warnOnce(&r.ledger.idWarnings, warning.NumericID, cause)
		}
	case tabular.IsPlaceholder(id), tabular.IsCaption(id):
		t.warn("a word such as N/A or Total counts as an account in a version 1 session: " +
			"remove it, or use version: 5")
	case normalizeIBAN(id) != id:
		t.warn("an IBAN with spaces or in lower case matches only the same spelling in a version 1 session: " +
			"use version: 5")
	}
}

package ledger

import (
	"strings"

	"riskprop/party/ledger/tabular"
)

// Rounded says what is wrong with an id for which [IsRounded] returns true.
const Rounded = "a spreadsheet has rounded this account number: export the file again, without opening it in one"

const digits = "0123456789"

// consistsOf reports whether a text has at least one character, and only those of a set.
func consistsOf(text, set string) bool { return text != "" && strings.Trim(text, set) == "" }

// fractionOf returns the digits after the mark of a decimal number, or nothing for other text.
func fractionOf(text string) string {
	rest := strings.TrimLeft(strings.TrimPrefix(text, "-"), digits)
	if rest == "" || !consistsOf(rest[:1], ".,") || !consistsOf(rest[1:], digits) {
		return ""
	}
	return rest[1:]
}

// isRefused reports whether an id is a number as spreadsheets round it, such as 1.23457E+15. The
// reader refuses no other form, since stored data with one must still open.
func isRefused(id string) bool {
	mantissa, exponent, _ := strings.Cut(id, "E+")
	return consistsOf(exponent, digits) && consistsOf(mantissa, digits+".,")
}

// IsRounded reports whether an id is a number with an exponent, such as 1.23457E+15, 4.1e+17 or
// 8.8041277E7. An id with neither a decimal mark nor a plus, such as 12e45678, may be hexadecimal.
func IsRounded(id string) bool {
	if id == "" || id[0] > '9' || (!strings.Contains(id, "E") && !strings.Contains(id, "e")) ||
		!strings.ContainsAny(id, ".,+") {
		return false
	}
	id = strings.ToUpper(id)
	mantissa, exponent, _ := strings.Cut(id, "E")
	return isRefused(strings.TrimPrefix(id, "-")) ||
		(fractionOf(mantissa) != "" && consistsOf(strings.TrimPrefix(exponent, "-"), digits))
}

// asNumber returns the cause and the remedy if an id has been written as a number, or nothing.
func asNumber(id string) string {
	const remedy = ": export the ids as text, in pandas with dtype=str"
	switch {
	case IsRounded(id):
		return "an id is written as a number with an exponent, which may merge several accounts" + remedy
	case consistsOf(fractionOf(id), "0"):
		return "an id is written as a floating-point number, and does not match the same id without .0" + remedy
	}
	return ""
}

// warnOfID warns of a new id that may not be the account's. Protocol 4 takes all ids as they are.
func (r *reader) warnOfID(t *Table, id string) {
	switch {
	case r.ledger.Rules.Reconcile:
		if cause := asNumber(id); cause != "" {
			t.warnOnce(&r.ledger.idWarnings, cause)
		}
	case tabular.IsPlaceholder(id), tabular.IsCaption(id):
		t.warn("a word such as N/A or Total counts as an account in a version 1 session: remove it, or use version 2")
	case NormalizeID(id) != id:
		t.warn("an IBAN with spaces or in lower case matches only the same spelling in a version 1 session: " +
			"use version 2")
	}
}

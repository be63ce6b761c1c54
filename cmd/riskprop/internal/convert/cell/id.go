package cell

import (
	"slices"
	"strings"

	"riskprop/party/ledger"
)

// CutFraction splits an unsigned decimal such as 41.0 at its point or comma. Any other text is
// returned unchanged, with an empty fraction.
func CutFraction(text string) (whole, fraction string) {
	rest := strings.TrimLeft(text, "0123456789")
	hasDecimalMark := len(rest) >= 2 && (rest[0] == '.' || rest[0] == ',')
	if rest == text || !hasDecimalMark || strings.Trim(rest[1:], "0123456789") != "" {
		return text, ""
	}
	return text[:len(text)-len(rest)], rest[1:]
}

// AsWhole strips a zero fraction, turning 9.0 into 9, and leaves other text unchanged. Data frame
// libraries write integers as 9.0 if the column has an empty cell.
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
	// The first separator must follow one to three digits. This check avoids the regexp for most
	// ids.
	digits := 0
	for digits < min(4, len(text)) && IsDigit(text[digits]) {
		digits++
	}
	return digits > 0 && digits < 4 && hasDigitGroups(text)
}

// hasMask matches stars or dots beside digits, and a run of X. A pseudonym may contain such a run
// by chance, so it counts only in an id that otherwise looks like a number or an IBAN.
var hasMask = Matcher(`[*#•●]{2}[ -]?\d|\d[ -]?[*#•●]{2}|(^\*|\.\.\.|…)\d+$|^(XXX|xxx)[ -]?\d+$|` +
	`^[A-Z]{2}[A-Z\d ]*X{6}[A-Z\d ]*$|` +
	`(^|[ -])([A-Z]{2}(\d\d[A-Z]{4})?)?[\d -]*(XXX[ -]?X|xxx[ -]?x)[Xx\d -]*$`)

// IsMasked reports whether part of id was hidden, as in ******4437, or lost to a wrong encoding.
func IsMasked(id string) bool {
	has := func(text string) bool { return strings.Contains(id, text) }
	// Most ids have none of these, and need no regexp.
	mayBeMasked := slices.ContainsFunc([]string{"*", "##", "XXX", "xxx", "...", "•", "●", "…"}, has)
	return has("\ufffd") || (mayBeMasked && strings.ContainsAny(id, "0123456789") && hasMask(id))
}

// IsFiller reports whether id is of the sort that systems write for an unknown account: zeros, -1,
// or a run of nines or of X.
func IsFiller(id string) bool {
	consistsOf := func(characters string) bool { return strings.Trim(id, characters+" -./") == "" }
	return consistsOf("0") || id == "-1" || (len(id) >= 6 && (consistsOf("9") || consistsOf("Xx")))
}

// NormalAccountID normalizes an account id for comparison.
func NormalAccountID(id string) string {
	// Spreadsheets mark a cell as text with a leading apostrophe.
	if rest, marked := strings.CutPrefix(id, "'"); marked && IsIBAN(rest) {
		id = rest
	}
	return ledger.NormalizeID(id)
}

// CanonicalID returns the same string for two normalized ids if a party treats them as one account.
// That is the case for ac100 and AC100, but not for an id in mixed case.
func CanonicalID(id string) string {
	return ledger.Rules{Reconcile: true}.Canonical(ledger.Edge{Source: ledger.Endpoint{ID: id}}).Source.ID
}

// NormalPaymentID normalizes a transaction id for comparison by removing leading zeros and
// apostrophes, and a trailing ".0".
func NormalPaymentID(text string) string { return strings.TrimLeft(AsWhole(text), "'0") }

// IsLostID reports whether text looks like an id that was corrupted on export: a rounded number, or
// a spreadsheet error such as #N/A.
func IsLostID(text string) bool { return ledger.IsRounded(text) || IsFailedLookup(text) }

// IsFailedLookup reports whether text is one of the spreadsheet errors #N/A, #NV (German for #N/A),
// #REF! or #VALUE!.
func IsFailedLookup(text string) bool {
	return text == "#N/A" || text == "#NV" || text == "#REF!" || text == "#VALUE!"
}

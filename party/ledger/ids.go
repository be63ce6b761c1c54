package ledger

import (
	"strings"

	"riskprop/party/ledger/tabular"
)

// Rounded says what is wrong with an id for which [IsRounded] returns true.
const Rounded = "a spreadsheet has rounded this account number: export the file again, without opening it in one"

// IsRounded reports whether an id is a long number as spreadsheets write it, such as 1.23457E+15.
func IsRounded(id string) bool {
	mantissa, exponent, found := strings.Cut(id, "E+")
	return found && mantissa != "" && exponent != "" && strings.Trim(mantissa, "0123456789.,") == "" && strings.Trim(exponent, "0123456789") == ""
}

// doubtID warns of a new id that may not be the account's. Protocol 4 takes all ids as they are.
func (r *reader) doubtID(t *Table, id string) {
	switch {
	case r.ledger.Rules.Reconcile:
	case tabular.IsPlaceholder(id), tabular.IsCaption(id):
		t.warn("a word such as N/A or Total counts as an account in a version 1 session: remove it, or use version 2")
	case NormalizeID(id) != id:
		t.warn("an IBAN with spaces or in lower case matches only the same spelling in a version 1 session: " +
			"use version 2")
	}
}

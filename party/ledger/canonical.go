package ledger

import (
	"strings"
)

// Canonical returns e with its ids in the form that banks compare: with Reconcile, lower-case ids
// become upper case. The reader has already merged these two spellings, so distinct ids stay
// distinct, and both banks count the same number of sources on their shared edges.
func (r Rules) Canonical(e Edge) Edge {
	if r.Reconcile {
		e.Source.ID, e.Destination.ID = canonical(e.Source.ID), canonical(e.Destination.ID)
	}
	return e
}

// canonical converts a lower-case id to upper case. It depends on id alone, so other rows cannot
// affect whether an account pair matches.
func canonical(id string) string {
	if strings.ContainsFunc(id, isUpper) {
		return id
	}
	return twin(id)
}

// twin returns id in the opposite case. A mixed-case id, such as a base64 pseudonym, is unchanged.
// Only ASCII letters are considered, so that matching tags do not depend on the Unicode version.
func twin(id string) string {
	if strings.ContainsFunc(id, isUpper) && strings.ContainsFunc(id, isLowerASCII) {
		return id
	}
	return strings.Map(func(r rune) rune {
		if isUpper(r) || isLowerASCII(r) {
			return r ^ ('a' - 'A')
		}
		return r
	}, id)
}

func isLowerASCII(r rune) bool { return 'a' <= r && r <= 'z' }

// mergeTwin makes id an alias of its opposite-case spelling and returns that account's number, or 0
// if there is no such account. A foreign account seen with both spellings gets the canonical one,
// regardless of row order.
func (r *reader) mergeTwin(bank *bank, id string) uint32 {
	bank.hasLower = bank.hasLower || strings.ContainsFunc(id, isLowerASCII)
	if !bank.hasLower {
		return 0
	}
	number := bank.accounts.Get(twin(id))
	if number == 0 {
		return 0
	}
	bank.accounts.Add(id, number)
	if bank.name != r.ledger.Bank && !r.inMargin {
		r.endpoints[number].ID = strings.Clone(canonical(id))
	}
	return number
}

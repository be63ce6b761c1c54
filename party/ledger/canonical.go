package ledger

import (
	"strings"
)

// Canonical returns an edge with the ids spelled as two banks compare them: with Reconcile, an id
// in lower case is in upper case. The reader has merged such twins, so distinct ids stay distinct,
// and both banks count the same number of sources on their common edges.
func (r Rules) Canonical(e Edge) Edge {
	if r.Reconcile {
		e.Source.ID, e.Destination.ID = canonical(e.Source.ID), canonical(e.Destination.ID)
	}
	return e
}

// canonical depends on the id alone, so that no other row can change whether a pair matches.
func canonical(id string) string {
	if strings.ContainsFunc(id, isUpper) {
		return id
	}
	return twin(id)
}

// twin returns an id in the opposite case. An id in mixed case, such as a base64 pseudonym, is its
// own twin. Only ASCII letters count, so that tags do not depend on the version of Unicode.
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

// mergeTwin makes a new id an alias of its twin, if the reader knows that. A foreign account with
// both spellings gets the canonical one, whatever the order of the rows. It returns the number, or 0.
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

package ledger

import (
	"strings"
)

// Canonical returns e with its account ids in the form that banks compare. If r.Reconcile is set,
// ids that are entirely lower case become upper case. Reading a ledger already merges these two
// spellings into one account, so distinct accounts keep distinct ids, and two banks count the same
// number of payers on their shared edges.
func (r Rules) Canonical(e Edge) Edge {
	if r.Reconcile {
		e.Source.ID, e.Destination.ID = canonical(e.Source.ID), canonical(e.Destination.ID)
	}
	return e
}

// canonical converts id to upper case unless it already contains an upper-case letter. The result
// depends on id alone, so other rows cannot affect whether two banks' spellings match.
func canonical(id string) string {
	if strings.ContainsFunc(id, isUpper) {
		return id
	}
	return twin(id)
}

// twin returns id in the opposite case. A mixed-case id, such as a base64 pseudonym, is unchanged.
// Only ASCII letters are considered, so that matching between banks does not depend on the Unicode
// version.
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

// mergeTwin looks for a known account spelled like id in the opposite case. If there is one, it
// adds id as an alias and returns the account's index in r.endpoints; otherwise it returns 0.
// Another bank's account then takes the upper-case spelling regardless of row order, unless id
// comes from the margin file.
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

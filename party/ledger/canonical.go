package ledger

import (
	"strings"
)

// Canonical returns e with its account ids in the form that banks compare. If r.Reconcile is set,
// ids that are entirely lower case become upper case. This cannot make two accounts collide,
// because [Files.Read] has already merged such spellings. Two banks therefore count the same number
// of payers on their shared edges.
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
// adds id as an alias and returns the account's index in r.endpoints; otherwise it returns 0. If
// the account is at another bank, mergeTwin stores the upper-case spelling, so that row order does
// not matter. Ids from the margin file do not change the stored spelling.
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

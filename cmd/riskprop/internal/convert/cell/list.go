package cell

import (
	"slices"
	"strings"

	"riskprop/party/ledger/tabular"
)

var (
	isRemoval = lazyMatcher(func() string {
		return `^(account|alert|case|verdacht)?(` + anyOf(removalWords) + `)((on|by|after|from|am|op|le).*|\d.*)?$`
	})
	namesRemoval = lazyMatcher(func() string {
		return `(` + anyOf(removalWords) + `)` +
			`((on|by|from|am|op|le).*|accounts?|datum|` + flagWords + `|` + reasonWords + `|` + detailWords + `)?$`
	})
	isListStatus = lazyMatcher(func() string { return `^(` + anyOf(listStatusWords) + `)$` })
)

// NamesRemoval reports whether the name of a list's column, such as delisted_on, says that an
// account is no longer a suspect if the column is set.
func NamesRemoval(name string) bool { return namesRemoval(tabular.Fold(name)) }

// SaysRemoved reports whether a value in a list says that its account is cleared or removed.
func SaysRemoved(text string) bool {
	isClause := func(clause string) bool { return isRemoval(tabular.Fold(clause)) }
	return isClause(text) || slices.ContainsFunc(strings.FieldsFunc(text, startsReason), isClause) ||
		tabular.Clears(text)
}

// IsListStatus reports whether a value in a list is a status, such as "active" or "rejected".
func IsListStatus(text string) bool {
	return isListStatus(tabular.Fold(text)) || MeaningOf(text) != Unknown
}

package sniff

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"riskprop/cmd/riskprop/internal/engine/convert/cell"
	"riskprop/cmd/riskprop/internal/engine/convert/columns"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

const (
	anyAccountWords = accountWords + `|cuenta|conto|bban|othr|acc(no|nr|num)|other|pro?xy`
	numberWords     = `id(entifier|entification)?|no|nb?r|num(ber|mer|ero)?`
)

var (
	namesPayer        = cell.Matcher(payerWords)
	namesPayee        = cell.Matcher(payeeWords + "|^to(oth|bban|num|sort|branch)")
	namesCounterparty = cell.Matcher(`counterp|^cp|partner|gegen|beteiligt|tegen|contrepartie|` +
		`^other(party|acc|iban|bban)`)
	hasAccountWord = cell.Matcher(anyAccountWords)
	// namesAccount matches names that end in the account or its side, unlike payer_account_key.
	namesAccount = cell.Matcher(`(` + anyAccountWords + `)(` + numberWords + `|local|domestic|de[rs]?|du)*` +
		`(` + payerWords + `|` + payeeWords + `|counterparty|tegenpartij|contrepartie|to)?$`)
	namesBareAccount = cell.Matcher(`^(` + anyAccountWords + `|` + numberWords + `|local|domestic)+$`)
	namesBareSide    = cell.Matcher(`(` + payerWords + `|` + payeeWords + `|party|cpty)(` + numberWords + `)?$`)
	namesNoAccount   = cell.Matcher(notAnID + "|" + bankWords + `|branch|scheme|schme|issr|date|time|ref|zip|` +
		`post(al)?code|passport|fee|charge|card|terminal|atm|merchant|loan|ledger|^gl|glacc|offset|` +
		`holder|(key|sk)$|system|channel`)
)

// sideOf returns the column of the account that a folded name is about. A name without a side is
// about the account of a statement.
func sideOf(name string) int {
	switch {
	case namesPayer(name):
		return columns.Source
	case namesPayee(name):
		return columns.Destination
	case namesCounterparty(name):
		return columns.Counterparty
	}
	return columns.Account
}

// alternative is an unused field that may have the account where a mapped column is empty.
type alternative struct {
	column, field int
	named         bool // as an account of that side; any other must be empty where the column is filled
	found         Finding
}

// alternativesIn pairs the mapped columns of accounts with the unused fields that are named as an
// account or as the id of the same side, or lie next to one in a table without a header.
func alternativesIn(header []string, fields []int) (list []*alternative) {
	for field, name := range header {
		unnamed := columns.Position(name) >= 0
		name = tabular.Fold(name)
		if slices.Contains(fields, field) || namesNoAccount(name) {
			continue
		}
		side := sideOf(name)
		for _, column := range columns.Accounts {
			if fields[column] < 0 {
				continue
			}
			mapped := tabular.Fold(header[fields[column]])
			sameSide := side != columns.Account && (side == column || side == sideOf(mapped))
			switch {
			case namesAccount(name) && (sameSide || side == column):
				list = append(list, &alternative{column: column, field: field, named: true})
			case unnamed && (field == fields[column]+1 || field == fields[column]-1),
				namesBareAccount(name) && hasAccountWord(name),
				sameSide && (namesBareSide(name) || hasAccountWord(name)),
				side == columns.Account && hasAccountWord(name) && sharesWord(header[field], header[fields[column]]):
				list = append(list, &alternative{column: column, field: field})
			}
		}
	}
	return list
}

var (
	longWord     = regexp.MustCompile(`\pL{5,}`)
	isCommonWord = cell.Matcher(`^(` + fillers + `|` + accountWords + `)$`)
)

// sharesWord reports whether two names have a word in common, as iban_ordenante and
// cuenta_ordenante do. That finds the side in any language.
func sharesWord(a, b string) bool {
	return slices.ContainsFunc(longWord.FindAllString(strings.ToLower(a), -1), func(word string) bool {
		return !isCommonWord(word) && strings.Contains(strings.ToLower(b), word)
	})
}

// isAccountNumber reports whether id can be an account, rather than a code, an amount, or a
// placeholder such as -1 or 9999. A column that is not named as an account needs a longer number.
func (a *alternative) isAccountNumber(id string) bool {
	if id[0] == '-' || strings.Trim(id, "9") == "" || !isIdentifier(id) {
		return false
	}
	return (a.named && len(id) >= 4) || isLongNumber(id)
}

var isLongNumber = cell.Matcher(`^([^.,]*\d){5}[^.,]*$`)

// add examines a row, and returns false if it rules the field out.
func (a *alternative) add(d *Detector, row *Row) bool {
	id := row.Cells[a.field]
	lacking := (row.NoPayer && a.column != columns.Destination) || (row.NoPayee && a.column != columns.Source)
	if (a.named && !lacking) || d.isBlank(id) || strings.Trim(id, "0") == "" {
		return true
	}
	if d.text(row, a.column) != "" {
		return a.named
	}
	isMapped := func(column int) bool { return strings.HasSuffix(d.text(row, column), id) } // also within an IBAN
	isAccount := lacking && a.isAccountNumber(id)
	if isAccount && !slices.ContainsFunc(columns.Accounts, isMapped) && a.found.Add(TwoColumns, row) {
		a.found.Example = fmt.Sprintf("%.100q has no account, but %.100q has %s", // ISO 20022 has long names
			d.header[d.fields[a.column]], d.header[a.field], ledger.Quote(id))
	}
	return true
}

package sniff

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"riskprop/cmd/riskprop/internal/convert/cell"
	"riskprop/cmd/riskprop/internal/convert/columns"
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
	// namesAccount matches names that end in an account word, optionally followed by words like
	// "number" or "payer". It rejects payer_account_key.
	namesAccount = cell.Matcher(`(` + anyAccountWords + `)(` + numberWords + `|local|domestic|de[rs]?|du)*` +
		`(` + payerWords + `|` + payeeWords + `|counterparty|tegenpartij|contrepartie|to)?$`)
	namesBareAccount = cell.Matcher(`^(` + anyAccountWords + `|` + numberWords + `|local|domestic)+$`)
	namesBareSide    = cell.Matcher(`(` + payerWords + `|` + payeeWords + `|party|cpty)(` + numberWords + `)?$`)
	namesNoAccount   = cell.Matcher(notAnID + "|" + bankWords + `|branch|scheme|schme|issr|date|time|ref|zip|` +
		`post(al)?code|passport|fee|charge|card|terminal|atm|merchant|loan|ledger|^gl|glacc|offset|` +
		`holder|(key|sk)$|system|channel`)
)

// sideOf returns the account column (payer, payee or counterparty) that a header name refers to, or
// columns.Account if it refers to none of them. The name must be normalized by tabular.Fold.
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

// alternative is an unmapped field that may hold the account id when a mapped column is empty.
type alternative struct {
	column, field int
	// named is set if the field's name clearly denotes an account of the same party as the mapped
	// column. Otherwise the candidate is dropped as soon as a row fills both the field and the
	// mapped column.
	named bool
	found Finding
}

// alternativesIn pairs each mapped account column with the unmapped fields whose names suggest an
// account or the same party's id. In a headerless table, it uses the adjacent fields.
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

// sharesWord reports whether a and b share a distinctive word of five or more letters, as
// iban_ordenante and cuenta_ordenante do. This links one party's columns without knowing the
// language.
func sharesWord(a, b string) bool {
	return slices.ContainsFunc(longWord.FindAllString(strings.ToLower(a), -1), func(word string) bool {
		return !isCommonWord(word) && strings.Contains(strings.ToLower(b), word)
	})
}

// isAccountNumber reports whether id could be an account number rather than a code, an amount, or a
// placeholder such as -1 or 9999. It requires at least five digits. If a.named is set, four
// characters suffice.
func (a *alternative) isAccountNumber(id string) bool {
	if id[0] == '-' || strings.Trim(id, "9") == "" || !isIdentifier(id) {
		return false
	}
	return (a.named && len(id) >= 4) || isLongNumber(id)
}

var isLongNumber = cell.Matcher(`^([^.,]*\d){5}[^.,]*$`)

// add records row as evidence if its account is missing from the mapped column but present in
// a.field. It reports whether the field is still a candidate.
func (a *alternative) add(d *Detector, row *Row) bool {
	id := row.Cells[a.field]
	lacking := (row.NoPayer && a.column != columns.Destination) || (row.NoPayee && a.column != columns.Source)
	if (a.named && !lacking) || d.isBlank(id) || strings.Trim(id, "0") == "" {
		return true
	}
	if d.text(row, a.column) != "" {
		return a.named
	}
	// Compare suffixes, since a mapped column may hold the same account in IBAN form.
	isMapped := func(column int) bool { return strings.HasSuffix(d.text(row, column), id) }
	isAccount := lacking && a.isAccountNumber(id)
	if isAccount && !slices.ContainsFunc(columns.Accounts, isMapped) && a.found.Add(TwoColumns, row) {
		// Allow 100 characters, since ISO 20022 column names are long.
		a.found.Example = fmt.Sprintf("%.100q has no account, but %.100q has %s",
			d.header[d.fields[a.column]], d.header[a.field], ledger.Quote(id))
	}
	return true
}

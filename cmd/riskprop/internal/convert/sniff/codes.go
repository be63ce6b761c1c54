package sniff

import (
	"cmp"
	"fmt"
	"slices"

	"riskprop/cmd/riskprop/internal/convert/cell"
	"riskprop/cmd/riskprop/internal/convert/columns"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

// branchWords matches column names for an account's branch code.
const branchWords = `sortcode|bsb|ifsc|transit|clearing(no|nr|num)|guichet|(acc(oun)?t|home)branch`

var (
	namesBranch = cell.Matcher(branchWords)
	namesCode   = cell.Matcher(branchWords + "|" + bankWords + `|branch|filia|agenc`)
	namesVenue  = cell.Matcher(`teller|atm|txn|trans(action|b)|tranb|booking|posting|deposit|processing|intermedia`)
	// A US account often has one routing number for wires and another for ACH.
	namesRouting = cell.Matcher(`routing|aba(no|num(ber)?)?$`)
	namesHolder  = cell.Matcher(`^(acc|own|our|home)`)
)

// CodeField is a field that may hold an account's bank or branch code.
type CodeField struct {
	Field int
	// Certain is set if the field is unmapped and its name clearly denotes a branch code. Such a
	// field is used even if the mapping lists no codes.
	Certain   bool
	Ambiguous bool // the field may belong to a statement's counterparty instead of its account
}

// CodeFields returns the fields that may hold a bank or branch code for the accounts in column: the
// mapped bank field, and unmapped fields whose names suggest a code for the same party.
func CodeFields(header []string, b columns.Binding, column int) (codes []CodeField) {
	if b.Fields[column] < 0 {
		return nil
	}
	side := column
	if b.IsList {
		side = columns.Account
	}
	for field, name := range header {
		name = tabular.Fold(name)
		isBank := column != columns.Account && field == b.Fields[column+1] // column+1 is the account's bank column
		isUnused := !slices.Contains(b.Fields, field)
		isUnusedCode := isUnused && namesCode(name) && !namesVenue(name) && sideOf(name) == side
		isCode := isBank || isUnusedCode
		if !isCode || namesRouting(name) {
			continue
		}
		ambiguous := !b.IsList && column == columns.Account && !namesHolder(name) && !nearestIsHolder(b.Fields, field)
		certain := isUnused && namesBranch(name) && !ambiguous
		codes = append(codes, CodeField{Field: field, Certain: certain, Ambiguous: ambiguous})
	}
	return codes
}

// nearestIsHolder reports whether field is at least as close to the statement's account column as
// to any other party's column.
func nearestIsHolder(fields []int, field int) bool {
	distance := func(column int) int { return max(fields[column]-field, field-fields[column]) }
	return !slices.ContainsFunc(columns.Accounts, func(column int) bool {
		return fields[column] >= 0 && distance(column) < distance(columns.Account)
	})
}

// twoCodes returns a finding for the first account number in the sample that appears with two
// different bank or branch codes of the same format. This may be harmless: the draft cannot tell
// whether both codes belong to one member bank.
func (d *draft) twoCodes(fields []int) []Finding {
	type number struct {
		id, institution string
		form            cell.CodeForm
	}
	first := make(map[number]string)
	for _, column := range columns.Accounts {
		for _, field := range CodeFields(d.header, columns.Binding{Fields: fields}, column) {
			for i, id := range d.columns[fields[column]].cells {
				code := d.columns[field.Field].cells[i]
				normal, form := cell.NormalBranchCode(code)
				if id == "" || field.Ambiguous || form == cell.NoCode || cell.IsIBAN(id) {
					continue
				}
				n := number{id: id, form: form}
				if !cell.IsDigit(normal[0]) { // BIC-like codes start with the institution code
					n.institution = normal[:min(4, len(normal))]
				}
				first[n] = cmp.Or(first[n], code)
				if earlier, _ := cell.NormalBranchCode(first[n]); earlier != normal {
					f := Finding{Example: fmt.Sprintf("%s is under %s and %s; ignore this if these are two banks",
						ledger.Quote(id), ledger.Quote(first[n]), ledger.Quote(code))}
					f.Add(TwoCodes, &d.places[i])
					return []Finding{f}
				}
			}
		}
	}
	return nil
}

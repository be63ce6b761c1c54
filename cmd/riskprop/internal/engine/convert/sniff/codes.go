package sniff

import (
	"cmp"
	"fmt"
	"slices"

	"riskprop/cmd/riskprop/internal/engine/convert/cell"
	"riskprop/cmd/riskprop/internal/engine/convert/columns"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

// branchWords name the code of the branch that holds an account.
const branchWords = `sortcode|bsb|ifsc|transit|clearing(no|nr|num)|guichet|(acc(oun)?t|home)branch`

var (
	namesBranch = cell.Matcher(branchWords)
	namesCode   = cell.Matcher(branchWords + "|" + bankWords + `|branch|filia|agenc`)
	namesVenue  = cell.Matcher(`teller|atm|txn|trans(action|b)|tranb|booking|posting|deposit|processing|intermedia`)
	// A US account often has one routing number for wires and another for ACH.
	namesRouting = cell.Matcher(`routing|aba(no|num(ber)?)?$`)
	namesHolder  = cell.Matcher(`^(acc|own|our|home)`)
)

// CodeField is a field that may have the bank or branch code of an account.
type CodeField struct {
	Field     int
	Certain   bool // by its name, and it is not mapped, so that the mapping need not list its codes
	Ambiguous bool // the field may belong to a statement's counterparty instead of its account
}

// CodeFields returns the fields that may have a bank or branch code of the accounts in a column:
// the mapped bank, and the unused fields that are named like a code of the same side.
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
		isBank := column != columns.Account && field == b.Fields[column+1] // each bank follows its account
		isUnused := !slices.Contains(b.Fields, field)
		isCode := isBank || (isUnused && namesCode(name) && !namesVenue(name) && sideOf(name) == side)
		if !isCode || namesRouting(name) {
			continue
		}
		ambiguous := !b.IsList && column == columns.Account && !namesHolder(name) && !nearestIsHolder(b.Fields, field)
		certain := isUnused && namesBranch(name) && !ambiguous
		codes = append(codes, CodeField{Field: field, Certain: certain, Ambiguous: ambiguous})
	}
	return codes
}

// nearestIsHolder reports whether no other party's column is nearer to field than that of the
// statement's account.
func nearestIsHolder(fields []int, field int) bool {
	distance := func(column int) int { return max(fields[column]-field, field-fields[column]) }
	return !slices.ContainsFunc(columns.Accounts, func(column int) bool {
		return fields[column] >= 0 && distance(column) < distance(columns.Account)
	})
}

// twoCodes returns the first account number that the sample has under two similar codes. A draft
// does not know whether they are those of one member.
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
				if !cell.IsDigit(normal[0]) { // BICs and the like begin with the institution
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

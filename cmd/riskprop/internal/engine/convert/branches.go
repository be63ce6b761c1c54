package convert

import (
	"fmt"
	"math"
	"strings"

	"riskprop/cmd/riskprop/internal/engine/convert/cell"
	"riskprop/cmd/riskprop/internal/engine/convert/columns"
	"riskprop/cmd/riskprop/internal/engine/convert/sniff"
	"riskprop/party/config"
	"riskprop/party/ledger"
)

// branchTable finds the account numbers that occur under two codes of one member. An account is
// identified by member and number, so these become one.
type branchTable struct {
	banks  *bankTable
	listed map[memberCodes]int // how many the mapping has
	byText map[branchText]branch
	byCode map[string]branch // by the normalised text
	codes  []branchCode      // by branch
	found  sniff.Finding

	// misattributed is set if a statement's own account has another member's code. That column then
	// belongs to the counterparty, and found is unreliable.
	misattributed bool
}

// branch is the index of a code. It is 0 for a text that cannot distinguish a member's accounts.
type branch uint16

// branchCode is a code as it was first written.
type branchCode struct {
	text string
	form cell.CodeForm
}

// memberCodes are the codes of one form that a member has.
type memberCodes struct {
	member string
	form   cell.CodeForm
}

// branchText is the value of a [sniff.CodeField] beside an account of a bank.
type branchText struct {
	text    string
	bank    uint32
	certain bool
	holder  bool // the account is that of a statement
}

func newBranchTable(banks *bankTable) *branchTable {
	t := &branchTable{banks: banks, listed: make(map[memberCodes]int), byText: make(map[branchText]branch),
		byCode: make(map[string]branch), codes: make([]branchCode, 1)}
	for text, member := range config.SplitCodes(banks.mapping.Banks) {
		_, form := cell.NormalBranchCode(text)
		t.listed[memberCodes{member, form}]++
	}
	return t
}

// distinguishes reports whether a text may be one of several codes of its bank, if that is a member.
func (t *branchTable) distinguishes(b branchText, form cell.CodeForm) bool {
	name := t.banks.names[b.bank]
	switch {
	case form == cell.NoCode, strings.EqualFold(b.text, name):
		return false
	case b.certain:
		return name == t.banks.own || t.banks.directory.isMember(name)
	}
	several := form == cell.BranchBIC || t.listed[memberCodes{name, form}] > 1 // a BIC stands for its branches
	return several && t.banks.directory.byText(t.banks.stripped(b.text)) == name
}

// add returns the branch of a new text, and remembers it.
func (t *branchTable) add(b branchText) (index branch) {
	b.text = strings.Clone(b.text)
	if member := t.banks.directory.byText(t.banks.stripped(b.text)); b.holder && member != "" && member != t.banks.own {
		t.misattributed = true
	}
	if normal, form := cell.NormalBranchCode(b.text); t.distinguishes(b, form) {
		if t.byCode[normal] == 0 && len(t.codes) <= math.MaxUint16 {
			t.byCode[normal] = branch(len(t.codes))
			t.codes = append(t.codes, branchCode{b.text, form})
		}
		index = t.byCode[normal]
	}
	t.byText[b] = index
	return index
}

// record compares the branch at which the current row names an account with the one in the index.
// Of codes in different forms, the index keeps the most specific.
func (t *branchTable) record(row *cursor, m *mention, known *index) {
	if m.entry.branch == 0 {
		return
	}
	kept := &known.find(m.entry).branch
	switch earlier, code := t.codes[*kept], t.codes[m.entry.branch]; {
	case *kept == 0, code.form < earlier.form:
		*kept = m.entry.branch
	case *kept == m.entry.branch, code.form != earlier.form:
	case t.found.Add(sniff.TwoCodes, &sniff.Row{File: row.Name, Line: row.Line}):
		t.found.Example = fmt.Sprintf("%s has %s under %s and %s",
			t.banks.names[m.bank], ledger.Quote(m.id), ledger.Quote(earlier.text), ledger.Quote(code.text))
	}
}

// branchOf returns the branch that the current row names for the account in a column. An IBAN needs
// none.
func (r *accountReader) branchOf(k key, column int) branch {
	t := r.branches
	if r.row.failed || cell.HasIBANStart(k.id) {
		return 0
	}
	for _, code := range r.row.codes[column] {
		if !code.Certain && len(t.listed) == 0 {
			continue
		}
		text := branchText{r.row.Row[code.Field], k.bank, code.Certain, column == columns.Account}
		b, cached := t.byText[text]
		if !cached && len(text.text) <= ledger.MaxID && len(t.byText) < maxBanks && !r.row.abortFork() {
			b = t.add(text)
		}
		if b != 0 {
			return b
		}
	}
	return 0
}

package convert

import (
	"fmt"
	"math"
	"strings"

	"riskprop/cmd/riskprop/internal/convert/cell"
	"riskprop/cmd/riskprop/internal/convert/columns"
	"riskprop/cmd/riskprop/internal/convert/sniff"
	"riskprop/party/config"
	"riskprop/party/ledger"
)

// branchTable detects account numbers that appear under two branch codes of one member. Such
// accounts are merged, because accounts are identified only by member and number.
type branchTable struct {
	banks  *bankTable
	listed map[memberForm]int // number of mapped codes per member and form, such as BIC or national code
	byText map[branchText]branch
	byCode map[string]branch // branch by normalized code
	codes  []branchCode      // code of each branch
	found  sniff.Finding

	// misattributed is set if the account that a statement belongs to appears with another member's
	// code. This means that the code column describes the counterparty. The detected conflicts are
	// then unreliable and are not reported.
	misattributed bool
}

// branch identifies a branch code by its index in branchTable.codes. Zero means that there is no
// code that could tell a member's branches apart.
type branch uint16

// branchCode is a branch code as first spelled in the input.
type branchCode struct {
	text string
	form cell.CodeForm
}

// memberForm is the key for counting a member's codes of one form.
type memberForm struct {
	member string
	form   cell.CodeForm
}

// branchText pairs a cell that may hold an account's branch code with details of that account.
type branchText struct {
	text    string
	bank    uint32
	certain bool
	holder  bool // whether this is the statement's own account
}

func newBranchTable(banks *bankTable) *branchTable {
	t := &branchTable{banks: banks, listed: make(map[memberForm]int), byText: make(map[branchText]branch),
		byCode: make(map[string]branch), codes: make([]branchCode, 1)}
	for text, member := range config.SplitCodes(banks.mapping.Banks) {
		_, form := cell.NormalBranchCode(text)
		t.listed[memberForm{member, form}]++
	}
	return t
}

// distinguishes reports whether b.text could tell the branches of b.bank apart. It is false if that
// bank is not a member.
func (t *branchTable) distinguishes(b branchText, form cell.CodeForm) bool {
	name := t.banks.names[b.bank]
	switch {
	case form == cell.NoCode, strings.EqualFold(b.text, name):
		return false
	case b.certain:
		return name == t.banks.own || t.banks.directory.isMember(name)
	}
	// A single listed BIC can cover many branches.
	several := form == cell.BranchBIC || t.listed[memberForm{name, form}] > 1
	return several && t.banks.directory.byText(t.banks.stripped(b.text)) == name
}

// add resolves b to a branch index and caches the result.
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

// record compares m's branch code with the code stored for m's account, and records a conflict if
// they differ. Codes of different forms, such as a BIC and a sort code, do not conflict; the more
// specific one is stored.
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

// branchOf returns the current row's branch for the account in column, or 0. IBANs are already
// unique, so they get 0.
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

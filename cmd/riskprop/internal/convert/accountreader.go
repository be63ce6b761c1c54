package convert

import (
	"fmt"
	"strings"

	"riskprop/cmd/riskprop/internal/convert/cell"
	"riskprop/cmd/riskprop/internal/convert/columns"
	"riskprop/party/ledger"
)

// accountReader looks up the accounts and banks in the current row, adding any that are new.
type accountReader struct {
	row      *cursor
	banks    *bankTable
	accounts *accountTable
	branches *branchTable
	findings *findings
	mentions []mention // current row's accounts, which a parser fork (see batch.go) looks up later
}

// account returns the index of the account given by idColumn and bankColumn in the current row. If
// the bank column is blank, the bank may be inferred from the IBAN. The fallbacks are the exporting
// bank, a placeholder bank or a synthetic bank.
func (r *accountReader) account(idColumn, bankColumn int) uint32 {
	k := key{id: r.row.id(idColumn)}
	if !r.row.blank(bankColumn) {
		k.bank = r.bankInColumn(bankColumn)
		return r.accountAt(k, idColumn)
	}
	switch code := cell.BankCodeOf(k.id); {
	case r.banks.own != "" && r.row.IsList:
		k.bank = r.ownBank()
	case code != cell.BankCode{} && (r.banks.numSynthetic == 0 || r.banks.mapping.Banks != nil),
		r.row.text(bankColumn) != "", !r.row.IsList && r.row.has(columns.Account):
		k.bank = r.bankWithCode(code)
	case r.banks.own != "":
		k.bank = r.ownBank()
	case r.banks.numSynthetic > 0:
		k.bank = r.banks.syntheticBank(k.id)
	default:
		r.row.fail(bankColumn, "the bank is missing")
	}
	return r.accountAt(k, idColumn)
}

// holder returns the index of the account that the statement belongs to.
func (r *accountReader) holder() uint32 {
	return r.accountAt(key{r.ownBank(), r.row.id(columns.Account)}, columns.Account)
}

// accountAt returns the index of account k, read from column, adding the account if it is new. A
// parser fork returns a placeholder instead; see firstMention.
func (r *accountReader) accountAt(k key, column int) uint32 {
	m := mention{k, r.accounts.known.entry(k, 0)}
	m.entry.branch = r.branchOf(k, column)
	if r.row.forked {
		r.mentions = append(r.mentions, m)
		return firstMention + uint32(len(r.mentions)-1)
	}
	m.entry.account = r.accounts.known.find(m.entry).account
	if m.entry.account == 0 && !r.row.failed {
		r.admit(&m)
		m.entry.account = r.accounts.insert(m)
	}
	r.branches.record(r.row, &m, r.accounts.known)
	return m.entry.account
}

// admit prepares a new account for [accountTable.insert]: it records any warnings about the account
// and clones its id.
func (r *accountReader) admit(m *mention) {
	r.checkBank(m.key)
	r.checkID(m.id)
	m.id = strings.Clone(m.id) // a substring would keep the whole row in memory
}

// checkBank records a warning if k's IBAN belongs to a member other than the bank stated in the
// row.
func (r *accountReader) checkBank(k key) {
	code := cell.BankCodeOf(k.id)
	if code == (cell.BankCode{}) {
		return
	}
	member, stated := r.banks.directory.byIBAN(code), r.banks.names[k.bank]
	if member != "" && member != stated && r.findings.bankConflicts.add(r.row) {
		r.findings.bankConflicts.first += fmt.Sprintf(" (%s, not %s)", ledger.Quote(stated), member)
	}
}

// checkID records a finding if id looks masked, or like a number mangled by formatting.
func (r *accountReader) checkID(id string) {
	if cell.IsMasked(id) && !r.row.abortFork() {
		r.findings.masked[strings.Clone(id)] = r.row.place() + " (" + ledger.Quote(id) + ")"
	}
	if cell.IsGroupedNumber(id) {
		r.findings.groupedIDs.addValue(r.row, id)
	}
	switch _, fraction := cell.CutFraction(id); {
	case cell.AsWhole(id) != id:
		r.findings.floatIDs.addValue(r.row, id)
	case fraction != "" && !r.findings.subaccounts && !r.row.abortFork():
		r.findings.subaccounts = true
	}
}

// keyOf returns the key for account, which is an index or a placeholder (see firstMention).
func (r *accountReader) keyOf(account uint32) key {
	if account >= firstMention {
		return r.mentions[account-firstMention].key
	}
	return key{r.accounts.list[account].bank, r.accounts.list[account].id}
}

// isForeign reports whether account is known to be at a bank other than the exporting bank.
func (r *accountReader) isForeign(account uint32) bool {
	if account == 0 {
		return false
	}
	bank := r.keyOf(account).bank
	return r.banks.own != "" && r.banks.names[bank] != r.banks.own && !r.banks.standIn[bank]
}

// ownBank returns the index of the bank that exported the tables.
func (r *accountReader) ownBank() uint32 {
	if bank, there := r.banks.byName[r.banks.own]; there || r.row.abortFork() {
		return bank
	}
	return r.banks.index(r.banks.own)
}

// bankInColumn returns the index of the bank named in column, adding it if it is new.
func (r *accountReader) bankInColumn(column int) uint32 {
	if bank, there := r.banks.byText[r.row.text(column)]; there {
		return bank
	}
	text := strings.Clone(r.row.clean(column))
	if len(r.banks.byText) >= maxBanks {
		r.row.fail(column, fmt.Sprintf("more than %d different banks (is this the right column?)", maxBanks))
	}
	if r.row.failed || r.row.abortFork() {
		return 0
	}
	return r.banks.addText(text)
}

// bankWithCode returns the index of the member with bank code c. If there is none, it returns a
// placeholder bank, which [accountTable.place] later tries to resolve.
func (r *accountReader) bankWithCode(c cell.BankCode) uint32 {
	bank, there := r.banks.byCode[c]
	if there || r.row.abortFork() {
		return bank
	}
	return r.banks.addCode(c)
}

// namesHolder reports whether column and bankColumn identify the account that the statement belongs
// to.
func (r *accountReader) namesHolder(column, bankColumn int) bool {
	if r.row.blank(column) || r.row.blank(columns.Account) ||
		cell.NormalAccountID(r.row.text(column)) != cell.NormalAccountID(r.row.text(columns.Account)) {
		return false
	}
	return r.row.blank(bankColumn) || cell.IsIBAN(r.row.text(column)) || r.bankInColumn(bankColumn) == r.ownBank()
}

func (r *accountReader) namesOther(column, bankColumn int) bool {
	return !r.row.blank(column) && !r.namesHolder(column, bankColumn)
}

// otherParty returns the index of the counterparty in a statement row, or 0 if there is none.
func (r *accountReader) otherParty(f entryFlags) uint32 {
	if !r.row.hasParties() {
		if r.row.blank(columns.Counterparty) {
			return 0
		}
		return r.account(columns.Counterparty, columns.CounterpartyBank)
	}
	payer := r.namesOther(columns.Source, columns.SourceBank)
	payee := r.namesOther(columns.Destination, columns.DestinationBank)
	debit := f&debited != 0
	switch {
	case payer && payee:
		r.findings.withoutHolder.add(r.row)
		payer = !debit
	case !payer && !payee:
		if r.row.blank(columns.Source) || r.row.blank(columns.Destination) {
			return 0
		}
		return r.holder() // the account pays itself
	case payer == debit && f&reverses == 0: // a returned payment keeps the original payer and payee
		r.findings.returns.add(r.row)
	}
	if payer {
		return r.account(columns.Source, columns.SourceBank)
	}
	return r.account(columns.Destination, columns.DestinationBank)
}

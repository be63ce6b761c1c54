package convert

import (
	"riskprop/cmd/riskprop/internal/engine/convert/cell"
	"riskprop/cmd/riskprop/internal/engine/convert/columns"
	"riskprop/party/config"
)

// hasParties reports whether a statement names payer and payee, as camt.053 does, in place of one
// counterparty. The side of the statement's account may be empty.
func (t *table) hasParties() bool { return t.has(columns.Account) && t.has(columns.Source) }

// namesHolder reports whether two columns of the current row have the statement's account.
func (t *table) namesHolder(column, bankColumn int) bool {
	if t.blank(column) || t.blank(columns.Account) || cell.NormalAccountID(t.text(column)) != cell.NormalAccountID(t.text(columns.Account)) {
		return false
	}
	return t.blank(bankColumn) || cell.IsIBAN(t.text(column)) || t.bankInColumn(bankColumn) == t.ownBank()
}

func (t *table) namesOther(column, bankColumn int) bool {
	return !t.blank(column) && !t.namesHolder(column, bankColumn)
}

// otherParty returns the account that a row of a statement names besides its own, or 0.
func (t *table) otherParty(f entryFlags) uint32 {
	if !t.hasParties() {
		if t.blank(columns.Counterparty) {
			return 0
		}
		return t.account(columns.Counterparty, columns.CounterpartyBank)
	}
	payer, payee := t.namesOther(columns.Source, columns.SourceBank), t.namesOther(columns.Destination, columns.DestinationBank)
	debit := f&debited != 0
	switch {
	case payer && payee:
		t.left.strangers.add(t)
		payer = !debit
	case !payer && !payee:
		if t.blank(columns.Source) || t.blank(columns.Destination) {
			return 0
		}
		return t.accountAt(key{t.ownBank(), t.id(columns.Account)}) // it pays itself
	case payer == debit && f&reverses == 0: // a return keeps the parties of its original
		t.left.returns.add(t)
	}
	if payer {
		return t.account(columns.Source, columns.SourceBank)
	}
	return t.account(columns.Destination, columns.DestinationBank)
}

// entryByParties is entry for a statement whose mapping gives no direction. The parties or the kind
// of cash tell it, or else the sign.
func (t *table) entryByParties(marked bool) (m money, f entryFlags) {
	m, negative := t.amount(columns.Amount)
	minusIsDebit := negative && t.layout.Negative != config.NegativeReversal
	pays, receives := t.namesHolder(columns.Source, columns.SourceBank), t.namesHolder(columns.Destination, columns.DestinationBank)
	if pays == receives {
		pays, receives = !t.blank(columns.Destination), !t.blank(columns.Source)
	}
	if k := t.kinds[t.kind()]; k.cashIn != k.cashOut {
		pays, receives = k.cashOut, k.cashIn
	}
	known := pays != receives
	if known && pays || !known && minusIsDebit {
		f = debited
	}
	switch {
	case m == 0:
	case marked: // some systems repeat payer and payee, others swap them
		f |= reverses | eitherWay
	case t.againstSign(f, negative):
		f |= reverses
	case !known && !negative:
		t.left.undirected.add(t)
	}
	return m, f
}

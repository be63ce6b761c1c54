package prepare

import "riskprop/party/config"

// hasParties reports whether a statement names payer and payee, as camt.053 does, in place of one
// counterparty. The side of the statement's account may be empty.
func (t *table) hasParties() bool { return t.has(holder) && t.has(source) }

// namesHolder reports whether two columns of the current row have the statement's account.
func (t *table) namesHolder(column, bankColumn int) bool {
	if t.blank(column) || t.blank(holder) || normalID(t.text(column)) != normalID(t.text(holder)) {
		return false
	}
	return t.blank(bankColumn) || isIBAN(t.text(column)) || t.bankInColumn(bankColumn) == t.ownBank()
}

func (t *table) namesOther(column, bankColumn int) bool {
	return !t.blank(column) && !t.namesHolder(column, bankColumn)
}

// otherParty returns the account that a row of a statement names besides its own, or 0.
func (t *table) otherParty(f entryFlags) uint32 {
	if !t.hasParties() {
		if t.blank(counterparty) {
			return 0
		}
		return t.account(counterparty, counterpartyBank)
	}
	payer, payee := t.namesOther(source, sourceBank), t.namesOther(destination, destinationBank)
	debit := f&debited != 0
	switch {
	case payer && payee:
		t.left.strangers.add(t)
		payer = !debit
	case !payer && !payee:
		if t.blank(source) || t.blank(destination) {
			return 0
		}
		return t.accountAt(key{t.ownBank(), t.id(holder)}) // it pays itself
	case payer == debit && f&reverses == 0: // a return keeps the parties of its original
		t.left.returns.add(t)
	}
	if payer {
		return t.account(source, sourceBank)
	}
	return t.account(destination, destinationBank)
}

// entryByParties is entry for a statement whose mapping gives no direction. The parties or the kind
// of cash tell it, or else the sign.
func (t *table) entryByParties(marked bool) (m money, f entryFlags) {
	m, negative := t.amount(amountColumn)
	minusIsDebit := negative && t.layout.Negative != config.NegativeReversal
	pays, receives := t.namesHolder(source, sourceBank), t.namesHolder(destination, destinationBank)
	if pays == receives {
		pays, receives = !t.blank(destination), !t.blank(source)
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

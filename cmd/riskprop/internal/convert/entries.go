package convert

import (
	"riskprop/cmd/riskprop/internal/convert/cell"
	"riskprop/cmd/riskprop/internal/convert/columns"
	"riskprop/party/config"
)

// entry returns the current row's amount and flags. For a reversal, the debited flag describes the
// original payment. The marked argument says whether the row matches one of the mapping's reversal
// conditions.
func (p *paymentParser) entry(k *kind, marked bool) (m money, f entryFlags) {
	meaning := p.layout.Negative
	hasDeposits := p.layout.AllCash || len(p.layout.CashIn) > 0
	var negative, reversed bool
	switch {
	case p.row.has(columns.Debit):
		m, f, negative = p.debitOrCredit()
		reversed = m > 0 && p.isReversedBySign(f, negative)
	case p.row.has(columns.Direction):
		m, negative = p.amounts.read(columns.Amount)
		if m > 0 {
			f = p.direction()
			reversed = f&reverses != 0 || p.isReversedBySign(f, negative)
		}
	case p.row.hasParties() && (meaning == "" || meaning == config.NegativeReversal):
		return p.entryByParties(marked)
	case p.layout.oneSided() && !p.layout.AllCash && k.cashIn != k.cashOut: // the kind implies the direction
		m, negative = p.amounts.read(columns.Amount)
		if k.cashOut {
			f = debited
		}
		reversed = marked || (k.cashIn && negative && meaning != config.NegativeCredit)
	case marked && meaning == "" && p.layout.oneSided() && hasDeposits:
		// The sign does not tell whether the row reverses a deposit or a withdrawal.
		m, _ = p.amounts.read(columns.Amount)
		return m, reverses | eitherWay
	case p.row.has(columns.Account), meaning == config.NegativeDebit, meaning == config.NegativeCredit:
		m, negative = p.amounts.read(columns.Amount)
		if negative != (meaning == config.NegativeCredit) {
			f = debited
		}
	default:
		m, reversed = p.amounts.read(columns.Amount)
	}
	switch {
	case reversed && marked && !p.row.has(columns.Account):
		f |= reverses | orSwapped
	case reversed:
		f |= reverses
	case marked && p.row.has(columns.Account): // a credit reverses a debit, and vice versa
		f = f ^ debited | reverses
	case marked: // some systems swap payer and payee in a reversal
		f |= reverses | eitherWay
	}
	return m, f
}

// entryByParties is like entry, for a statement with payer and payee columns but no direction
// column. For a cash deposit or withdrawal, the kind gives the direction. Otherwise the direction
// depends on whether the account holder is the payer or the payee. If that is unclear, the sign
// decides.
func (p *paymentParser) entryByParties(marked bool) (m money, f entryFlags) {
	m, negative := p.amounts.read(columns.Amount)
	minusIsDebit := negative && p.layout.Negative != config.NegativeReversal
	pays := p.parties.namesHolder(columns.Source, columns.SourceBank)
	receives := p.parties.namesHolder(columns.Destination, columns.DestinationBank)
	if pays == receives {
		pays, receives = !p.row.blank(columns.Destination), !p.row.blank(columns.Source)
	}
	if k := &p.kinds.list[p.kind()]; k.cashIn != k.cashOut {
		pays, receives = k.cashOut, k.cashIn
	}
	known := pays != receives
	if (known && pays) || (!known && minusIsDebit) {
		f = debited
	}
	switch {
	case m == 0:
	case marked: // some systems swap payer and payee in a reversal
		f |= reverses | eitherWay
	case p.isReversedBySign(f, negative):
		f |= reverses
	case !known && !negative:
		p.findings.undirected.add(p.row)
	}
	return m, f
}

// debitOrCredit reads the amount from a row with separate debit and credit columns.
func (p *paymentParser) debitOrCredit() (m money, f entryFlags, negative bool) {
	if !p.row.blank(columns.Debit) || p.row.blank(columns.Credit) {
		m, negative = p.amounts.read(columns.Debit)
	}
	if !p.row.blank(columns.Credit) {
		credit, minus := p.amounts.read(columns.Credit)
		if m == 0 {
			return credit, 0, minus
		}
		if credit > 0 {
			p.row.fail(columns.Credit, "the row has both a debit and a credit (export them as two rows)")
		}
	}
	return m, debited, negative
}

// isReversedBySign reports whether the sign of a debit or credit marks it as a reversal. Some banks
// write all debits as negative, so it returns false unless the mapping defines the meaning of a
// minus sign. Without that definition, a file with negative credits or with debits of both signs is
// rejected as ambiguous.
func (p *paymentParser) isReversedBySign(f entryFlags, negative bool) bool {
	side := f & debited
	if meaning := p.layout.Negative; meaning != "" {
		return negative != ((meaning == config.NegativeDebit && side != 0) ||
			(meaning == config.NegativeCredit && side == 0))
	}
	signs := &p.signs[side]
	if p.row.failed || (signs.negative && signs.positive) {
		return false
	}
	signs.negative, signs.positive = signs.negative || negative, signs.positive || !negative
	if signs.negative && (signs.positive || side == 0) {
		signs.positive, p.row.failed = true, true
		p.row.problems.Addf("%s: the signs of the debits and credits are ambiguous: set negative: "+
			"reversal in the mapping if a minus marks a reversal, or negative: "+
			"debit (or credit) if that side is normally negative", p.row.place())
	}
	return false
}

var directionFlags = [...]entryFlags{
	cell.Credit: 0, cell.Debit: debited, cell.ReversedCredit: reverses, cell.ReversedDebit: debited | reverses,
}

func (p *paymentParser) direction() entryFlags {
	text := config.FoldValue(p.row.text(columns.Direction))
	direction, usual := cell.ParseDirection(text)
	switch {
	case containsValue(p.layout.Debits, text):
		return debited
	case containsValue(p.layout.Credits, text):
		return 0
	case !usual:
		p.row.fail(columns.Direction,
			"neither debit nor credit (list the value under direction.debit or direction.credit)")
	case text == "D" && len(p.layout.Debits) > 0:
		p.findings.unlistedD.add(p.row)
	}
	return directionFlags[direction]
}

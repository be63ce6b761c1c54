package convert

import (
	"riskprop/cmd/riskprop/internal/engine/convert/cell"
	"riskprop/cmd/riskprop/internal/engine/convert/columns"
	"riskprop/party/config"
)

// entry returns the amount of the current row and how it is booked. The flags of a reversal give
// the side of the original payment. marked says that the row meets a condition under reversals.
func (p *paymentParser) entry(k *kind, marked bool) (m money, f entryFlags) {
	meaning := p.layout.Negative
	var negative, reversed bool
	switch {
	case p.row.has(columns.Debit):
		m, f, negative = p.debitOrCredit()
		reversed = m > 0 && p.againstSign(f, negative)
	case p.row.has(columns.Direction):
		m, negative = p.amounts.read(columns.Amount)
		if m > 0 {
			f = p.direction()
			reversed = f&reverses != 0 || p.againstSign(f, negative)
		}
	case p.row.hasParties() && (meaning == "" || meaning == config.NegativeReversal):
		return p.entryByParties(marked)
	case p.layout.oneSided() && !p.layout.AllCash && k.cashIn != k.cashOut: // the kind gives the side
		m, negative = p.amounts.read(columns.Amount)
		if k.cashOut {
			f = debited
		}
		reversed = marked || (k.cashIn && negative && meaning != config.NegativeCredit)
	case marked && meaning == "" && p.layout.oneSided() && (p.layout.AllCash || len(p.layout.CashIn) > 0):
		// With either sign, it takes back a deposit or a withdrawal.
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
	case marked && p.row.has(columns.Account): // a credit takes back a debit, and the other way round
		f = f ^ debited | reverses
	case marked: // some systems repeat payer and payee, others swap them
		f |= reverses | eitherWay
	}
	return m, f
}

// entryByParties is like entry, for a statement whose mapping gives no direction. The direction
// follows from a kind of cash, or else from which party is the statement's account, or else from
// the sign.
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
	case marked: // some systems repeat payer and payee, others swap them
		f |= reverses | eitherWay
	case p.againstSign(f, negative):
		f |= reverses
	case !known && !negative:
		p.findings.undirected.add(p.row)
	}
	return m, f
}

// debitOrCredit reads a row that has its amount in one of two columns.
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

// againstSign reports whether the sign of a debit or credit makes it a reversal. Some banks write
// all debits as negative, so a file with both signs on one side is ambiguous.
func (p *paymentParser) againstSign(f entryFlags, negative bool) bool {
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
	case lists(p.layout.Debits, text):
		return debited
	case lists(p.layout.Credits, text):
		return 0
	case !usual:
		p.row.fail(columns.Direction,
			"neither debit nor credit (list the value under direction.debit or direction.credit)")
	case text == "D" && len(p.layout.Debits) > 0:
		p.findings.unlistedD.add(p.row)
	}
	return directionFlags[direction]
}

package prepare

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"riskprop/party/config"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

// addPayment adds a row of a table of transactions.
func (n *network) addPayment(t *table) {
	counts, marked := n.classify(t)
	if !counts {
		n.totals.addRow(fateFiltered, n.filteredAmount(t))
		return
	}
	if n.repeats.add(t.Row) {
		n.left.twice.add(t)
	}
	p := payment{booking: booking{kind: n.kind(t)}, count: t.count(), rows: 1}
	p.amount, p.flags = n.entry(t, marked)
	p.day = n.day(t)
	paidOut := false
	if t.has(holder) {
		paidOut = n.statementSides(t, &p)
	} else {
		paidOut = n.paymentSides(t, &p)
	}
	if t.failed {
		return
	}
	if t.flag(label) {
		n.labelled[p.source], n.labelled[p.destination] = true, true
	}
	n.exported.add(p.day)
	n.countRow(t, p, paidOut)
	if p.amount == 0 || p.source == p.destination {
		n.totals.addRow(fateUnused, p.amount)
		return
	}
	n.totals.addRow(fateKept, p.amount)
	if p.flags&reverses != 0 && n.reversalAt[p.booking] == "" {
		n.reversalAt[p.booking] = t.place()
	}
	n.payments = collect(n.payments, p) // also if it does not count: a reversal may belong to it
}

// countRow records for the report what becomes of a row.
func (n *network) countRow(t *table, p payment, paidOut bool) {
	if c := &n.clock; c.before(p.day+day(c.Margin)) || !c.End.IsZero() && p.day > dayOf(c.End)+day(c.Margin) {
		n.left.far++
	}
	switch {
	case p.flags&reverses != 0:
		n.left.reversals++
	case n.clock.before(p.day):
		n.left.early++
	case !n.clock.covers(p.day):
		n.left.late++
	case p.amount == 0:
		n.left.nothing++
	case paidOut:
		n.left.paidOut++
	case p.destination == 0:
		n.left.nowhere++
	case p.source == p.destination:
		n.left.toItself++
	default:
		if !n.counted.set || p.day > n.counted.last {
			n.latest = t.place()
		}
		n.counted.add(p.day)
		if n.kinds[p.kind].suspect {
			n.left.unmarked.add(t)
		}
		if a := &n.accounts[p.destination]; n.described.Accounts.Score != "" && a.line == 0 {
			a.line = uint32(t.Line)
		}
		if k := &n.kinds[p.kind]; p.flags&notCash != 0 {
			k.withoutPayer++
		} else if p.source == 0 && !k.cashIn && !strings.EqualFold(k.name, "cash") {
			k.takenAsCash++
		}
	}
}

// statementSides sets the accounts of a row of a statement. Cash has one account, whatever the row
// says of the other side, and the row's direction tells whether it is paid in or out.
func (n *network) statementSides(t *table, p *payment) (paidOut bool) {
	k := n.kinds[p.kind]
	debit := p.flags&debited != 0
	if p.flags&reverses == 0 {
		n.sides[p.flags&debited]++
	}
	p.destination = n.accountAt(t, key{n.name(n.own), t.id(holder)})
	if !k.cashIn && !k.cashOut && !t.blank(counterparty) {
		p.source = n.account(t, counterparty, counterpartyBank)
	}
	if debit {
		p.source, p.destination = p.destination, p.source
	} else if p.source == 0 && !k.cashIn {
		p.flags |= notCash
	}
	return debit && (k.cashIn || k.cashOut)
}

// paymentSides sets the accounts of a row that names payer and payee.
func (n *network) paymentSides(t *table, p *payment) (paidOut bool) {
	k := n.kinds[p.kind]
	paidOut = k.cashOut && !(k.cashIn && t.blank(source)) // a kind may be listed for both
	if !t.blank(source) || k.cashIn && n.described.CashFromSource && t.text(sourceBank) != "" {
		p.source = n.account(t, source, sourceBank)
	}
	if !t.blank(destination) {
		p.destination = n.account(t, destination, destinationBank)
	}
	switch {
	case t.failed:
	case paidOut:
		p.destination = 0
	case k.cashIn && n.described.CashFromSource:
		p.source, p.destination = 0, p.source
	case k.cashIn:
		p.source = 0
	case p.source != 0:
	case t.text(source) == "" && !t.blank(sourceBank) && n.isForeign(p.destination):
		t.fail(source, "an account id is missing")
	case len(n.described.CashIn) > 0, t.text(source)+t.text(sourceBank) != "" && !strings.EqualFold(k.name, "cash"):
		p.flags |= notCash
	}
	if (k.cashIn || k.cashOut) && p.source == 0 && p.destination == 0 {
		n.left.cashless.add(t)
	}
	return paidOut
}

// isForeign reports whether an account is known to be at another bank than the one of the tables.
func (n *network) isForeign(account uint32) bool {
	bank := n.accounts[account].bank
	return account != 0 && n.own != "" && n.banks[bank] != n.own && !n.standIn[bank]
}

// entry returns the amount of the current row and how it is booked. The flags of a reversal give
// the side of the original payment. marked says that the row meets a condition under reversals.
func (n *network) entry(t *table, marked bool) (m money, f flags) {
	meaning := n.described.Negative
	var negative, reversed bool
	switch {
	case t.has(debitColumn):
		m, f, negative = n.debitOrCredit(t)
		reversed = m > 0 && n.againstSign(t, f, negative)
	case t.has(directionColumn):
		if m, negative = n.amount(t, amountColumn); m > 0 {
			f = n.direction(t)
			reversed = f&reverses != 0 || n.againstSign(t, f, negative)
		}
	case t.has(holder), meaning == config.NegativeDebit, meaning == config.NegativeCredit:
		if m, negative = n.amount(t, amountColumn); negative != (meaning == config.NegativeCredit) {
			f = debited
		}
	default:
		m, reversed = n.amount(t, amountColumn)
	}
	switch {
	case reversed && marked && !t.has(holder):
		f |= reverses | orSwapped
	case reversed:
		f |= reverses
	case marked && t.has(holder): // a credit takes back a debit, and the other way round
		f = f ^ debited | reverses
	case marked: // some systems repeat payer and payee, others swap them
		f |= reverses | eitherWay
	}
	return m, f
}

// debitOrCredit reads a row that has its amount in one of two columns.
func (n *network) debitOrCredit(t *table) (m money, f flags, negative bool) {
	if !t.blank(debitColumn) || t.blank(creditColumn) {
		m, negative = n.amount(t, debitColumn)
	}
	if !t.blank(creditColumn) {
		credit, minus := n.amount(t, creditColumn)
		if m == 0 {
			return credit, 0, minus
		}
		if credit > 0 {
			t.fail(creditColumn, "the row has both a debit and a credit: export them as two rows")
		}
	}
	return m, debited, negative
}

// againstSign reports whether the sign of a debit or credit makes it a reversal. Some banks write
// all debits as negative, so a file with both signs on one side is ambiguous.
func (n *network) againstSign(t *table, f flags, negative bool) bool {
	side := f & debited
	if meaning := n.described.Negative; meaning != "" {
		return negative != (meaning == config.NegativeDebit && side != 0 || meaning == config.NegativeCredit && side == 0)
	}
	signs := &t.signs[side]
	if t.failed || signs.negative && signs.positive {
		return false
	}
	signs.negative, signs.positive = signs.negative || negative, signs.positive || !negative
	if signs.negative && (signs.positive || side == 0) {
		signs.positive, t.failed = true, true
		t.problems.Addf("%s: the signs of the debits and credits are ambiguous: write negative: reversal in the mapping "+
			"if a minus marks a reversal, or negative: debit (or credit) if that side normally has one", t.place())
	}
	return false
}

// directions are the usual debit and credit indicators. RD and RC are the reversals of MT940.
var directions = map[string]flags{
	"D": debited, "DR": debited, "DB": debited, "DBIT": debited, "DEBIT": debited, "DÉBIT": debited, "DEBET": debited,
	"S": debited, "SOLL": debited, "AF": debited, "OUT": debited, "OUTGOING": debited, "AUSGANG": debited, "-": debited,
	"C": 0, "CR": 0, "CRDT": 0, "CREDIT": 0, "CRÉDIT": 0, "H": 0, "HABEN": 0, "BIJ": 0, "IN": 0, "INCOMING": 0,
	"EINGANG": 0, "+": 0,
	"RD": debited | reverses, "RC": reverses,
}

func (n *network) direction(t *table) flags {
	text := config.FoldValue(t.text(directionColumn))
	f, usual := directions[text]
	switch {
	case lists(n.described.Debits, text):
		return debited
	case lists(n.described.Credits, text):
		return 0
	case !usual:
		t.fail(directionColumn, "this is neither debit nor credit: list it under direction.debit or direction.credit")
	case text == "D" && len(n.described.Debits) > 0:
		n.left.deposits.add(t)
	}
	return f
}

// maxKinds is the largest number of kinds of transactions.
const maxKinds = 10_000

// kind is a kind of transaction.
type kind struct {
	name                      string
	suspect                   bool // its name suggests a reversal, and the mapping marks none
	cashIn, cashOut           bool
	withoutPayer, takenAsCash int // rows without a payer that count as income, and as cash for want of cash.in
}

func (n *network) kind(t *table) uint16 {
	text := t.text(kindColumn)
	if kind, there := n.kindOf[text]; there {
		return kind
	}
	if text = strings.Clone(t.clean(kindColumn)); len(n.kinds) > maxKinds {
		t.fail(kindColumn, fmt.Sprintf("there are more than %d kinds of transactions: is this the right column?", maxKinds))
	}
	if all := dataSets[n.preset].kinds; all != nil && !slices.Contains(all, config.FoldValue(text)) {
		t.fail(kindColumn, "--from "+n.preset+" has no such kind: "+notOfPreset)
	}
	if t.failed {
		return 0
	}
	n.kindOf[text] = uint16(len(n.kinds))
	n.kinds = append(n.kinds, kind{
		name: text, suspect: n.described.Reversals == nil && isReversal(text),
		cashIn: lists(n.described.CashIn, text), cashOut: lists(n.described.CashOut, text),
	})
	return n.kindOf[text]
}

// rate returns what the currency of an amount in the current row is worth, or 0 after a problem.
func (n *network) rate(t *table, column int, number tabular.Number) config.Rate {
	text := number.Currency
	switch {
	// A currency column counts for more than the format of a typed number.
	case t.has(currency) && t.Kind(t.field[column]) == tabular.Text && !number.In(t.text(currency)):
		t.fail(column, "the row's currency is "+ledger.Quote(t.text(currency))+": correct one of the two")
		return 0
	case t.has(currency):
		text, column = t.text(currency), currency
	case text == "":
		return config.OneRate
	}
	if n.described.Rates == nil || !t.has(currency) {
		if n.currency == nil {
			n.currency = new(strings.Clone(text))
		}
		if text == *n.currency || config.FoldValue(text) == config.FoldValue(*n.currency) ||
			column != currency && (number.In(*n.currency) || tabular.Number{Currency: *n.currency}.In(text)) {
			return config.OneRate
		}
		t.fail(column, fmt.Sprintf("this payment is in %s and the first in %s: map a column of currencies, "+
			"and write under rates what each is worth", ledger.Quote(text), ledger.Quote(*n.currency)))
		return 0
	}
	rate := n.listedRate(text)
	if rate == 0 {
		t.fail(currency, "there is no rate for this currency: add it under rates")
	}
	return rate
}

// listedRate returns the rate that the mapping gives a currency, or 0.
func (n *network) listedRate(text string) config.Rate {
	rate, exact := n.described.Rates[text]
	if !exact && text != "GBp" { // pence
		rate = n.rates[config.FoldValue(text)]
	}
	return rate
}

// amount returns the size and the sign of the amount in a column.
func (n *network) amount(t *table, column int) (m money, negative bool) {
	number, err := t.Number(t.field[column])
	if err == nil {
		rate := config.OneRate
		if !t.customers {
			rate = n.rate(t, column, number)
			n.totals.addWritten(number)
		}
		m, err = convert(number, rate)
	}
	if err != nil {
		t.fail(column, withRemedy(err).Error())
	}
	return m, number.Negative && m > 0
}

func (n *network) day(t *table) day {
	if !t.has(timeColumn) {
		return n.clock.day
	}
	kind := t.Kind(t.field[timeColumn])
	n.clock.dates.typed = kind >= tabular.Date
	column := timeColumn
	text := t.text(column)
	if n.clock.swappable {
		form := 0
		if len(text) >= len(time.DateOnly) && text[4] == '-' && text[7] == '-' {
			form = 1
		}
		t.dateForms[form].add(t)
	}
	d, err := n.clock.read(text)
	if err == nil && !t.blank(timeOfDayColumn) {
		column = timeOfDayColumn
		d, err = n.clock.readAt(text, t.text(column))
	}
	switch {
	case err != nil:
		t.fail(column, err.Error())
	case n.clock.unread:
		n.left.unreadZone.add(t)
	case n.clock.moved, kind == tabular.Instant && n.clock.Zone == nil && !strings.HasSuffix(text, "T00:00:00Z"):
		n.left.movedToUTC.add(t)
	}
	return d
}

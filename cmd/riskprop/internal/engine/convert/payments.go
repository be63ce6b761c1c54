package convert

import (
	"cmp"
	"fmt"
	"runtime"
	"strings"
	"time"

	"riskprop/cmd/riskprop/internal/engine/convert/cell"
	"riskprop/cmd/riskprop/internal/engine/convert/columns"
	"riskprop/cmd/riskprop/internal/engine/convert/preset"
	"riskprop/party/config"
	"riskprop/party/ledger/tabular"
)

// row is what a row of transactions says, apart from all others.
type row struct {
	payment
	written  total // see totals.control
	identity identity
	label    tabular.Label
	filtered bool // by only and skip; the payment has only an amount
	paidOut  bool
}

// addPayment adds a row of a table of transactions.
func (t *table) addPayment() {
	t.parsePayment()
	if !t.failed {
		t.book(&t.parsed)
	}
}

// parsePayment sets t.parsed. Forks run it too: see [table.givesUp].
func (t *table) parsePayment() {
	t.parsed = row{identity: t.identify()}
	r := &t.parsed
	counts, marked := t.classify()
	if !counts {
		r.filtered = true
		r.amount = t.filteredAmount()
		return
	}
	r.payment = payment{booking: booking{kind: t.kind()}, count: t.count(), rows: 1}
	r.amount, r.flags = t.entry(&t.kinds[r.kind], marked)
	r.day = t.day()
	r.label = t.labelIn(columns.Label)
	if t.has(columns.Account) {
		r.paidOut = t.statementSides(&r.payment)
	} else {
		r.paidOut = t.paymentSides(&r.payment)
	}
}

// book adds a parsed row to the network.
func (t *table) book(r *row) {
	p := r.payment
	t.totals.control.addTotal(r.written)
	if r.filtered {
		t.totals.addRow(fateFiltered, p.amount)
		t.noteFiltered(r)
		return
	}
	if t.isRepeat(r) {
		t.totals.addRow(fateRepeated, p.amount)
		return
	}
	if t.flag(columns.Label, r.label) {
		t.labelled[p.source], t.labelled[p.destination] = true, true
	}
	t.exported.Add(p.day)
	t.countRow(p, r.paidOut)
	if t.window.covers(p.day) {
		t.totals.source.inPeriod.add(p)
	}
	if p.amount == 0 || p.source == p.destination {
		t.totals.addRow(fateUnused, p.amount)
		return
	}
	t.totals.addRow(fateKept, p.amount)
	t.addToDay(p)
	if p.flags&reverses != 0 && t.reversalAt[p.booking] == "" {
		t.reversalAt[p.booking] = t.place()
	}
	capacity := cap(t.payments)
	t.payments = collect(t.payments, p) // also if it does not count: a reversal may belong to it
	if cap(t.payments) > capacity && capacity > 1<<18 {
		runtime.GC() // the last collection has seen both lists, and would let the heap grow accordingly
	}
}

// countRow records for the report what becomes of a row.
func (t *table) countRow(p payment, paidOut bool) {
	if c := &t.window; c.before(p.day+cell.Day(c.Margin)) || c.after(p.day-cell.Day(c.Margin)) {
		t.left.far++
	}
	switch {
	case p.flags&reverses != 0:
		t.left.reversals++
	case t.window.before(p.day):
		t.leftOut.Early++
	case !t.window.covers(p.day):
		t.leftOut.Late++
	case p.amount == 0:
		t.leftOut.ZeroAmount++
	case paidOut:
		t.leftOut.CashOut++
	case p.destination == 0:
		t.leftOut.NoDestination++
	case p.source == p.destination:
		t.leftOut.ToItself++
	default:
		if !t.counted.Set || p.day > t.counted.Last {
			t.latest = t.place()
		}
		t.counted.Add(p.day)
		if t.kinds[p.kind].suspect {
			t.left.unmarked.add(t)
		}
		if a := &t.accounts[p.destination]; t.described.Accounts.Score != "" && a.line == 0 {
			a.line = uint32(t.Line)
		}
		if k := &t.kinds[p.kind]; p.flags&notCash != 0 {
			k.withoutPayer++
		} else if p.source == 0 && !k.cashIn && !strings.EqualFold(k.name, "cash") {
			k.takenAsCash++
		}
	}
}

// statementSides sets the accounts of a row of a statement. Cash has one account, whatever the row
// says of the other side, and the row's direction tells whether it is paid in or out.
func (t *table) statementSides(p *payment) (paidOut bool) {
	k := &t.kinds[p.kind]
	debit := p.flags&debited != 0
	if p.flags&reverses == 0 {
		t.increment(&t.layout.sides[p.flags&debited])
	}
	p.destination = t.accountAt(key{t.ownBank(), t.id(columns.Account)})
	if !k.cashIn && !k.cashOut {
		p.source = t.otherParty(p.flags)
	} else if t.layout.oneSided() && !cell.IsIBAN(t.keyOf(p.destination).id) {
		t.left.domestic.add(t)
	}
	if debit {
		p.source, p.destination = p.destination, p.source
	} else if p.source == 0 && !k.cashIn {
		p.flags |= notCash
	}
	return debit && (k.cashIn || k.cashOut)
}

// paymentSides sets the accounts of a row that names payer and payee.
func (t *table) paymentSides(p *payment) (paidOut bool) {
	k := &t.kinds[p.kind]
	paidOut = k.cashOut && !(k.cashIn && t.blank(columns.Source)) // a kind may be listed for both
	if !t.blank(columns.Source) || k.cashIn && t.layout.CashFromSource && t.text(columns.SourceBank) != "" {
		p.source = t.account(columns.Source, columns.SourceBank)
	}
	if !t.blank(columns.Destination) {
		p.destination = t.account(columns.Destination, columns.DestinationBank)
	}
	switch {
	case t.failed:
	case paidOut:
		p.destination = 0
	case k.cashIn && t.layout.CashFromSource:
		p.source, p.destination = 0, p.source
	case k.cashIn:
		p.source = 0
	case p.source != 0:
	case t.text(columns.Source) == "" && !t.blank(columns.SourceBank) && t.isForeign(p.destination):
		t.fail(columns.Source, "an account id is missing")
	case len(t.layout.CashIn) > 0, t.text(columns.Source)+t.text(columns.SourceBank) != "" && !strings.EqualFold(k.name, "cash"):
		p.flags |= notCash
	}
	if (k.cashIn || k.cashOut) && p.source == 0 && p.destination == 0 {
		t.left.cashless.add(t)
	}
	return paidOut
}

// isForeign reports whether an account is known to be at another bank than the one of the tables.
func (t *table) isForeign(account uint32) bool {
	if account == 0 {
		return false
	}
	bank := t.keyOf(account).bank
	return t.own != "" && t.banks[bank] != t.own && !t.standIn[bank]
}

// entry returns the amount of the current row and how it is booked. The flags of a reversal give
// the side of the original payment. marked says that the row meets a condition under reversals.
func (t *table) entry(k *kind, marked bool) (m money, f entryFlags) {
	meaning := t.layout.Negative
	var negative, reversed bool
	switch {
	case t.has(columns.Debit):
		m, f, negative = t.debitOrCredit()
		reversed = m > 0 && t.againstSign(f, negative)
	case t.has(columns.Direction):
		m, negative = t.amount(columns.Amount)
		if m > 0 {
			f = t.direction()
			reversed = f&reverses != 0 || t.againstSign(f, negative)
		}
	case t.hasParties() && (meaning == "" || meaning == config.NegativeReversal):
		return t.entryByParties(marked)
	case t.layout.oneSided() && !t.layout.AllCash && k.cashIn != k.cashOut: // the kind gives the side
		m, negative = t.amount(columns.Amount)
		if k.cashOut {
			f = debited
		}
		reversed = marked || k.cashIn && negative && meaning != config.NegativeCredit
	case marked && meaning == "" && t.layout.oneSided() && (t.layout.AllCash || len(t.layout.CashIn) > 0):
		// With either sign, it takes back a deposit or a withdrawal.
		m, _ = t.amount(columns.Amount)
		return m, reverses | eitherWay
	case t.has(columns.Account), meaning == config.NegativeDebit, meaning == config.NegativeCredit:
		m, negative = t.amount(columns.Amount)
		if negative != (meaning == config.NegativeCredit) {
			f = debited
		}
	default:
		m, reversed = t.amount(columns.Amount)
	}
	switch {
	case reversed && marked && !t.has(columns.Account):
		f |= reverses | orSwapped
	case reversed:
		f |= reverses
	case marked && t.has(columns.Account): // a credit takes back a debit, and the other way round
		f = f ^ debited | reverses
	case marked: // some systems repeat payer and payee, others swap them
		f |= reverses | eitherWay
	}
	return m, f
}

// debitOrCredit reads a row that has its amount in one of two columns.
func (t *table) debitOrCredit() (m money, f entryFlags, negative bool) {
	if !t.blank(columns.Debit) || t.blank(columns.Credit) {
		m, negative = t.amount(columns.Debit)
	}
	if !t.blank(columns.Credit) {
		credit, minus := t.amount(columns.Credit)
		if m == 0 {
			return credit, 0, minus
		}
		if credit > 0 {
			t.fail(columns.Credit, "the row has both a debit and a credit: export them as two rows")
		}
	}
	return m, debited, negative
}

// againstSign reports whether the sign of a debit or credit makes it a reversal. Some banks write
// all debits as negative, so a file with both signs on one side is ambiguous.
func (t *table) againstSign(f entryFlags, negative bool) bool {
	side := f & debited
	if meaning := t.layout.Negative; meaning != "" {
		return negative != (meaning == config.NegativeDebit && side != 0 ||
			meaning == config.NegativeCredit && side == 0)
	}
	signs := &t.signs[side]
	if t.failed || signs.negative && signs.positive {
		return false
	}
	signs.negative, signs.positive = signs.negative || negative, signs.positive || !negative
	if signs.negative && (signs.positive || side == 0) {
		signs.positive, t.failed = true, true
		t.problems.Addf("%s: the signs of the debits and credits are ambiguous: "+
			"write negative: reversal in the mapping "+
			"if a minus marks a reversal, or negative: debit (or credit) if that side normally has one", t.place())
	}
	return false
}

var directionFlags = [...]entryFlags{
	cell.Credit: 0, cell.Debit: debited, cell.ReversedCredit: reverses, cell.ReversedDebit: debited | reverses,
}

func (t *table) direction() entryFlags {
	text := config.FoldValue(t.text(columns.Direction))
	direction, usual := cell.ParseDirection(text)
	switch {
	case lists(t.layout.Debits, text):
		return debited
	case lists(t.layout.Credits, text):
		return 0
	case !usual:
		t.fail(columns.Direction, "this is neither debit nor credit: list it under direction.debit or direction.credit")
	case text == "D" && len(t.layout.Debits) > 0:
		t.left.deposits.add(t)
	}
	return directionFlags[direction]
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

func (t *table) kind() uint16 {
	text := t.text(columns.Kind)
	if kind, there := t.layout.kindOf[text]; there {
		return kind
	}
	text = strings.Clone(t.clean(columns.Kind))
	if len(t.kinds) > maxKinds {
		t.fail(columns.Kind, fmt.Sprintf("there are more than %d kinds of transactions: is this the right column?",
			maxKinds))
	}
	if !preset.AllowsKind(t.preset, text) {
		t.fail(columns.Kind, "--from "+t.preset+" has no such kind: "+preset.OtherDataSet)
	}
	if t.failed || t.givesUp() {
		return 0
	}
	k := kind{
		name: text, suspect: t.layout.Reversals == nil && cell.IsReversal(text),
		cashIn: t.layout.AllCash || lists(t.layout.CashIn, text), cashOut: lists(t.layout.CashOut, text),
	}
	if _, there := t.kindOf[k]; !there {
		t.kindOf[k] = uint16(len(t.kinds))
		t.kinds = append(t.kinds, k)
	}
	t.layout.kindOf[text] = t.kindOf[k]
	return t.kindOf[k]
}

// amount returns the size and the sign of the amount in a column.
func (t *table) amount(column int) (m money, negative bool) {
	number, err := t.Number(t.Fields[column])
	if err == nil {
		rate := config.OneRate
		if !t.IsList {
			rate = t.rate(column, number)
			t.parsed.written.addWritten(number)
		} else if t.described.Currency != "" {
			rate = cmp.Or(t.listedRate(t.described.Currency), rate)
		}
		m, err = toMoney(number, rate)
		if t.described.Base != "" && rate != config.OneRate {
			m = m.inCents()
		}
	}
	if err != nil {
		t.fail(column, withRemedy(err).Error())
	}
	return m, number.Negative && m > 0
}

func (t *table) day() cell.Day {
	if !t.has(columns.Time) {
		return t.fileDay
	}
	c := t.times
	kind := t.Kind(t.Fields[columns.Time])
	text := t.text(columns.Time)
	if c.Swappable {
		form := 0
		if len(text) >= len(time.DateOnly) && text[4] == '-' && text[7] == '-' {
			form = 1
		}
		t.dateForms[form].add(t)
	}
	d, column, err := t.readTime()
	switch {
	case err != nil:
		t.fail(column, err.Error())
	case c.Unread:
		t.left.unreadZone.add(t)
	case c.Moved, kind == tabular.Instant && c.Zone == nil && !strings.HasSuffix(text, "T00:00:00Z"):
		t.left.movedToUTC.add(t)
	}
	return d
}

// readTime returns the day of the current row, or an error with its column.
func (t *table) readTime() (d cell.Day, column int, err error) {
	t.times.SetTyped(t.Kind(t.Fields[columns.Time]) >= tabular.Date)
	d, err = t.times.Read(t.text(columns.Time))
	if err != nil || t.blank(columns.TimeOfDay) {
		return d, columns.Time, err
	}
	d, err = t.times.ReadAt(t.text(columns.Time), t.text(columns.TimeOfDay))
	return d, columns.TimeOfDay, err
}

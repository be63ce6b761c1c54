package convert

import (
	"fmt"
	"strings"

	"riskprop/cmd/riskprop/internal/convert/cell"
	"riskprop/cmd/riskprop/internal/convert/columns"
	"riskprop/cmd/riskprop/internal/convert/preset"
	"riskprop/party/ledger/tabular"
)

// parsedRow is a transaction row after parsing, before it is compared with other rows.
type parsedRow struct {
	payment
	written  total // the row's amount as exported, for checking --control-sum
	identity identity
	label    tabular.Label
	filtered bool // excluded by an "only" or "skip" filter; payment holds just the amount
	paidOut  bool
}

// paymentParser converts the current transaction row to a parsedRow. It delegates cell parsing to
// its readers, and determines the payment's kind, direction, payer and payee.
type paymentParser struct {
	row      *cursor
	layout   *layout
	kinds    *kindTable
	findings *findings

	hasher  rowHasher
	parties accountReader
	amounts amountReader
	times   timeReader

	signs  [2]struct{ positive, negative bool } // signs seen in this file on credits [0] and debits [1]
	parsed parsedRow
}

// parse parses the current row into p.parsed. Copies of the parser (forks) run this method
// concurrently, so it must check [cursor.abortFork] before changing shared state.
func (p *paymentParser) parse() {
	p.amounts.written = total{}
	p.parsed = parsedRow{identity: p.hasher.identify(p.row)}
	r := &p.parsed
	included, marked := p.classify()
	if !included {
		r.filtered = true
		r.amount = p.amounts.readFiltered()
		r.written = p.amounts.written
		return
	}
	r.payment = payment{booking: booking{kind: p.kind()}, count: p.row.count(), rows: 1}
	r.amount, r.flags = p.entry(&p.kinds.list[r.kind], marked)
	r.written = p.amounts.written
	r.day = p.times.day()
	r.label = p.row.labelIn(columns.Label)
	if p.row.has(columns.Account) {
		r.paidOut = p.statementSides(&r.payment)
	} else {
		r.paidOut = p.paymentSides(&r.payment)
	}
	if k := &p.kinds.list[r.kind]; (k.cashIn || k.cashOut) && p.namesTwoAccounts() {
		if r.paidOut {
			p.findings.droppedPayees.addValue(p.row, k.name)
		} else {
			p.findings.droppedPayers.addValue(p.row, k.name)
		}
	}
}

// namesTwoAccounts reports whether the current row names two different accounts.
func (p *paymentParser) namesTwoAccounts() bool {
	first := ""
	for _, column := range columns.Accounts {
		switch id := p.row.text(column); {
		case p.row.blank(column):
		case first == "":
			first = id
		case cell.NormalAccountID(id) != cell.NormalAccountID(first):
			return true
		}
	}
	return false
}

// statementSides sets pay's accounts from a statement row and reports whether the row is a cash
// withdrawal. In a cash row, the counterparty is ignored, and the direction distinguishes deposits
// from withdrawals.
func (p *paymentParser) statementSides(pay *payment) (paidOut bool) {
	k := &p.kinds.list[pay.kind]
	debit := pay.flags&debited != 0
	if pay.flags&reverses == 0 {
		p.row.increment(&p.layout.sides[pay.flags&debited])
	}
	pay.destination = p.parties.holder()
	if !k.cashIn && !k.cashOut {
		pay.source = p.parties.otherParty(pay.flags)
	} else if p.layout.oneSided() && !cell.IsIBAN(p.parties.keyOf(pay.destination).id) {
		p.findings.cashWithoutIBAN.add(p.row)
	}
	if debit {
		pay.source, pay.destination = pay.destination, pay.source
	} else if pay.source == 0 && !k.cashIn {
		pay.flags |= notCash
	}
	return debit && (k.cashIn || k.cashOut)
}

// paymentSides sets pay's accounts from the payer and payee columns, and reports whether the row is
// a cash withdrawal.
func (p *paymentParser) paymentSides(pay *payment) (paidOut bool) {
	k := &p.kinds.list[pay.kind]
	paidOut = k.cashOut && !(k.cashIn && p.row.blank(columns.Source)) // a kind may be in both cash.in and cash.out
	if !p.row.blank(columns.Source) || (k.cashIn && p.layout.CashFromSource && p.row.text(columns.SourceBank) != "") {
		pay.source = p.parties.account(columns.Source, columns.SourceBank)
	}
	if !p.row.blank(columns.Destination) {
		pay.destination = p.parties.account(columns.Destination, columns.DestinationBank)
	}
	switch {
	case p.row.failed:
	case paidOut:
		pay.destination = 0
	case k.cashIn && p.layout.CashFromSource:
		pay.source, pay.destination = 0, pay.source
	case k.cashIn:
		pay.source = 0
	case pay.source != 0:
	case p.row.text(columns.Source) == "" && !p.row.blank(columns.SourceBank) && p.parties.isForeign(pay.destination):
		p.row.fail(columns.Source, "an account id is missing")
	case len(p.layout.CashIn) > 0,
		p.row.text(columns.Source)+p.row.text(columns.SourceBank) != "" && !strings.EqualFold(k.name, "cash"):
		pay.flags |= notCash
	}
	return paidOut
}

// kind returns the index of the current row's kind, and adds the kind if it is new.
func (p *paymentParser) kind() uint16 {
	text := p.row.text(columns.Kind)
	if kind, there := p.layout.kindOf[text]; there {
		return kind
	}
	text = strings.Clone(p.row.clean(columns.Kind))
	if len(p.kinds.list) > maxKinds {
		p.row.fail(columns.Kind, fmt.Sprintf("more than %d kinds of transactions (is this the right column?)",
			maxKinds))
	}
	if !preset.AllowsKind(p.layout.preset, text) {
		p.row.fail(columns.Kind, "--from "+p.layout.preset+" has no such kind: "+preset.OtherDataSet)
	}
	if p.row.failed || p.row.abortFork() {
		return 0
	}
	k := kind{
		name: text, mayReverse: cell.MayBeReversal(text),
		cashIn:  p.layout.AllCash || containsValue(p.layout.CashIn, text),
		cashOut: containsValue(p.layout.CashOut, text),
	}
	index := p.kinds.index(k)
	p.layout.kindOf[text] = index
	return index
}

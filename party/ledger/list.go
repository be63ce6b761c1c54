package ledger

import (
	"cmp"
	"errors"
	"math"
	"strings"

	"riskprop/crypto/fixed"
	"riskprop/party/ledger/tabular"
	"riskprop/party/ledger/warning"
	"riskprop/party/parallel"
)

// paymentList collects individual payments, including those with non-member banks.
type paymentList struct {
	*reader
	*Payments
	kinds map[string]uint16

	// forReport is set if the payments are collected for a report while a ledger is being read. The
	// list then includes cash withdrawals and all income of the bank's accounts, and it must not
	// reject a row that the ledger accepts.
	forReport bool
	// needsReread is set if the list may differ from the one that [Files.Payments] would read, so
	// [Ledger.TakePayments] cannot reuse it.
	needsReread bool
}

// paymentFields holds the values of a row that only a paymentList needs.
type paymentFields struct {
	amount  fixed.Amount
	day     float64
	count   uint32
	date    Date
	flaw    string // warning about an unparsable value, if any
	badDate bool
	listed  bool
}

// addList makes r collect individual payments in r.list. The report argument sets
// paymentList.forReport.
func (r *reader) addList(report bool) {
	r.list = &paymentList{reader: r, Payments: &Payments{Ledger: r.ledger, Kinds: []string{""}},
		kinds: map[string]uint16{"": 0}, forReport: report}
	r.sinks = append(r.sinks, r.list.add)
}

// opener wraps open so that it also locates the day, count and date columns.
func (p *paymentList) opener(open opener) opener {
	return func(f Input, columns []string, required int) (*table, error) {
		t, err := open(f, append(columns, paymentColumns()...), required)
		switch duplicate, isDuplicate := errors.AsType[duplicateError](err); {
		case isDuplicate && p.forReport:
			duplicate.Detail += "; until this is fixed, the report has no days or dates"
			p.Warnings = append(p.Warnings, duplicate.Warning)
			return open(f, columns, required)
		case err != nil, t.isStrict():
		case p.forReport: // a stray quote in day, count or date must not invalidate the row
			t.reader.Use(t.Field[:day]...)
		default:
			t.reader.Use(t.Field[:date]...)
		}
		return t, err
	}
}

// parse parses a transaction row, including its paymentFields.
func (p *paymentList) parse(t *table, w *row) error {
	if err := p.parseTransaction(t, w); err != nil {
		return err
	}
	err := p.parsePayment(t, w)
	if err != nil {
		w.item.flaw = "an unreadable payment affects no score, but is missing from the report's amounts: correct it"
	} else if w.item.listed {
		err = w.parseTime(t)
	}
	if p.forReport {
		return nil
	}
	return err
}

// parsePayment sets w.item.listed if the row belongs in the list. It parses the amount and, if
// necessary, the payer, because parseTransaction skips fields that scoring does not need.
func (p *paymentList) parsePayment(t *table, w *row) (err error) {
	if (w.form == withdrawal && !p.forReport) || (w.destination.placeholder && t.isBlank(sourceID, sourceBank)) {
		return nil
	}
	source := w.source
	if w.form == withdrawal || w.destination.placeholder {
		if source, err = p.parseSide(t, sourceID, sourceBank); err != nil {
			return err
		}
	}
	if w.form == withdrawal && !source.scored {
		return nil
	}
	// For a report, leave out an unscored payer that the ledger skipped. Giving it an account
	// number could change the letter case of an id in the ledger; see mergeTwin.
	if source.scored || !p.forReport {
		w.source = source
	}
	// For a report, this amount must not influence detection of the file's decimal mark, because
	// the ledger may have skipped it.
	if w.item.amount, err = t.money(amount, w.currency, p.forReport); err != nil {
		return err
	}
	w.item.listed = source.scored || (w.destination.scored && (p.forReport || !source.own))
	return nil
}

// parseTime parses the day, count and date columns into w.item. A field whose value is missing or
// invalid is set to its default.
func (w *row) parseTime(t *table) error {
	toItself := w.source.scored && w.source.number == w.destination.number
	given := func(column int) bool { // rows of own funds, such as cash deposits, may leave these columns empty
		return column < len(t.Columns) && t.has(column) && (!toItself || t.Text(column) != "")
	}
	it := &w.item
	it.day, it.count = math.NaN(), 1
	var errDay, errCount error
	if given(day) {
		it.day, errDay = t.day()
	}
	if given(count) {
		it.count, errCount = t.count()
	}
	if given(date) && t.Text(date) != "" {
		it.date = parseDate(t.Text(date))
		it.badDate = it.date == 0
	}
	err := cmp.Or(errDay, errCount)
	if err != nil {
		it.flaw = "an invalid day or count is not shown in the report: use a plain number, such as 12"
	}
	return err
}

// add records any warnings about w, and appends w to p.List if w.item.listed is set.
func (p *paymentList) add(t *table, w *row) {
	it := &w.item
	if it.flaw != "" {
		t.warnOnce(&p.Warnings, warning.Data, it.flaw)
	}
	if it.badDate {
		t.warnOnce(&p.Warnings, warning.Data,
			"a date in an unsupported format is not shown in the report: use YYYY-MM-DD")
	}
	likeWithdrawal := w.form != withdrawal && w.destination.number == 0 && strings.EqualFold(w.kind, Withdrawal)
	unscoredPayer := w.source.own && !w.source.scored
	hasBadID := w.source.badID || w.destination.badID
	if !it.listed || unscoredPayer || hasBadID || likeWithdrawal {
		p.needsReread = true
	}
	if it.listed {
		p.List = reserveRows(p.List, t)
		p.append(Payment{From: w.source.number, To: w.destination.number, Count: it.count, Date: it.date,
			Period: w.period, Kind: p.kind(w.kind), Day: it.day}, it.amount)
	} else if w.source.own && !p.forReport {
		p.countUnscored(t, w)
	}
}

// kind returns the index of name in p.Kinds, adding it if necessary. Kinds beyond maxKinds get
// index 0.
func (p *paymentList) kind(name string) uint16 {
	if name == "" {
		return 0
	}
	if _, found := p.kinds[name]; !found && len(p.kinds) < maxKinds {
		name = strings.Clone(name)
		p.kinds[name] = uint16(len(p.Kinds))
		p.Kinds = append(p.Kinds, name)
	}
	return p.kinds[name]
}

// finish renumbers the accounts as documented on [Payments] and returns the payments. final[i] is
// the reader's number for the account whose new number is i.
func (p *paymentList) finish(final []uint32) *Payments {
	p.addUp()
	numbers := inverse(final)
	for i, e := range p.endpoints {
		// Protocol 4 treats a placeholder such as N/A as an ordinary id; list it as unidentified.
		if e.Bank != p.ledger.Bank && tabular.IsPlaceholder(e.ID) {
			numbers[final[i]] = p.Nobody()
		}
	}
	parallel.Ranges(len(p.List), stride, func(from, to int) {
		for i := from; i < to; i++ {
			p.List[i].From, p.List[i].To = numbers[p.List[i].From], numbers[p.List[i].To]
		}
	})
	p.In = pick(p.In, final[:p.Nobody()])
	p.Out = pick(p.Out, final[:p.Nobody()])
	p.Endpoints = p.endpoints
	p.Currency = p.currency
	return p.Payments
}

package ledger

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
)

func (p *Payments) isLenient() bool { return p != nil && p.lenient }

// excuse turns the error of a row that the ledger has skipped into a warning. P may be nil.
func (p *Payments) excuse(t *Table, err error) error {
	if err != nil && p.isLenient() && !t.postpone() {
		p.doubt(t, "a payment that counts in no score cannot be read, and is missing from the amounts: correct it")
		return nil
	}
	return err
}

// open opens the transactions with the further columns, or without them if p is nil.
func (p *Payments) open(f Input, open opener) (*Table, error) {
	if p == nil {
		return openTransactions(f, open)
	}
	t, err := openTransactions(f, open, paymentColumns()...)
	if err != nil && p.lenient {
		p.Warnings = append(p.Warnings, fmt.Sprintf("%v; until then, the report has no days or dates", err))
		return openTransactions(f, open)
	}
	if err == nil && !t.strict() { // a stray quote in a column that is passed over must not cost the row
		needed := date
		if p.lenient {
			needed = day
		}
		t.reader.Use(t.Field[:needed]...)
	}
	return t, err
}

// describe returns the current row of the accounts or of the transactions, without its amount.
func (p *Payments) describe(t *Table, s link) (Payment, error) {
	row := Payment{From: s.source, To: s.destination, Count: 1, Period: s.period, Day: math.NaN()}
	given := func(column int) bool { // own funds need none of them
		return column < len(t.Columns) && t.Has(column) && (s.source != s.destination || t.Text(column) != "")
	}
	var errDay, errCount error
	if given(day) {
		row.Day, errDay = t.day()
	}
	if given(count) {
		row.Count, errCount = t.count()
	}
	if err := cmp.Or(errDay, errCount); err != nil && (!p.lenient || t.postpone()) {
		return row, err
	} else if err != nil {
		p.doubt(t, "a day or count that is no plain number is not shown in the report: write it as in 12.5")
	}
	if given(date) && t.Text(date) != "" {
		if row.Date = parseDate(t.Text(date)); row.Date == 0 {
			p.doubt(t, "a date in another form than 2026-11-03 is not shown in the report: write it so")
		}
	}
	if given(kind) {
		row.Kind = p.kind(t, t.Text(kind))
	}
	return row, nil
}

// doubt adds a warning about the current row, unless an earlier row had the same.
func (p *Payments) doubt(t *Table, text string) {
	if !slices.ContainsFunc(p.Warnings, func(w string) bool { return strings.HasSuffix(w, text) }) && !t.postpone() {
		p.Warnings = append(p.Warnings, fmt.Sprintf("%s:%d: %s", t.Name, t.Line(0), text))
	}
}

func (p *Payments) kind(t *Table, name string) uint16 {
	if _, found := p.kinds[name]; !found && len(p.kinds) < maxKinds && !t.postpone() {
		name = strings.Clone(name)
		p.kinds[name], p.Kinds = uint16(len(p.Kinds)), append(p.Kinds, name)
	}
	return p.kinds[name]
}

// Withdrawal is the kind of a row without a destination: cash that an account has paid out.
const Withdrawal = "withdrawal"

// withdraw reads such a row. It counts in no score and no feature, so only reports keep it.
func (r *reader) withdraw(t *Table, when int) error {
	if !strings.EqualFold(t.Text(kind), Withdrawal) {
		return t.errorf(destinationBank, "the name of a bank is missing; for cash that was paid out, write the kind %s", Withdrawal)
	}
	if !r.payments.isLenient() {
		return nil
	}
	source, err := r.endpoint(t, sourceID, sourceBank)
	if err != nil || !source.scored {
		return err
	}
	money, err := t.money(amount, r.currency)
	if err != nil {
		return err
	}
	return r.keep(t, link{source: source.number, period: uint16(when), amount: money})
}

package ledger

// This file turns the current row of a table into a value. Nothing in it changes the reader, so
// rows can be parsed concurrently; see batch.go.

import (
	"cmp"
	"slices"
	"strings"

	"riskprop/crypto/fixed"
	"riskprop/party/ledger/tabular"
)

// Columns of the transactions file.
const (
	sourceID = iota
	sourceBank
	destinationID
	destinationBank
	amount
	period
	kind
	currency
	day // this and the rest only for single payments
	count
	date
)

// Withdrawal is the kind of a row without a destination: cash that an account has paid out.
const Withdrawal = "withdrawal"

// form is what a row stands for.
type form uint8

const (
	transfer   form = iota // from one account to another
	funds                  // own funds, whose source is their destination
	withdrawal             // cash, whose source and amount the ledger does not look at
	void                   // counts nowhere, such as one from a placeholder at the bank itself to another bank
)

// row is a row of the transactions or of the margin, or the own funds in a row of the accounts.
type row struct {
	source, destination side
	amount              fixed.Amount
	kind, currency      string
	month               month // of its date
	dated               bool
	period              uint16
	form                form
	leftOut             bool // by its kind
	ambiguous           bool // see ambiguousAmount
	item                item // only for single payments
	err                 error
}

// side is one side of a row.
type side struct {
	bank        *bank  // nil for a placeholder, and for a side that was not parsed
	id          string // empty if it does not matter or is of no use
	number      uint32 // index in reader.endpoints; 0 for a new account, until it is admitted
	own, scored bool   // an account of the bank itself, and one with a score
	member      bool   // its bank takes part
	placeholder bool
	badID       bool // at an outside bank, which a report passes over
}

// openTransactions opens a file of transactions, or the margin.
func openTransactions(f Input, open opener) (*Table, error) {
	columns := []string{
		sourceID: "id_source", sourceBank: "bank_source",
		destinationID: "id_destination", destinationBank: "bank_destination",
		amount: "amount", period: "period", kind: "kind", currency: "currency",
	}
	t, err := open(f, columns, amount+1)
	if err != nil {
		return nil, err
	}
	t.ignored = slices.DeleteFunc(t.ignored, func(name string) bool {
		return slices.Contains(paymentColumns(), tabular.Fold(name))
	})
	return t, nil
}

// parseTransaction parses what the ledger needs of a row of the transactions.
func (r *reader) parseTransaction(t *Table, w *row) (err error) {
	own := r.ledger.Bank
	w.kind, w.currency = t.Text(kind), t.Text(currency)
	w.leftOut = t.Has(kind) && slices.Contains(r.ledger.Rules.LeaveOut, w.kind)
	if t.dateField >= 0 && t.Row[t.dateField] != "" {
		w.month, w.dated = monthOf(t.Row[t.dateField]), true
	}
	if w.period, err = periodOf(t); err != nil {
		return err
	}
	if t.isBlank(destinationID, destinationBank) && t.Text(sourceBank) == own {
		w.form = withdrawal
		if !strings.EqualFold(w.kind, Withdrawal) {
			return t.errorf(destinationBank,
				"the bank name is missing; for a cash withdrawal, set kind to %s", Withdrawal)
		}
		return nil
	}
	if w.destination, err = r.parseSide(t, destinationID, destinationBank); err != nil {
		return err
	}
	if w.destination.placeholder { // the ledger does not look at the source and the amount
		return nil
	}
	if t.isBlank(sourceID, sourceBank) && w.destination.own {
		w.form, w.source = funds, w.destination
		if err := checkScored(t, w.destination); err != nil || w.leftOut {
			return err
		}
		return w.parseAmount(t, amount, w.currency)
	}
	if w.source, err = r.parseSide(t, sourceID, sourceBank); err != nil {
		return err
	}
	if err := w.parseAmount(t, amount, w.currency); err != nil {
		return err
	}
	switch {
	case w.source.own, w.destination.own:
		return checkScored(t, w.destination)
	case w.source.placeholder && t.Text(sourceBank) == own:
		w.form = void
		return nil
	}
	return t.errorf(sourceBank,
		"a transaction between %s and %s does not involve %s: "+
			"at least one account must be at %s (the bank's name comes from its configuration, or else its folder)",
		Quote(t.Text(sourceBank)), Quote(t.Text(destinationBank)), own, own)
}

// isBlank reports whether the current row has neither an id nor a bank on one side.
func (t *Table) isBlank(id, bank int) bool { return t.Text(id) == "" && t.Text(bank) == "" }

// parseAmount parses the value of a column as the amount of the row.
func (w *row) parseAmount(t *Table, column int, currency string) (err error) {
	w.ambiguous = t.ambiguousAmount(t.Text(column))
	w.amount, err = t.money(column, currency, false)
	return err
}

// checkScored returns an error if an account of the bank that receives money has no score.
func checkScored(t *Table, account side) error {
	if !account.own || account.scored {
		return nil
	}
	return t.errorf(destinationID, "account %s receives money but has no score: %s",
		Quote(account.id), cmp.Or(asNumber(account.id), "add it to the accounts file"))
}

// parseSide parses one side of the current row.
func (r *reader) parseSide(t *Table, idColumn, bankColumn int) (side, error) {
	id, reconcile := t.Text(idColumn), r.ledger.Rules.Reconcile
	if reconcile && tabular.IsPlaceholder(id) {
		return side{placeholder: true}, nil
	}
	b, err := r.parseBank(t, bankColumn)
	if err != nil {
		return side{}, err
	}
	s := side{bank: b, own: b.name == r.ledger.Bank, member: b.member}
	if !s.member && (r.list == nil || id == "") { // only a list has the accounts at other banks
		return s, nil
	}
	s.number = b.accounts.Get(id)
	if s.number == 0 {
		if _, err := t.id(idColumn); err != nil && !s.member && r.list.report {
			s.badID = true
			return s, nil
		} else if err != nil {
			return s, err
		}
		if reconcile {
			id = NormalizeID(id)
		}
		if reconcile && s.own {
			s.number = cmp.Or(b.accounts.Get(id), b.accounts.Get(twin(id)))
		}
	}
	s.id, s.scored = id, r.isScored(s.number)
	return s, nil
}

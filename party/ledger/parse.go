package ledger

// This file parses a table's current row. Nothing here modifies the reader, so rows can be parsed
// concurrently; see batch.go.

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
	day // the day, count and date columns are requested only by paymentList
	count
	date
)

// Withdrawal is the transaction kind of a cash withdrawal, a row with no destination.
const Withdrawal = "withdrawal"

// rowForm classifies a transaction row.
type rowForm uint8

const (
	transfer   rowForm = iota // payment from one account to another
	funds                     // own funds, such as a cash deposit; source and destination are the same account
	withdrawal                // cash withdrawal; the ledger ignores its source and amount
	void                      // ignored row, such as a payment to another bank from a placeholder id like N/A
)

// row is a parsed transaction or margin row, or the own funds from a row of the accounts file.
type row struct {
	source, destination side
	amount              fixed.Amount
	kind, currency      string
	month               month // month of the row's date, if dated is set
	dated               bool
	period              uint16
	form                rowForm
	leftOut             bool          // the row's kind is in Rules.LeaveOut
	ambiguous           bool          // the "." in the amount may be a thousands separator
	item                paymentFields // extra values for the list of individual payments
	err                 error
}

// side is the source or destination of a row.
type side struct {
	bank        *bank  // the account's bank; nil for an unparsed side or a placeholder id such as N/A
	id          string // account id; empty if unneeded or invalid
	number      uint32 // index in reader.endpoints; 0 for a new account until reader.admit runs
	own, scored bool   // whether the account is at this bank, and whether it also has a score
	member      bool   // the account's bank is a member
	placeholder bool
	badID       bool // an invalid id at a non-member bank was tolerated, since only reports use it
}

// openTransactions opens a transactions file or margin file.
func openTransactions(f Input, open opener) (*table, error) {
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

// parseTransaction parses the current transaction into w, skipping fields that the ledger does not
// need.
func (r *reader) parseTransaction(t *table, w *row) (err error) {
	own := r.ledger.Bank
	w.kind, w.currency = t.Text(kind), t.Text(currency)
	w.leftOut = t.has(kind) && slices.Contains(r.ledger.Rules.LeaveOut, w.kind)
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
	if w.destination.placeholder { // the ledger ignores payments to a placeholder id such as N/A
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
func (t *table) isBlank(id, bank int) bool { return t.Text(id) == "" && t.Text(bank) == "" }

// parseAmount parses the value of a column as the amount of the row.
func (w *row) parseAmount(t *table, column int, currency string) (err error) {
	w.ambiguous = t.ambiguousAmount(t.Text(column))
	w.amount, err = t.money(column, currency, false)
	return err
}

// checkScored returns an error if the receiving account is at this bank but has no score.
func checkScored(t *table, account side) error {
	if !account.own || account.scored {
		return nil
	}
	return t.errorf(destinationID, "account %s receives money but has no score: %s",
		Quote(account.id), cmp.Or(numericIDWarning(account.id), "add it to the accounts file"))
}

// parseSide parses the source or destination of the current row.
func (r *reader) parseSide(t *table, idColumn, bankColumn int) (side, error) {
	id, reconcile := t.Text(idColumn), r.ledger.Rules.Reconcile
	if reconcile && tabular.IsPlaceholder(id) {
		return side{placeholder: true}, nil
	}
	b, err := r.parseBank(t, bankColumn)
	if err != nil {
		return side{}, err
	}
	s := side{bank: b, own: b.name == r.ledger.Bank, member: b.member}
	if !s.member && (r.list == nil || id == "") { // only a paymentList tracks accounts at non-member banks
		return s, nil
	}
	s.number = b.accounts.Get(id)
	if s.number == 0 {
		if _, err := t.id(idColumn); err != nil && !s.member && r.list.forReport {
			s.badID = true
			return s, nil
		} else if err != nil {
			return s, err
		}
		if reconcile {
			id = normalizeIBAN(id)
		}
		if reconcile && s.own {
			s.number = cmp.Or(b.accounts.Get(id), b.accounts.Get(twin(id)))
		}
	}
	s.id, s.scored = id, r.isScored(s.number)
	return s, nil
}

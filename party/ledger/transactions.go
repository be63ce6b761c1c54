package ledger

import (
	"fmt"
	"slices"
	"strings"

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

// openTransactions opens a file of transactions, or the margin.
func openTransactions(f Input, open opener, more ...string) (*Table, error) {
	columns := []string{
		sourceID: "id_source", sourceBank: "bank_source",
		destinationID: "id_destination", destinationBank: "bank_destination",
		amount: "amount", period: "period", kind: "kind", currency: "currency",
	}
	t, err := open(f, append(columns, more...), amount+1)
	if err != nil {
		return nil, err
	}
	t.ignored = slices.DeleteFunc(t.ignored, func(name string) bool {
		return slices.Contains(paymentColumns(), tabular.Fold(name))
	})
	return t, nil
}

// transactions adds the transactions, each as an edge.
func (r *reader) transactions(f Input, open opener) error {
	t, err := r.payments.open(f, open)
	if err != nil {
		return err
	}
	l := r.ledger
	l.months, l.datedFile = make(map[month]int), t.Name
	if err := r.each(t, func(r *reader, t *Table) error { return r.payments.excuse(t, r.row(t)) }); err != nil {
		return err
	}
	l.Warnings = append(l.Warnings, t.warnings()...)
	if len(l.Rules.LeaveOut) > 0 && !t.Has(kind) {
		l.Warnings = append(l.Warnings, fmt.Sprintf(
			"%s: no column kind: transactions that the session leaves out (%s) are known from the other banks alone",
			t.Name, strings.Join(l.Rules.LeaveOut, ", ")))
	}
	if len(l.Rules.LeaveOut) > 0 && t.Has(kind) && l.Counts.LeftOut == 0 && len(r.rows) > 0 {
		l.Warnings = append(l.Warnings, fmt.Sprintf(
			"%s: no transaction is of a kind that the session leaves out (%s): are they called something else here?",
			t.Name, strings.Join(l.Rules.LeaveOut, ", ")))
	}
	if r.omitted > 0 {
		l.Warnings = append(l.Warnings, fmt.Sprintf(
			"%s: transactions left out because their source has no score in the accounts file: %d, of %d accounts, the first %s",
			t.Name, r.omitted, len(r.unscored), r.unscoredSample))
	}
	l.Counts.Unscored = len(r.unscored)
	return nil
}

// row adds the current row.
func (r *reader) row(t *Table) error {
	r.countDate(t)
	if err := r.checkCurrency(t); err != nil {
		return err
	}
	when, err := periodOf(t)
	if err != nil {
		return err
	}
	if t.Text(destinationID) == "" && t.Text(destinationBank) == "" && t.Text(sourceBank) == r.ledger.Bank {
		return r.withdraw(t, when)
	}
	destination, err := r.endpoint(t, destinationID, destinationBank)
	if err != nil {
		return err
	}
	if destination.unknown && r.payments == nil {
		r.ledger.Counts.ToOutside++
		return nil
	}
	if t.Text(sourceID) == "" && t.Text(sourceBank) == "" && destination.unknown {
		return nil
	}
	if t.Text(sourceID) == "" && t.Text(sourceBank) == "" && destination.bank == r.ledger.Bank {
		if err := r.checkScored(t, destination); err != nil {
			return err
		}
		if r.leftOut(t) {
			return nil
		}
		return r.addFunds(t, amount, when, destination.number)
	}
	source, err := r.endpoint(t, sourceID, sourceBank)
	if err != nil {
		return err
	}
	money, err := t.money(amount, r.currency)
	if err != nil {
		return err
	}
	if own := r.ledger.Bank; source.bank != own && destination.bank != own {
		if source.unknown && t.Text(sourceBank) == own || destination.unknown {
			return nil
		}
		return t.errorf(sourceBank,
			"a transaction between %s and %s is not one of %s: its file has those with an account of %s on at least one side "+
				"(a bank is named by its configuration, or else by its folder)",
			Quote(t.Text(sourceBank)), Quote(t.Text(destinationBank)), own, own)
	}
	return r.add(t, source, destination, link{source.number, destination.number, uint16(when), false, money})
}

// checkCurrency returns an error unless all amounts are in one currency, since they are added up.
func (r *reader) checkCurrency(t *Table) error {
	if !t.Has(currency) {
		return nil
	}
	if r.currency == "" && t.postpone() { // a later row may set it
		return nil
	}
	if r.currency == "" {
		r.currency = strings.Clone(t.Text(currency))
	}
	if text := t.Text(currency); text != r.currency && (t.strict() || !strings.EqualFold(text, r.currency)) {
		return t.errorf(currency, "found %s after %s: amounts in several currencies cannot be added up; riskprop prepare converts them",
			Quote(t.Text(currency)), Quote(r.currency))
	}
	return nil
}

// add adds the transaction of the current row, if it can count.
func (r *reader) add(t *Table, source, destination side, k link) error {
	l := r.ledger
	if destination.bank == "" && r.payments == nil {
		l.Counts.ToOutside++
		return nil
	}
	if err := r.checkScored(t, destination); err != nil {
		return err
	}
	if source.bank == l.Bank && !source.scored && !(r.payments.isLenient() && destination.scored) {
		if t.postpone() {
			return nil
		}
		id := r.endpoints[source.number].ID
		if r.omitted == 0 {
			r.unscoredSample = fmt.Sprintf("%s in line %d", Quote(id), t.lineOf(sourceID))
		}
		r.omitted++
		r.unscored[id] = true
		return nil
	}
	if r.payments != nil {
		return r.keep(t, k)
	}
	k.leftOut = r.leftOut(t)
	if k.leftOut && k.source == k.destination { // or else the account's own funds would go with it
		return nil
	}
	if source.bank == "" {
		l.Counts.FromOutside++
		if !l.Rules.Outside || k.leftOut { // nobody else lists it, so it need not be an edge
			return nil
		}
	}
	return r.keep(t, k)
}

// leftOut reports whether the rules leave out the current row, and counts it.
func (r *reader) leftOut(t *Table) bool {
	if !t.Has(kind) || !slices.Contains(r.ledger.Rules.LeaveOut, t.Text(kind)) {
		if Column(r.ledger.Rules.LeaveOut, t.Text(kind)) >= 0 {
			t.warn("a kind differs only in case from one that is left out, and counts: write it in the same way")
		}
		return false
	}
	r.ledger.Counts.LeftOut++
	return true
}

// checkScored returns an error if an account of the bank that receives money has no score.
func (r *reader) checkScored(t *Table, account side) error {
	if account.bank == r.ledger.Bank && !account.scored {
		return t.errorf(destinationID, "account %s receives money but has no score: add it to the accounts file",
			Quote(r.endpoints[account.number].ID))
	}
	return nil
}

// endpoint returns one side of the current transaction. It is zero for an account at a bank that
// does not take part and, with Reconcile, for a placeholder.
func (r *reader) endpoint(t *Table, id, bank int) (side, error) {
	reconcile := r.ledger.Rules.Reconcile
	if reconcile && tabular.IsPlaceholder(t.Text(id)) {
		t.warn("a placeholder such as N/A is not an account: money from it counts as from outside, and money to it does not count")
		return side{unknown: true}, nil
	}
	m, err := r.member(t, bank)
	if m == nil {
		return side{}, err
	}
	unnamed := r.payments.isLenient() && m.name != r.ledger.Bank // if its id is of no use
	if unnamed && tabular.IsPlaceholder(t.Text(id)) {
		return side{}, nil
	}
	number, found := m.accounts[t.Text(id)]
	if !found {
		if r.payments != nil && m.name != r.ledger.Bank && t.Text(id) == "" { // as it may be at a bank that does not take part
			return side{}, nil
		}
		account, err := t.id(id)
		if err != nil && unnamed {
			return side{}, nil
		} else if err != nil {
			return side{}, err
		}
		if reconcile {
			account = NormalizeID(account)
		}
		number = r.number(t, m, account)
	}
	return side{bank: m.name, number: number, scored: r.isScored(number)}, nil
}

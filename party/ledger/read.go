package ledger

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Columns of the accounts file.
const (
	accountID = iota
	accountScore
	accountFunds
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
)

// Read reads the files of a bank, which takes part with the others in the list banks. See the
// package documentation for the files. Read takes O(n log n) time, and a small multiple of the
// files' size in memory.
func Read(rules Rules, bank string, banks []string, accounts, transactions File) (*Ledger, error) {
	return Files{Accounts: accounts, Transactions: transactions}.Read(rules, bank, banks)
}

// Read is like the function [Read], and also reads the margin.
func (f Files) Read(rules Rules, bank string, banks []string) (*Ledger, error) {
	if !slices.Contains(banks, bank) {
		return nil, fmt.Errorf("bank %s is none of those that take part: %s", Quote(bank), strings.Join(banks, ", "))
	}
	r := &reader{ledger: &Ledger{Bank: bank, Rules: rules}, members: banks, banks: make(map[string]string),
		unscored: make(map[string]bool), known: make(map[string]known)}
	for _, b := range banks {
		r.banks[b] = b
	}
	if err := r.accounts(f.Accounts); err != nil {
		return nil, err
	}
	if err := r.transactions(f.Transactions); err != nil {
		return nil, err
	}
	r.addUp()
	if rules.Reconcile && f.Margin.Data != nil {
		if err := r.margin(f.Margin); err != nil {
			return nil, err
		}
	}
	return r.ledger, nil
}

// reader reads the files of a bank into its ledger.
type reader struct {
	ledger  *Ledger
	members []string          // the banks that take part
	banks   map[string]string // by a bank's name: one copy of it for all edges, or nothing if it does not take part
	known   map[string]known  // accounts by their ids

	currency       string          // of all amounts
	unscored       map[string]bool // own source accounts without a score
	omitted        int             // number of their transactions
	unscoredSample string          // the first of these accounts and its line
}

// known is what is known about all accounts with an id.
type known struct {
	id     string // one copy of it for all edges, which also makes them quick to compare
	scored bool   // the bank itself has an account with this id, and a score for it
}

// side is one side of a transaction.
type side struct {
	Endpoint
	scored bool // see known
}

// accounts adds the accounts and their own funds.
func (r *reader) accounts(f File) error {
	l := r.ledger
	t, err := open(f, []string{accountID: "id", accountScore: "risk_score", accountFunds: "own_funds"}, accountScore+1)
	if err != nil {
		return err
	}
	l.Warnings = append(l.Warnings, t.warning()...)
	lines := make(map[string]int)
	err = t.each(func() error {
		id, err := t.newID(accountID, lines)
		if err != nil {
			return err
		}
		r.known[id] = known{id, true}
		score, err := t.score(accountScore)
		if err != nil {
			return err
		}
		l.Accounts = append(l.Accounts, Account{id, score})
		if !t.Has(accountFunds) || strings.Trim(t.Text(accountFunds), "0.") == "" {
			return nil
		}
		return r.addFunds(t, accountFunds, 0, Endpoint{l.Bank, id})
	})
	slices.SortFunc(l.Accounts, func(a, b Account) int { return strings.Compare(a.ID, b.ID) })
	return err
}

// addFunds adds money that an account did not get by a transaction, if the rules count it.
func (r *reader) addFunds(t *Table, column, when int, account Endpoint) error {
	money, err := t.money(column)
	if err != nil {
		return err
	}
	r.ledger.Counts.OwnFunds++
	if r.ledger.Rules.OwnFunds {
		r.ledger.Edges = append(r.ledger.Edges, Edge{Period: when, Source: account, Destination: account, Amount: money})
	}
	return nil
}

// openTransactions opens a file of transactions, or the margin.
func openTransactions(f File) (*Table, error) {
	columns := []string{
		sourceID: "id_source", sourceBank: "bank_source",
		destinationID: "id_destination", destinationBank: "bank_destination",
		amount: "amount", period: "period", kind: "kind", currency: "currency",
	}
	return open(f, columns, amount+1)
}

// transactions adds the transactions, each as an edge.
func (r *reader) transactions(f File) error {
	t, err := openTransactions(f)
	if err != nil {
		return err
	}
	l := r.ledger
	l.Warnings = append(l.Warnings, t.warning()...)
	if len(l.Rules.LeaveOut) > 0 && !t.Has(kind) {
		l.Warnings = append(l.Warnings, fmt.Sprintf(
			"%s: no column kind: transactions that the session leaves out (%s) are known from the other banks alone",
			f.Name, strings.Join(l.Rules.LeaveOut, ", ")))
	}
	l.Edges = slices.Grow(l.Edges, bytes.Count(f.Data, []byte("\n")))
	if err := t.each(func() error { return r.row(t) }); err != nil {
		return err
	}
	if len(l.Rules.LeaveOut) > 0 && t.Has(kind) && l.Counts.LeftOut == 0 && len(l.Edges) > 0 {
		l.Warnings = append(l.Warnings, fmt.Sprintf(
			"%s: no transaction is of a kind that the session leaves out (%s): are they called something else here?",
			f.Name, strings.Join(l.Rules.LeaveOut, ", ")))
	}
	if r.omitted > 0 {
		l.Warnings = append(l.Warnings, fmt.Sprintf(
			"%s: transactions left out because their source has no score in the accounts file: %d, of %d accounts, the first %s",
			f.Name, r.omitted, len(r.unscored), r.unscoredSample))
	}
	l.Counts.Unscored = len(r.unscored)
	return nil
}

// row adds the current row.
func (r *reader) row(t *Table) error {
	if err := r.checkCurrency(t); err != nil {
		return err
	}
	when, err := periodOf(t)
	if err != nil {
		return err
	}
	destination, err := r.endpoint(t, destinationID, destinationBank)
	if err != nil {
		return err
	}
	if t.Text(sourceID) == "" && t.Text(sourceBank) == "" && destination.Bank == r.ledger.Bank {
		if err := r.checkScored(t, destination); err != nil {
			return err
		}
		if r.leftOut(t) {
			return nil
		}
		return r.addFunds(t, amount, when, destination.Endpoint)
	}
	source, err := r.endpoint(t, sourceID, sourceBank)
	if err != nil {
		return err
	}
	money, err := t.money(amount)
	if err != nil {
		return err
	}
	if own := r.ledger.Bank; source.Bank != own && destination.Bank != own {
		return t.errorf(sourceBank,
			"a transaction between %s and %s is not one of %s: its file has those with an account of %s on at least one side",
			Quote(t.Text(sourceBank)), Quote(t.Text(destinationBank)), own, own)
	}
	return r.add(t, source, destination, Edge{Period: when, Source: source.Endpoint, Destination: destination.Endpoint, Amount: money})
}

// checkCurrency returns an error unless all amounts are in one currency, since they are added up.
func (r *reader) checkCurrency(t *Table) error {
	if !t.Has(currency) {
		return nil
	}
	if r.currency == "" {
		r.currency = strings.Clone(t.Text(currency))
	}
	if t.Text(currency) != r.currency {
		return t.errorf(currency, "found %s after %s: amounts in several currencies cannot be added up; riskprop prepare converts them",
			Quote(t.Text(currency)), Quote(r.currency))
	}
	return nil
}

// add adds the transaction of the current row, if it can count.
func (r *reader) add(t *Table, source, destination side, e Edge) error {
	l := r.ledger
	if e.Destination == (Endpoint{}) {
		l.Counts.ToOutside++
		return nil
	}
	if err := r.checkScored(t, destination); err != nil {
		return err
	}
	if source.Bank == l.Bank && !source.scored {
		if r.omitted == 0 {
			r.unscoredSample = fmt.Sprintf("%s in line %d", Quote(e.Source.ID), t.lineOf(sourceID))
		}
		r.omitted++
		r.unscored[e.Source.ID] = true
		return nil
	}
	e.LeftOut = r.leftOut(t)
	if e.LeftOut && e.Source == e.Destination { // or else the account's own funds would go with it
		return nil
	}
	if e.FromOutside() {
		l.Counts.FromOutside++
		if !l.Rules.Outside || e.LeftOut { // nobody else lists it, so it need not be an edge
			return nil
		}
	}
	l.Edges = append(l.Edges, e)
	return nil
}

// leftOut reports whether the rules leave out the current row, and counts it.
func (r *reader) leftOut(t *Table) bool {
	if !t.Has(kind) || !slices.Contains(r.ledger.Rules.LeaveOut, t.Text(kind)) {
		return false
	}
	r.ledger.Counts.LeftOut++
	return true
}

// checkScored returns an error if an account of the bank that receives money has no score.
func (r *reader) checkScored(t *Table, account side) error {
	if account.Bank == r.ledger.Bank && !account.scored {
		return t.errorf(destinationID, "account %s receives money but has no score: add it to the accounts file", Quote(account.ID))
	}
	return nil
}

// endpoint returns one side of the current transaction. It is zero for an account at a bank that
// does not take part.
func (r *reader) endpoint(t *Table, id, bank int) (side, error) {
	text := t.Text(bank)
	name, takesPart := r.banks[text]
	if !takesPart {
		if i := slices.IndexFunc(r.members, func(m string) bool { return strings.EqualFold(m, text) }); i >= 0 {
			return side{}, t.errorf(bank, "bank %s takes part as %s: write its name in the same way", Quote(text), r.members[i])
		}
		if text == "" {
			return side{}, t.errorf(bank, "the name of a bank is missing")
		}
		r.banks[strings.Clone(text)] = ""
	}
	if name == "" {
		return side{}, nil
	}
	account, err := t.id(id)
	if err != nil {
		return side{}, err
	}
	one, found := r.known[account]
	if !found {
		one.id = strings.Clone(account) // the row's text would stay in memory with it
		r.known[one.id] = one
	}
	return side{Endpoint{name, one.id}, one.scored}, nil
}

// addUp sorts the edges and adds up those that differ only in the amount.
func (r *reader) addUp() {
	edges := r.ledger.Edges
	slices.SortFunc(edges, func(a, b Edge) int { return cmp.Or(a.compare(b), a.Amount.Compare(b.Amount)) })
	sums, previous := edges[:0], Edge{}
	for _, e := range edges {
		if e == previous {
			r.ledger.Counts.Repeated++
		}
		previous = e
		if last := len(sums) - 1; last >= 0 && sums[last].compare(e) == 0 {
			sums[last] = r.ledger.Rules.merge(sums[last], e)
			continue
		}
		sums = append(sums, e)
	}
	r.ledger.Edges = slices.Clip(sums)
}

// periodOf returns the period of the current transaction, 0 if the file has no such column.
func periodOf(t *Table) (int, error) {
	if !t.Has(period) {
		return 0, nil
	}
	text := t.Text(period)
	n, err := strconv.Atoi(text)
	if err != nil || n < 0 || n > MaxPeriod || strconv.Itoa(n) != text {
		return 0, t.errorf(period, "a period is a whole number from 0 to %d, without leading zeros, found %s",
			MaxPeriod, Quote(text))
	}
	return n, nil
}

package ledger

import (
	"fmt"
	"slices"
	"strings"

	"riskprop/party/ledger/tabular"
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
	day // this and the rest only for single payments
	count
	date
)

// Read reads the files of a bank, which takes part with the others in the list banks. See the
// package documentation for the files. Read takes O(n log n) time. Its memory grows with the
// accounts and edges, and by 8 bytes for each distinct row.
func Read(rules Rules, bank string, banks []string, accounts, transactions File) (*Ledger, error) {
	return Files{Accounts: accounts, Transactions: transactions}.Read(rules, bank, banks)
}

// Read is like the function [Read], and also reads the margin.
func (f Files) Read(rules Rules, bank string, banks []string) (*Ledger, error) {
	if !slices.Contains(banks, bank) {
		return nil, fmt.Errorf("bank %s is none of those that take part: %s", Quote(bank), strings.Join(banks, ", "))
	}
	// Protocol 4 reads each file as strict CSV if it can.
	openers := []opener{openStrict, open}
	if rules.Reconcile {
		openers = openers[1:]
	}
	var r *reader
	var err error
	var first, second opener
	for _, second = range openers {
		for _, first = range openers {
			r = newReader(rules, bank, banks)
			if err = r.accounts(f.Accounts, first); err == nil {
				break
			}
		}
		if err != nil {
			return nil, err
		}
		if err = r.transactions(f.Transactions, second); err == nil {
			break
		}
	}
	if err != nil {
		return nil, err
	}
	r.ledger.Counts.Repeated = r.sums.repeated()
	r.ledger.Edges = r.sums.edges(r.endpoints)
	r.ledger.leaveOutSmall()
	if rules.Reconcile && f.Margin.Data != nil {
		if err := r.margin(f.Margin); err != nil {
			return nil, err
		}
	}
	if rules.Itemize {
		if err := r.ledger.itemize(f, first, second); err != nil {
			return nil, err
		}
	}
	return r.ledger, nil
}

// reader reads the files of a bank into its ledger.
type reader struct {
	ledger    *Ledger
	names     []string            // of the banks that take part
	members   map[string][]string // the same by their folded form
	banks     map[string]*member  // by the names seen so far; nil if the bank does not take part
	endpoints []Endpoint          // the zero one, the accounts with a score, and then all others
	sums      sums
	inMargin  bool      // the edges are final, and so are the spellings in them
	payments  *Payments // if set, it takes the place of sums, and every bank takes part

	currency       string          // of all amounts
	unscored       map[string]bool // own source accounts without a score
	omitted        int             // number of their transactions
	unscoredSample string          // the first of these accounts and its line
}

func newReader(rules Rules, bank string, banks []string) *reader {
	r := &reader{ledger: &Ledger{Bank: bank, Rules: rules}, names: banks, members: make(map[string][]string),
		banks: map[string]*member{bank: {bank, make(map[string]uint32)}}, endpoints: []Endpoint{{}},
		sums: sums{rules: rules}, unscored: make(map[string]bool)}
	for _, name := range banks {
		folded := tabular.Fold(name)
		r.members[folded] = append(r.members[folded], name)
	}
	return r
}

// side is one side of a transaction.
type side struct {
	Endpoint
	number  uint32 // index in reader.endpoints
	scored  bool   // an account of the bank itself, with a score
	unknown bool   // the id is a placeholder, and Endpoint is zero
}

// number returns the index of an account in endpoints, and adds it if it is new.
func (r *reader) number(t *Table, bank *member, id string) uint32 {
	number, found := bank.accounts[id]
	if !found && r.ledger.Rules.Reconcile {
		number, found = r.mergeTwin(bank, id)
	}
	if !found {
		if r.inMargin {
			id = canonical(id)
		}
		id, number = strings.Clone(id), uint32(len(r.endpoints)) // or the whole row would stay in memory
		bank.accounts[id], r.endpoints = number, append(r.endpoints, Endpoint{bank.name, id})
		if !r.ledger.Rules.Reconcile {
			t.doubtID(id)
		}
	}
	return number
}

// accounts adds the accounts and their own funds.
func (r *reader) accounts(f File, open opener) error {
	l := r.ledger
	t, err := open(f, []string{accountID: "id", accountScore: "risk_score", accountFunds: "own_funds"}, accountScore+1)
	if err != nil {
		return err
	}
	if l.Rules.Reconcile {
		t.respell = NormalizeID
	}
	lines := make(map[string]int)
	err = t.each(func() error {
		if l.Rules.Reconcile && tabular.IsPlaceholder(t.Text(accountID)) {
			t.warn("skipped, since a placeholder such as N/A is not an account")
			return nil
		}
		id, err := t.newID(accountID, lines)
		if err != nil {
			return err
		}
		score, err := t.score(accountScore)
		if err != nil {
			return err
		}
		number := r.number(t, r.banks[l.Bank], id)
		if other := r.endpoints[number].ID; other != id {
			return t.errorf(accountID, "%s and %s in line %d match as one account: remove one, or agree on distinct ids",
				Quote(id), Quote(other), lines[other])
		}
		l.Accounts = append(l.Accounts, Account{r.endpoints[number].ID, score})
		if t.isZero(accountFunds) {
			return nil
		}
		return r.addFunds(t, accountFunds, 0, number)
	})
	l.Warnings = append(l.Warnings, t.warnings()...)
	slices.SortFunc(l.Accounts, func(a, b Account) int { return strings.Compare(a.ID, b.ID) })
	return err
}

// addFunds adds money that an account did not get by a transaction, if the rules count it.
func (r *reader) addFunds(t *Table, column, when int, account uint32) error {
	money, err := t.money(column, r.currency)
	if err != nil {
		return err
	}
	r.ledger.Counts.OwnFunds++
	if r.payments != nil {
		return r.payments.add(t, sum{source: account, destination: account, period: uint16(when), amount: money})
	}
	if r.ledger.Rules.OwnFunds {
		r.sums.add(sum{source: account, destination: account, period: uint16(when), amount: money})
	}
	return nil
}

// openTransactions opens a file of transactions, or the margin.
func openTransactions(f File, open opener, more ...string) (*Table, error) {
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
func (r *reader) transactions(f File, open opener) error {
	t, err := r.payments.open(f, open)
	if err != nil {
		return err
	}
	l := r.ledger
	if err := t.each(func() error { return r.payments.excuse(t, r.row(t)) }); err != nil {
		return err
	}
	l.Warnings = append(l.Warnings, t.warnings()...)
	if len(l.Rules.LeaveOut) > 0 && !t.Has(kind) {
		l.Warnings = append(l.Warnings, fmt.Sprintf(
			"%s: no column kind: transactions that the session leaves out (%s) are known from the other banks alone",
			f.Name, strings.Join(l.Rules.LeaveOut, ", ")))
	}
	if len(l.Rules.LeaveOut) > 0 && t.Has(kind) && l.Counts.LeftOut == 0 && r.sums.rows > 0 {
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
	if t.Text(sourceID) == "" && t.Text(sourceBank) == "" && destination.Bank == r.ledger.Bank {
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
	if own := r.ledger.Bank; source.Bank != own && destination.Bank != own {
		if source.unknown && t.Text(sourceBank) == own || destination.unknown {
			return nil
		}
		return t.errorf(sourceBank,
			"a transaction between %s and %s is not one of %s: its file has those with an account of %s on at least one side "+
				"(a bank is named by its configuration, or else by its folder)",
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
	if text := t.Text(currency); text != r.currency && (t.strict() || !strings.EqualFold(text, r.currency)) {
		return t.errorf(currency, "found %s after %s: amounts in several currencies cannot be added up; riskprop prepare converts them",
			Quote(t.Text(currency)), Quote(r.currency))
	}
	return nil
}

// add adds the transaction of the current row, if it can count.
func (r *reader) add(t *Table, source, destination side, e Edge) error {
	l := r.ledger
	if e.Destination == (Endpoint{}) && r.payments == nil {
		l.Counts.ToOutside++
		return nil
	}
	if err := r.checkScored(t, destination); err != nil {
		return err
	}
	if source.Bank == l.Bank && !source.scored && !(r.payments.isLenient() && destination.scored) {
		if r.omitted == 0 {
			r.unscoredSample = fmt.Sprintf("%s in line %d", Quote(e.Source.ID), t.lineOf(sourceID))
		}
		r.omitted++
		r.unscored[e.Source.ID] = true
		return nil
	}
	if r.payments != nil {
		return r.payments.add(t, sum{source.number, destination.number, uint16(e.Period), false, e.Amount})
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
	r.sums.add(sum{source.number, destination.number, uint16(e.Period), e.LeftOut, e.Amount})
	return nil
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
	if account.Bank == r.ledger.Bank && !account.scored {
		return t.errorf(destinationID, "account %s receives money but has no score: add it to the accounts file", Quote(account.ID))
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
	return side{Endpoint: r.endpoints[number], number: number, scored: int(number) <= len(r.ledger.Accounts)}, nil
}

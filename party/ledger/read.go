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
// package documentation for the files. Read takes O(n log n) time, on all processors. Its memory
// grows with the accounts and edges, and by 32 bytes for each row while it works.
func Read(rules Rules, bank string, banks []string, accounts, transactions File) (*Ledger, error) {
	return Files{Accounts: accounts, Transactions: transactions}.Read(rules, bank, banks)
}

// Read is like the function [Read], and also reads the margin.
func (f Files) Read(rules Rules, bank string, banks []string) (*Ledger, error) {
	return f.read(rules, bank, banks, firstBatch)
}

// read takes the size of the first batch; with 0 there are none.
func (f Files) read(rules Rules, bank string, banks []string, batch int) (*Ledger, error) {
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
			r = newReader(rules, bank, banks, batch)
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
	rows, margin := r.rows, []link(nil)
	if rules.Reconcile && f.Margin != nil {
		if margin, err = r.margin(f.Margin); err != nil {
			return nil, err
		}
	}
	r.rows = nil
	l := r.finish(rows, margin)
	if rules.Itemize {
		if err := l.itemize(f, r, first, second); err != nil {
			return nil, err
		}
	}
	return l.inForm(rules.Compact), nil
}

// reader reads the files of a bank into its ledger.
type reader struct {
	ledger    *Ledger
	names     []string            // of the banks that take part
	members   map[string][]string // the same by their folded form
	banks     map[string]*member  // by the names seen so far; nil if the bank does not take part
	endpoints []Endpoint          // the zero one, the accounts with a score, and then all others
	rows      []link
	inMargin  bool      // the edges are final, and so are the spellings in them
	payments  *Payments // if set, it takes the place of rows, and every bank takes part
	batch     int       // the size of the first one in a file
	draft     *draft    // set in a fork, which changes nothing else; see batch

	currency       string          // of all amounts
	unscored       map[string]bool // own source accounts without a score
	omitted        int             // number of their transactions
	unscoredSample string          // the first of these accounts and its line
}

func newReader(rules Rules, bank string, banks []string, batch int) *reader {
	r := &reader{ledger: &Ledger{Bank: bank, Rules: rules}, names: banks, members: make(map[string][]string),
		banks: map[string]*member{bank: {bank, make(map[string]uint32)}}, endpoints: []Endpoint{{}},
		batch: batch, unscored: make(map[string]bool)}
	for _, name := range banks {
		folded := tabular.Fold(name)
		r.members[folded] = append(r.members[folded], name)
	}
	return r
}

// side is one side of a transaction.
type side struct {
	bank    string // empty for the zero endpoint
	number  uint32 // index in reader.endpoints
	scored  bool   // an account of the bank itself, with a score
	unknown bool   // the id is a placeholder, and the endpoint is zero
}

// isScored reports whether a number is that of an account of the bank with a score.
func (r *reader) isScored(number uint32) bool {
	return 0 < number && int(number) <= len(r.ledger.Accounts)
}

// number returns the index of an account in endpoints, and adds it if it is new.
func (r *reader) number(t *Table, bank *member, id string) uint32 {
	number, found := bank.accounts[id]
	if !found && t.postpone() {
		return 0
	}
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
func (r *reader) accounts(f Input, open opener) error {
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
	if r.payments == nil && !r.ledger.Rules.OwnFunds {
		return nil
	}
	return r.keep(t, link{source: account, destination: account, period: uint16(when), amount: money})
}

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

// keep adds the current row of any of the files.
func (r *reader) keep(t *Table, k link) (err error) {
	row := kept{link: k}
	if r.payments != nil {
		if row.payment, err = r.payments.describe(t, k); err != nil {
			return err
		}
	}
	if r.draft != nil {
		r.draft.kept, r.draft.keeps = row, true
	} else {
		r.store(&row)
	}
	return nil
}

// kept is a row that counts.
type kept struct {
	link
	payment Payment // only for reader.payments
}

func (r *reader) store(row *kept) {
	if r.payments != nil {
		r.payments.append(row.payment, row.amount)
	} else {
		r.rows = append(r.rows, row.link)
	}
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

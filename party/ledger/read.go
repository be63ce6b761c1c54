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

package ledger

import (
	"math"
	"slices"
	"strings"

	"riskprop/crypto/fixed"
	"riskprop/party/ledger/warning"
)

// paymentColumns returns the names of the extra columns that are read for [Payments]. An invalid
// value in them does not make [Files.Read] fail.
func paymentColumns() []string { return []string{"day", "count", "date"} }

// Upper limits on the day and count columns, and on the number of distinct kinds.
const (
	maxDay   = 1_000_000
	maxCount = 1_000_000_000
	maxKinds = 1000
)

// Payment is a row of the transactions file. Own funds appear as a payment from an account to
// itself.
type Payment struct {
	From, To uint32 // account numbers; see [Payments]
	Count    uint32 // number of payments summed in this row; 1 by default
	Date     Date
	Period   uint16
	Kind     uint16  // an index in Payments.Kinds
	Day      float64 // value of the day column, or NaN if there is none
	Amount   float64
}

// Payments lists a bank's individual payments of all kinds, with both member and non-member banks.
//
// Accounts are identified by number. The bank's own accounts use their index in Ledger.Accounts.
// The next number, [Payments.Nobody], represents a missing or placeholder id. All other accounts
// follow, sorted by bank and id.
type Payments struct {
	Ledger    *Ledger        // holds accounts and warnings, but no edges
	List      []Payment      // payments in file order
	Endpoints []Endpoint     // indexed by account number
	Kinds     []string       // kind names; index 0 is "", also used for kinds beyond maxKinds
	Currency  string         // currency of all amounts; empty if there is no currency column
	In, Out   []fixed.Amount // totals received (including own funds) and paid, indexed like Ledger.Accounts
	Warnings  warning.List   // warnings about skipped payments, days, counts and dates
}

// Nobody returns the account number that represents all unidentified accounts.
func (p *Payments) Nobody() uint32 { return uint32(len(p.Ledger.Accounts)) }

// Payments reads the accounts and transactions as [Files.Read] does with [Rules.Reconcile], plus
// the optional day, count and date columns. Each row takes 40 bytes of memory.
func (f Files) Payments(bank string) (*Payments, error) {
	r := newReader(Rules{Reconcile: true}, bank, []string{bank}, firstBatch)
	r.addList(false)
	if err := r.readAccounts(f.Accounts, open); err != nil {
		return nil, err
	}
	if err := r.readTransactions(f.Transactions, open); err != nil {
		return nil, err
	}
	_, final := r.sortEndpoints()
	return r.list.finish(final), nil
}

// TakePayments returns l.Payments and sets that field to nil. The rows and account order match
// those of [Files.Payments]. If TakePayments cannot guarantee this, it returns nil and the caller
// must reread the files. l must have been read with [Rules.Itemize] from files in the format that
// riskprop prepare writes.
func (l *Ledger) TakePayments() *Payments {
	p := l.Payments
	l.Payments = nil
	if !l.learnable {
		return nil
	}
	p.List = slices.DeleteFunc(p.List, func(row Payment) bool {
		return row.To == p.Nobody() && strings.EqualFold(p.Kinds[row.Kind], Withdrawal)
	})
	p.In, p.Out = nil, nil // the totals still include the deleted withdrawals
	return p
}

// ReadAccounts reads an accounts file and returns a ledger without edges.
func ReadAccounts(accounts Input, bank string) (*Ledger, error) {
	r := newReader(Rules{Reconcile: true}, bank, []string{bank}, firstBatch)
	r.addList(false)
	if err := r.readAccounts(accounts, open); err != nil {
		return nil, err
	}
	_, final := r.sortEndpoints()
	return r.list.finish(final).Ledger, nil
}

// Itemized returns the ledger's payments. If the ledger was read without [Rules.Itemize], they are
// derived from its edges, so they have no dates and no accounts at non-member banks.
func (l *Ledger) Itemized() *Payments {
	if l.Payments != nil {
		return l.Payments
	}
	l = l.Compact()
	p := &Payments{Ledger: &Ledger{Bank: l.Bank, Accounts: l.Accounts}, Kinds: []string{""},
		List: make([]Payment, 0, l.Len())}
	for number := range uint32(l.Endpoints()) {
		p.Endpoints = append(p.Endpoints, l.endpoint(number))
	}
	for i := range l.Len() {
		k := l.graph.link(i)
		p.append(Payment{From: k.source, To: k.destination, Count: 1, Period: k.period, Day: math.NaN()}, k.amount)
	}
	p.addUp()
	p.In, p.Out = p.In[:p.Nobody()], p.Out[:p.Nobody()]
	return p
}

// grow extends In and Out to cover the accounts read so far. The extra element is needed because a
// reader numbers accounts from 1.
func (p *Payments) grow() {
	missing := len(p.Ledger.Accounts) + 1 - len(p.In)
	p.In = append(p.In, make([]fixed.Amount, missing)...)
	p.Out = append(p.Out, make([]fixed.Amount, missing)...)
}

// Amounts below exactAmount can be recovered exactly from a float64, because they fit in 50 bits
// when counted in ten-thousandths of a currency unit.
const exactAmount = 1e11

// append adds row to List with the given amount. An amount of exactAmount or more may lose
// precision as a float64, so it is added to In and Out now; [Payments.addUp] adds smaller ones
// later.
func (p *Payments) append(row Payment, amount fixed.Amount) {
	row.Amount = amount.Float()
	p.List = append(p.List, row)
	if row.Amount >= exactAmount {
		p.grow()
		p.addToTotals(row.From, row.To, amount)
	}
}

// addUp adds the amounts below exactAmount to In and Out. Doing this in one tight loop, rather than
// as each row is read, lets the processor overlap the cache misses.
func (p *Payments) addUp() {
	p.grow()
	for _, row := range p.List {
		if row.Amount < exactAmount {
			p.addToTotals(row.From, row.To, fixed.Units(uint64(row.Amount*10_000+0.5)))
		}
	}
}

func (p *Payments) addToTotals(from, to uint32, amount fixed.Amount) {
	if int(to) < len(p.In) {
		p.In[to] = p.In[to].Add(amount)
	}
	if int(from) < len(p.Out) && from != to {
		p.Out[from] = p.Out[from].Add(amount)
	}
}

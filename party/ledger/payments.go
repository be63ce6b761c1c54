package ledger

import (
	"math"
	"slices"
	"strings"

	"riskprop/crypto/fixed"
)

// paymentColumns are the columns that only [Payments] have. Other readers accept whatever
// they hold.
func paymentColumns() []string { return []string{"day", "count", "date"} }

// Limits of the columns day, count and kind.
const (
	maxDay   = 1_000_000
	maxCount = 1_000_000_000
	maxKinds = 1000
)

// Payment is a row of the transactions, or the own funds of an account, which it pays to itself.
type Payment struct {
	From, To uint32 // see [Payments]
	Count    uint32 // payments that are added up in the row; 1 without the column
	Date     Date
	Period   uint16
	Kind     uint16  // an index in Payments.Kinds
	Day      float64 // NaN without the column, and for own funds that have no day
	Amount   float64
}

// Payments are a bank's payments one by one, with all other banks, whether they take part or not,
// and of all kinds.
//
// Accounts are numbers. Those of the bank are indices in Ledger.Accounts. The next one,
// [Payments.Nobody], is for a side whose id is missing or a placeholder. All other accounts
// follow, by bank and id.
type Payments struct {
	Ledger    *Ledger        // with accounts and warnings, and without edges
	List      []Payment      // in the order of the files
	Endpoints []Endpoint     // by number
	Kinds     []string       // the first is empty, and also stands for all beyond the limit
	Currency  string         // empty without that column
	In, Out   []fixed.Amount // by account of the bank: all that it received, own funds included, and paid
	Warnings  []string       // about days, counts and dates that were passed over
}

// Nobody returns the number that stands for all unnamed accounts.
func (p *Payments) Nobody() uint32 { return uint32(len(p.Ledger.Accounts)) }

// Payments reads the accounts and transactions as [Files.Read] does with [Rules.Reconcile], and
// also the optional columns day, count and date. It keeps each row, in 40 bytes.
func (f Files) Payments(bank string) (*Payments, error) {
	r := newReader(Rules{Reconcile: true}, bank, []string{bank}, firstBatch)
	r.addList(false)
	if err := r.accounts(f.Accounts, open); err != nil {
		return nil, err
	}
	if err := r.transactions(f.Transactions, open); err != nil {
		return nil, err
	}
	_, final := r.orders()
	return r.list.finish(final), nil
}

// TakePayments removes the payments from an itemized ledger, whose files are as prepare writes them.
// It returns the rows that [Files.Payments] gives, between accounts in the same order, or nil if the
// files must be read for that. It is exported for riskprop's own commands.
func (l *Ledger) TakePayments() *Payments {
	p := l.Payments
	l.Payments = nil
	if !l.learnable {
		return nil
	}
	p.List = slices.DeleteFunc(p.List, func(row Payment) bool {
		return row.To == p.Nobody() && strings.EqualFold(p.Kinds[row.Kind], Withdrawal)
	})
	p.In, p.Out = nil, nil // the sums include the withdrawals
	return p
}

// ReadAccounts returns a ledger with only the accounts. It is exported for riskprop's own commands.
func ReadAccounts(accounts Input, bank string) (*Ledger, error) {
	r := newReader(Rules{Reconcile: true}, bank, []string{bank}, firstBatch)
	r.addList(false)
	if err := r.accounts(accounts, open); err != nil {
		return nil, err
	}
	_, final := r.orders()
	return r.list.finish(final).Ledger, nil
}

// Itemized returns the payments of the ledger. If it was read without [Rules.Itemize], its edges
// stand in for them, which lack the dates and the accounts at banks that do not take part.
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

// grow makes room in In and Out for the accounts read so far, which a reader numbers from 1.
func (p *Payments) grow() {
	missing := len(p.Ledger.Accounts) + 1 - len(p.In)
	p.In = append(p.In, make([]fixed.Amount, missing)...)
	p.Out = append(p.Out, make([]fixed.Amount, missing)...)
}

// Below exactAmount, an amount has at most 50 bits, so its float64 gives back its ten-thousandths.
const exactAmount = 1e11

// append adds a row. Unless it is huge, its amount reaches In and Out only with [Payments.addUp].
func (p *Payments) append(row Payment, amount fixed.Amount) {
	row.Amount = amount.Float()
	p.List = append(p.List, row)
	if row.Amount >= exactAmount {
		p.grow()
		p.transfer(row.From, row.To, amount)
	}
}

// addUp completes In and Out. In a loop of their own, the cache misses of these sums overlap.
func (p *Payments) addUp() {
	p.grow()
	for _, row := range p.List {
		if row.Amount < exactAmount {
			p.transfer(row.From, row.To, fixed.Units(uint64(row.Amount*10_000+0.5)))
		}
	}
}

func (p *Payments) transfer(from, to uint32, amount fixed.Amount) {
	if int(to) < len(p.In) {
		p.In[to] = p.In[to].Add(amount)
	}
	if int(from) < len(p.Out) && from != to {
		p.Out[from] = p.Out[from].Add(amount)
	}
}

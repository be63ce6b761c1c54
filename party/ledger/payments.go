package ledger

import (
	"math"

	"riskprop/crypto/fixed"
)

// paymentColumns are the columns that only [Payments] have. Other readers pass over them in
// silence, whatever they hold.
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

	kinds map[string]uint16
	// lenient is set for a ledger that has been accepted: nothing that it ignores may be an error.
	lenient bool
}

// Nobody returns the number that stands for all unnamed accounts.
func (p *Payments) Nobody() uint32 { return uint32(len(p.Ledger.Accounts)) }

// Payments reads the accounts and transactions as [Files.Read] does with [Rules.Reconcile], and
// also the optional columns day, count and date. It keeps each row, in 40 bytes.
func (f Files) Payments(bank string) (*Payments, error) {
	p := new(Payments)
	if err := p.read(f, newReader(Rules{Reconcile: true}, bank, []string{bank}), open, open); err != nil {
		return nil, err
	}
	return p, nil
}

// itemize reads the files of a ledger again, with the openers that accepted them.
func (l *Ledger) itemize(f Files, accounts, transactions opener) error {
	l.Payments = &Payments{lenient: true}
	r := newReader(Rules{Reconcile: l.Rules.Reconcile}, l.Bank, []string{l.Bank})
	err := l.Payments.read(f, r, accounts, transactions)
	l.Warnings = append(l.Warnings, l.Payments.Warnings...)
	return err
}

// Itemized returns the payments of the ledger. If it was read without [Rules.Itemize], its edges
// stand in for them, which lack the dates and the accounts at banks that do not take part.
func (l *Ledger) Itemized() *Payments {
	if l.Payments != nil {
		return l.Payments
	}
	p, endpoints := &Payments{Ledger: &Ledger{Bank: l.Bank, Accounts: l.Accounts}, Kinds: []string{""}}, []Endpoint{{}}
	numbers := map[Endpoint]uint32{{}: 0}
	number := func(e Endpoint) uint32 {
		if _, found := numbers[e]; !found {
			numbers[e], endpoints = uint32(len(endpoints)), append(endpoints, e)
		}
		return numbers[e]
	}
	for _, a := range l.Accounts {
		number(Endpoint{l.Bank, a.ID})
	}
	for _, e := range l.Edges {
		row := Payment{From: number(e.Source), To: number(e.Destination), Count: 1, Period: uint16(e.Period), Day: math.NaN()}
		p.append(row, e.Amount)
	}
	p.renumber(endpoints)
	return p
}

func (p *Payments) read(f Files, r *reader, accounts, transactions opener) error {
	p.Ledger, p.Kinds, p.kinds, r.payments = r.ledger, []string{""}, map[string]uint16{"": 0}, p
	if err := r.accounts(f.Accounts, accounts); err != nil {
		return err
	}
	if err := r.transactions(f.Transactions, transactions); err != nil {
		return err
	}
	p.Currency = r.currency
	p.renumber(r.endpoints)
	return nil
}

// renumber replaces the numbers of a reader, whose endpoints are given, by the final ones.
func (p *Payments) renumber(endpoints []Endpoint) {
	scored := p.Nobody()
	order, rank := sorted(len(endpoints), func(a, b uint32) int {
		if ownA, ownB := 0 < a && a <= scored, 0 < b && b <= scored; ownA && !ownB {
			return -1
		} else if ownB && !ownA {
			return 1
		}
		return endpoints[a].Compare(endpoints[b])
	})
	for i, row := range p.List {
		p.List[i].From, p.List[i].To = rank[row.From], rank[row.To]
	}
	p.grow()
	p.Endpoints, p.In, p.Out = pick(endpoints, order), pick(p.In, order[:scored]), pick(p.Out, order[:scored])
}

// pick returns the elements at some indices.
func pick[T any](list []T, indices []uint32) []T {
	picked := make([]T, len(indices))
	for i, at := range indices {
		picked[i] = list[at]
	}
	return picked
}

// grow makes room in In and Out for the accounts read so far, which a reader numbers from 1.
func (p *Payments) grow() {
	missing := len(p.Ledger.Accounts) + 1 - len(p.In)
	p.In, p.Out = append(p.In, make([]fixed.Amount, missing)...), append(p.Out, make([]fixed.Amount, missing)...)
}

func (p *Payments) append(row Payment, amount fixed.Amount) {
	p.grow()
	if int(row.To) < len(p.In) {
		p.In[row.To] = p.In[row.To].Add(amount)
	}
	if int(row.From) < len(p.Out) && row.From != row.To {
		p.Out[row.From] = p.Out[row.From].Add(amount)
	}
	row.Amount = amount.Float()
	p.List = append(p.List, row)
}

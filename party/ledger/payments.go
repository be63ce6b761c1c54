package ledger

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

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
	p, endpoints := &Payments{Ledger: &Ledger{Bank: l.Bank, Accounts: l.Accounts}}, []Endpoint{{}}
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
		p.append(Payment{From: number(e.Source), To: number(e.Destination), Count: 1, Period: uint16(e.Period), Day: math.NaN()}, e.Amount)
	}
	p.renumber(endpoints)
	return p
}

func (p *Payments) read(f Files, r *reader, accounts, transactions opener) error {
	p.Ledger, p.kinds, r.payments = r.ledger, map[string]uint16{"": 0}, p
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

func (p *Payments) isLenient() bool { return p != nil && p.lenient }

// excuse turns the error of a row that the ledger has skipped into a warning. P may be nil.
func (p *Payments) excuse(t *Table, err error) error {
	if err != nil && p.isLenient() {
		p.doubt(t, "a payment that counts in no score cannot be read, and is missing from the amounts: correct its amount and accounts")
		return nil
	}
	return err
}

// open opens the transactions with the further columns, or without them if p is nil.
func (p *Payments) open(f File, open opener) (*Table, error) {
	if p == nil {
		return openTransactions(f, open)
	}
	t, err := openTransactions(f, open, paymentColumns()...)
	if err != nil && p.lenient {
		p.Warnings = append(p.Warnings, fmt.Sprintf("%v; until then, the report has no days or dates", err))
		return openTransactions(f, open)
	}
	if err == nil && !t.strict() { // a stray quote in a column that is passed over must not cost the row
		needed := date
		if p.lenient {
			needed = day
		}
		t.reader.Use(t.Field[:needed]...)
	}
	return t, err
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
	p.Kinds = make([]string, max(1, len(p.kinds)))
	for name, number := range p.kinds {
		p.Kinds[number] = name
	}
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

// add adds the current row of the accounts or of the transactions.
func (p *Payments) add(t *Table, s sum) error {
	row := Payment{From: s.source, To: s.destination, Count: 1, Period: s.period, Day: math.NaN()}
	given := func(column int) bool { // own funds need none of them
		return column < len(t.Columns) && t.Has(column) && (s.source != s.destination || t.Text(column) != "")
	}
	var errDay, errCount error
	if given(day) {
		row.Day, errDay = t.day()
	}
	if given(count) {
		row.Count, errCount = t.count()
	}
	if err := cmp.Or(errDay, errCount); err != nil && !p.lenient {
		return err
	} else if err != nil {
		p.doubt(t, "a day or count that is no plain number is not shown in the report: write it as in 12.5")
	}
	if given(date) && t.Text(date) != "" {
		if row.Date = parseDate(t.Text(date)); row.Date == 0 {
			p.doubt(t, "a date in another form than 2026-11-03 is not shown in the report: write it so")
		}
	}
	if given(kind) {
		row.Kind = p.kind(t.Text(kind))
	}
	p.append(row, s.amount)
	return nil
}

// doubt adds a warning about the current row, unless an earlier row had the same.
func (p *Payments) doubt(t *Table, text string) {
	if !slices.ContainsFunc(p.Warnings, func(w string) bool { return strings.HasSuffix(w, text) }) {
		p.Warnings = append(p.Warnings, fmt.Sprintf("%s:%d: %s", t.Name, t.Line(0), text))
	}
}

func (p *Payments) kind(name string) uint16 {
	if _, found := p.kinds[name]; !found && len(p.kinds) < maxKinds {
		p.kinds[strings.Clone(name)] = uint16(len(p.kinds))
	}
	return p.kinds[name]
}

// Withdrawal is the kind of a row without a destination: cash that an account has paid out.
const Withdrawal = "withdrawal"

// withdraw reads such a row. It counts in no score and no feature, so only reports keep it.
func (r *reader) withdraw(t *Table, when int) error {
	if !strings.EqualFold(t.Text(kind), Withdrawal) {
		return t.errorf(destinationBank, "the name of a bank is missing; for cash that was paid out, write %s in the column kind", Withdrawal)
	}
	if !r.payments.isLenient() {
		return nil
	}
	source, err := r.endpoint(t, sourceID, sourceBank)
	if err != nil || !source.scored {
		return err
	}
	money, err := t.money(amount, r.currency)
	if err != nil {
		return err
	}
	return r.payments.add(t, sum{source: source.number, period: uint16(when), amount: money})
}

package analysis

import (
	"cmp"
	"math"
	"slices"
	"time"

	"riskprop/party/cases"
	"riskprop/party/ledger"
)

// book has the bank's single payments by account. Accounts are numbers of [ledger.Payments].
type book struct {
	*ledger.Payments
	accounts []*Account // by own account; nil without a score
	rows     [][]uint32 // by own account: indices in List
	reach    []int32    // by account: how many own accounts deal with it
	dated    bool       // some rows have a date, so the column day does not give the time
	timed    bool       // some rows have a date or a day
	periods  bool       // there are several
}

func newBook(r *Result) *book {
	p := r.ledger.Payments
	b := &book{Payments: p, accounts: make([]*Account, p.Nobody()), rows: make([][]uint32, p.Nobody()),
		reach: make([]int32, len(p.Endpoints))}
	for i, a := range r.Accounts {
		b.accounts[b.number(a.ID)] = &r.Accounts[i]
	}
	for i, row := range p.List {
		if row.From < p.Nobody() {
			b.rows[row.From] = append(b.rows[row.From], uint32(i))
		}
		if row.To < p.Nobody() && row.To != row.From {
			b.rows[row.To] = append(b.rows[row.To], uint32(i))
		}
		b.dated = b.dated || row.Date != 0
		b.timed = b.timed || !math.IsNaN(b.day(row))
		b.periods = b.periods || row.Period > 0
	}
	counted := make([]uint32, len(p.Endpoints)) // by account: the last own account in its reach, plus 1
	for account := range p.Nobody() {
		for _, i := range b.rows[account] {
			if other := otherSide(p.List[i], account); other != account && counted[other] != account+1 {
				counted[other] = account + 1
				b.reach[other]++
			}
		}
	}
	return b
}

// number returns that of an account that the bank has.
func (b *book) number(id string) uint32 {
	at, _ := b.Ledger.Index(id)
	return uint32(at)
}

// otherSide returns the counterparty of an account in a row. For own funds it is the account.
func otherSide(row ledger.Payment, account uint32) uint32 {
	if row.To == account {
		return row.From
	}
	return row.To
}

// of returns the rows of some own accounts in the order of time, and otherwise of the files.
func (b *book) of(accounts ...uint32) []ledger.Payment {
	var indices []uint32
	for _, account := range accounts {
		indices = append(indices, b.rows[account]...)
	}
	slices.Sort(indices)
	var list []ledger.Payment
	for _, i := range slices.Compact(indices) {
		list = append(list, b.List[i])
	}
	slices.SortStableFunc(list, byTime)
	return list
}

func byTime(a, b ledger.Payment) int {
	return cmp.Or(cmp.Compare(a.Date, b.Date), cmp.Compare(a.Day, b.Day), cmp.Compare(a.Period, b.Period))
}

// day returns the whole day of a row, counted from any start, or NaN.
func (b *book) day(row ledger.Payment) float64 {
	if !b.dated {
		return math.Floor(row.Day)
	}
	if row.Date == 0 {
		return math.NaN()
	}
	date := time.Date(int(row.Date/10000), time.Month(row.Date/100%100), int(row.Date%100), 0, 0, 0, 0, time.UTC)
	return float64(date.Unix() / 86400)
}

func (b *book) flow(row ledger.Payment) cases.Flow { return cases.Single(b.Payments, row, b.periods) }

// between returns what an own account received from some other accounts, and what it paid to them.
func (b *book) between(account uint32, others endpoints) (received, paid cases.Flow) {
	for _, i := range b.rows[account] {
		if row := b.List[i]; others[b.Endpoints[row.From]] {
			received.Add(b.flow(row))
		} else if others[b.Endpoints[row.To]] {
			paid.Add(b.flow(row))
		}
	}
	return received, paid
}

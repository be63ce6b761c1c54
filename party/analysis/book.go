package analysis

import (
	"cmp"
	"math"
	"slices"
	"time"

	"riskprop/party/cases"
	"riskprop/party/internal/behaviour"
	"riskprop/party/ledger"
)

// book has the bank's single payments by account. Accounts are numbers of [ledger.Payments].
type book struct {
	*ledger.Payments
	accounts []*Account // by own account; nil without a score
	rows     [][]uint32 // by own account: indices in List
	reach    []uint32   // by account: how many own accounts deal with it
	dated    bool       // some rows have a date, so the column day does not give the time
	timed    bool       // some rows have a date or a day
	periods  bool       // there are several
}

func newBook(r *Result) *book {
	p := r.ledger.Payments
	b := &book{Payments: p, accounts: make([]*Account, p.Nobody()), rows: make([][]uint32, p.Nobody()),
		reach: make([]uint32, len(p.Endpoints))}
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

func byAmount(a, b ledger.Payment) int { return cmp.Compare(a.Amount, b.Amount) }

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

// maybeSum reports whether a row can stand for several payments, as undated own funds do.
func (b *book) maybeSum(row ledger.Payment) bool { return row.Count != 1 || math.IsNaN(b.day(row)) }

func (b *book) flow(row ledger.Payment) cases.Flow { return cases.Single(b.Payments, row, b.periods) }

// during returns the time of some rows as the end of a sentence. It is empty unless all have one.
func (b *book) during(rows ...ledger.Payment) string {
	var sum cases.Flow
	for _, row := range rows {
		if b.timed && math.IsNaN(b.day(row)) {
			return ""
		}
		sum.Add(b.flow(row))
	}
	switch first, last := sum.When.First(), sum.When.Last(); {
	case first == "":
		return ""
	case first != last:
		return " between " + first + " and " + last
	case b.timed:
		return " on " + first
	default:
		return " in " + first
	}
}

func (b *book) widelyUsed(account uint32) bool {
	return account != b.Nobody() && behaviour.WidelyUsed(b.reach[account], b.Nobody())
}

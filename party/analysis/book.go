package analysis

import (
	"cmp"
	"math"
	"slices"
	"time"

	"riskprop/party/analysis/internal/cases"
	"riskprop/party/internal/behaviour"
	"riskprop/party/ledger"
	"riskprop/party/parallel"
)

// book indexes the bank's individual payments by account, using the account numbers of
// [ledger.Payments].
type book struct {
	*ledger.Payments
	accounts []*Account      // our accounts by number; nil for those without a score
	rows     parallel.Groups // each account's payments, as indices in List
	wide     []uint32        // sorted numbers of the accounts that satisfy behaviour.WidelyUsed
	dated    bool            // some rows have a date, so dates are used instead of the day column
	timed    bool            // some rows have a date or a day
	periods  bool            // the data covers more than one period
}

func newBook(r *Result) *book {
	p := r.ledger.Payments
	b := &book{Payments: p, accounts: make([]*Account, p.Nobody())}
	for i := range r.Accounts {
		b.accounts[r.Accounts[i].number] = &r.Accounts[i]
	}
	b.rows = parallel.Group(len(p.List), uint32(len(p.Endpoints)), func(i int) (from, to uint32) {
		return p.List[i].From, p.List[i].To
	})
	b.dated = b.anyRow(func(row ledger.Payment) bool { return row.Date != 0 })
	b.timed = b.dated || b.anyRow(func(row ledger.Payment) bool { return !math.IsNaN(row.Day) })
	b.periods = b.anyRow(func(row ledger.Payment) bool { return row.Period > 0 })
	var busy []uint32
	for account := range uint32(len(p.Endpoints)) {
		if account != p.Nobody() && behaviour.WidelyUsed(uint32(len(b.rows.Of(account))), p.Nobody()) {
			busy = append(busy, account)
		}
	}
	b.wide = slices.Concat(parallel.Map(len(busy), 1, func(from, to int) []uint32 {
		return without(busy[from:to], b.hasSmallReach)
	})...)
	return b
}

// anyRow reports whether has(row) is true for any payment row.
func (b *book) anyRow(has func(ledger.Payment) bool) bool {
	found := parallel.Map(len(b.List), 16*stride, func(from, to int) bool {
		return slices.ContainsFunc(b.List[from:to], has)
	})
	return slices.Contains(found, true)
}

// hasSmallReach reports whether account deals with too few of our accounts to be considered widely
// used.
func (b *book) hasSmallReach(account uint32) bool {
	reach, seen := uint32(0), make([]bool, b.Nobody())
	for _, i := range b.rows.Of(account) {
		if other := otherSide(b.List[i], account); other < b.Nobody() && other != account && !seen[other] {
			seen[other] = true
			reach++
		}
		if behaviour.WidelyUsed(reach, b.Nobody()) {
			return false
		}
	}
	return true
}

// active reports whether account has any payments.
func (b *book) active(account uint32) bool { return len(b.rows.Of(account)) > 0 }

// number returns the account number for id, which must be one of the bank's accounts.
func (b *book) number(id string) uint32 {
	at, _ := b.Ledger.Index(id)
	return uint32(at)
}

// otherSide returns account's counterparty in row. For own funds, that is account itself.
func otherSide(row ledger.Payment, account uint32) uint32 {
	if row.To == account {
		return row.From
	}
	return row.To
}

// rowsOf returns the payments of the given accounts, sorted by time and then in file order.
func (b *book) rowsOf(accounts ...uint32) []ledger.Payment {
	var indices []uint32
	for _, account := range accounts {
		indices = append(indices, b.rows.Of(account)...)
	}
	slices.Sort(indices)
	return b.inOrder(slices.Compact(indices))
}

// inOrder returns the payments at the given ascending indices, stably sorted by time.
func (b *book) inOrder(indices []uint32) []ledger.Payment {
	list := slices.Grow([]ledger.Payment(nil), len(indices))
	for _, i := range indices {
		list = append(list, b.List[i])
	}
	slices.SortStableFunc(list, byTime)
	return list
}

func byAmount(a, b ledger.Payment) int { return cmp.Compare(a.Amount, b.Amount) }

func byTime(a, b ledger.Payment) int {
	if a.Date != b.Date {
		return cmp.Compare(a.Date, b.Date)
	}
	return cmp.Or(cmp.Compare(a.Day, b.Day), cmp.Compare(a.Period, b.Period))
}

// day returns row's time in whole days since an arbitrary epoch, or NaN if unknown.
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

// maybeSum reports whether row may be the total of several payments. It returns true for any
// undated row, such as an account's own funds.
func (b *book) maybeSum(row ledger.Payment) bool { return row.Count != 1 || math.IsNaN(b.day(row)) }

func (b *book) flow(row ledger.Payment) cases.Flow { return cases.Single(b.Payments, row, b.periods) }

// during formats the time span of rows as a phrase such as " on X" or " between X and Y". It
// returns "" if any row has no time.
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
	_, found := slices.BinarySearch(b.wide, account)
	return found
}

func (b *book) widelyUsedEndpoint(e ledger.Endpoint) bool {
	return slices.ContainsFunc(b.wide, func(account uint32) bool { return b.Endpoints[account] == e })
}

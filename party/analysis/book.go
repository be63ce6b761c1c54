package analysis

import (
	"cmp"
	"math"
	"slices"
	"time"

	"riskprop/party/cases"
	"riskprop/party/internal/behaviour"
	"riskprop/party/ledger"
	"riskprop/party/parallel"
)

// book has the bank's single payments by account. Accounts are numbers of [ledger.Payments].
type book struct {
	*ledger.Payments
	accounts []*Account      // by own account; nil without a score
	rows     parallel.Groups // by account: indices in List
	wide     []uint32        // the widely used accounts, ascending
	dated    bool            // some rows have a date, so the column day does not give the time
	timed    bool            // some rows have a date or a day
	periods  bool            // there are several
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
	b.dated = b.some(func(row ledger.Payment) bool { return row.Date != 0 })
	b.timed = b.dated || b.some(func(row ledger.Payment) bool { return !math.IsNaN(row.Day) })
	b.periods = b.some(func(row ledger.Payment) bool { return row.Period > 0 })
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

// some reports whether any row has a property.
func (b *book) some(has func(ledger.Payment) bool) bool {
	found := parallel.Map(len(b.List), 16*stride, func(from, to int) bool {
		return slices.ContainsFunc(b.List[from:to], has)
	})
	return slices.Contains(found, true)
}

// hasSmallReach reports whether too few own accounts deal with an account to make it widely used.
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

// active reports whether an account has any row.
func (b *book) active(account uint32) bool { return len(b.rows.Of(account)) > 0 }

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
		indices = append(indices, b.rows.Of(account)...)
	}
	slices.Sort(indices)
	return b.inOrder(slices.Compact(indices))
}

// inOrder returns the rows at some ascending indices, in the order of time.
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
	_, found := slices.BinarySearch(b.wide, account)
	return found
}

func (b *book) widelyUsedEndpoint(e ledger.Endpoint) bool {
	return slices.ContainsFunc(b.wide, func(account uint32) bool { return b.Endpoints[account] == e })
}

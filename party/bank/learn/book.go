package learn

import (
	"cmp"
	"slices"
	"sync/atomic"

	"riskprop/party/internal/behaviour"
	"riskprop/party/ledger"
	"riskprop/party/parallel"
)

// Payment directions, relative to an account.
const (
	in = iota
	out
)

// flow is either one transaction row or an edge, which sums all of an account's rows with one
// counterparty in one direction.
type flow struct {
	other  uint32
	count  float32
	amount float64
	time   float64 // days or periods since the start of the data; NaN for own funds whose day is missing
}

// meanAmount returns the mean amount per payment.
func (f flow) meanAmount() float64 { return f.amount / float64(f.count) }

// account holds an account's payments by direction, sorted by counterparty. Own funds, such as cash
// deposits, appear as incoming payments from the account itself.
type account struct {
	number uint32
	flows  [2][]flow
}

// book holds a bank's payments, grouped by account.
type book struct {
	clock
	pages []page
	// nobody is the account index that represents all unnamed counterparties. It equals the bank's
	// account count.
	nobody uint32
	reach  []uint32 // for each counterparty, the number of the bank's accounts that it deals with
}

// page holds the payments of a batch of accounts.
type page struct {
	flows []flow
	// starts holds each account's two offsets into flows: the start of its incoming payments, then
	// of its outgoing ones. The last element is len(flows).
	starts []int
}

// newBook groups the payments in p by account. It sets p.List to nil.
func newBook(p *ledger.Payments) *book {
	b := &book{clock: newClock(p.List), nobody: p.Nobody(), reach: make([]uint32, len(p.Endpoints))}
	list := p.List
	p.List = nil
	rows := parallel.Group(len(list), b.nobody, func(i int) (uint32, uint32) { return list[i].From, list[i].To })
	b.pages = parallel.Map(int(b.nobody), batch, func(from, to int) page {
		return b.newPage(list, rows, uint32(from), uint32(to))
	})
	parallel.Ranges(int(b.nobody), batch, b.addReach)
	return b
}

// newPage builds the page for accounts in [from, to). rows gives the indices in list of each
// account's payments.
func (b *book) newPage(list []ledger.Payment, rows parallel.Groups, from, to uint32) page {
	size := 0
	for number := from; number < to; number++ {
		size += len(rows.Of(number))
	}
	flows, starts := make([]flow, size), make([]int, 1, 2*(to-from)+1)
	for number := from; number < to; number++ {
		start := starts[len(starts)-1]
		end := start + len(rows.Of(number))
		incoming, outgoing := start, end // fill the range from both ends
		for _, i := range rows.Of(number) {
			if p := list[i]; p.To == number {
				flows[incoming] = flow{p.From, float32(p.Count), p.Amount, b.when(p)}
				incoming++
			} else {
				outgoing--
				flows[outgoing] = flow{p.To, float32(p.Count), p.Amount, b.when(p)}
			}
		}
		parallel.Sort(flows[start:incoming], byCounterparty)
		parallel.Sort(flows[outgoing:end], byCounterparty)
		starts = append(starts, incoming, end)
	}
	return page{flows, starts}
}

// addReach increments b.reach once for each distinct counterparty of each account in [from, to).
func (b *book) addReach(from, to int) {
	var others []uint32
	for i := from; i < to; i++ {
		others = others[:0]
		for _, flows := range b.account(i).flows {
			for _, f := range flows {
				others = append(others, f.other)
			}
		}
		slices.Sort(others)
		for _, other := range slices.Compact(others) {
			atomic.AddUint32(&b.reach[other], 1)
		}
	}
}

// byCounterparty orders flows by counterparty. It breaks ties on all other fields, so that
// floating-point sums do not depend on the input order.
func byCounterparty(a, b flow) int {
	if a.other != b.other {
		return cmp.Compare(a.other, b.other)
	}
	return cmp.Or(cmp.Compare(a.time, b.time), cmp.Compare(a.amount, b.amount), cmp.Compare(a.count, b.count))
}

func (b *book) account(i int) account {
	p := b.pages[i/batch]
	at := p.starts[2*(i%batch):]
	return account{uint32(i), [2][]flow{in: p.flows[at[0]:at[1]], out: p.flows[at[1]:at[2]]}}
}

// isMass reports whether the given counterparty is unnamed or deals with many of the bank's
// accounts, as a card processor does. Payments with such "mass" counterparties are counted
// separately because they would dominate the features.
func (b *book) isMass(other uint32) bool {
	return other == b.nobody || behaviour.WidelyUsed(b.reach[other], b.nobody)
}

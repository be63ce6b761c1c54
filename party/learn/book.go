package learn

import (
	"cmp"
	"slices"
	"sync/atomic"

	"riskprop/party/internal/behaviour"
	"riskprop/party/ledger"
	"riskprop/party/parallel"
)

// The directions of a payment, as an account sees it.
const (
	in = iota
	out
)

// flow is a row of payments or, as an edge, the sum of all with one counterparty in one direction.
type flow struct {
	other  uint32
	count  float32
	amount float64
	time   float64 // from 0 to the span; NaN for own funds without a day
}

// each returns the mean amount of the payments.
func (f flow) each() float64 { return f.amount / float64(f.count) }

// account has the payments of an account by direction, sorted by counterparty. Its own funds come
// from itself.
type account struct {
	number uint32
	flows  [2][]flow
}

// book has the payments of all accounts of a bank.
type book struct {
	clock
	pages  []page
	nobody uint32
	reach  []uint32 // by counterparty: how many accounts of the bank pay it or are paid by it
}

// page has the payments of a batch of accounts.
type page struct {
	flows  []flow
	starts []int // by account and direction, and one more
}

// newBook uses up the list of payments.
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

// newPage returns the page of a range of accounts, given the rows of each in a list.
func (b *book) newPage(list []ledger.Payment, rows parallel.Groups, from, to uint32) page {
	size := 0
	for number := from; number < to; number++ {
		size += len(rows.Of(number))
	}
	flows, starts := make([]flow, size), make([]int, 1, 2*(to-from)+1)
	for number := from; number < to; number++ {
		start := starts[len(starts)-1]
		end := start + len(rows.Of(number))
		incoming, outgoing := start, end // they grow towards each other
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

// addReach counts a range of accounts in the reach of their counterparties.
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

// byCounterparty is a total order, so that no sum depends on the order of the rows.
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

// isMass reports whether a counterparty is unnamed or widely used. Its payments would drown all
// others.
func (b *book) isMass(other uint32) bool {
	return other == b.nobody || behaviour.WidelyUsed(b.reach[other], b.nobody)
}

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
	list   []ledger.Payment
	rows   parallel.Groups // by account: indices in list
	nobody uint32
	reach  []uint32 // by counterparty: how many accounts of the bank pay it or are paid by it
}

func newBook(p *ledger.Payments) *book {
	b := &book{clock: newClock(p.List), list: p.List, nobody: p.Nobody(), reach: make([]uint32, len(p.Endpoints))}
	b.rows = parallel.Group(len(b.list), b.nobody, func(i int) (uint32, uint32) { return b.list[i].From, b.list[i].To })
	parallel.Ranges(int(b.nobody), batch, func(from, to int) {
		var others []uint32
		for number := uint32(from); number < uint32(to); number++ {
			others = others[:0]
			for _, i := range b.rows.Of(number) {
				others = append(others, b.list[i].From+b.list[i].To-number)
			}
			slices.Sort(others)
			for _, other := range slices.Compact(others) {
				atomic.AddUint32(&b.reach[other], 1)
			}
		}
	})
	return b
}

// byCounterparty is a total order, so that no sum depends on the order of the rows.
func byCounterparty(a, b flow) int {
	if a.other != b.other {
		return cmp.Compare(a.other, b.other)
	}
	return cmp.Or(cmp.Compare(a.time, b.time), cmp.Compare(a.amount, b.amount), cmp.Compare(a.count, b.count))
}

// load fills an account, and reuses its memory.
func (b *book) load(a *account, number uint32) {
	a.number = number
	a.flows = [2][]flow{a.flows[in][:0], a.flows[out][:0]}
	for _, i := range b.rows.Of(number) {
		p := b.list[i]
		direction, other := in, p.From
		if p.To != number {
			direction, other = out, p.To
		}
		a.flows[direction] = append(a.flows[direction], flow{other, float32(p.Count), p.Amount, b.when(p)})
	}
	for _, flows := range a.flows {
		slices.SortFunc(flows, byCounterparty)
	}
}

// isMass reports whether a counterparty is unnamed or widely used. Its payments would drown all
// others.
func (b *book) isMass(other uint32) bool {
	return other == b.nobody || behaviour.WidelyUsed(b.reach[other], b.nobody)
}

package learn

import (
	"cmp"
	"slices"

	"riskprop/party/internal/behaviour"
	"riskprop/party/ledger"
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
	flows  [2][]flow
	starts [2][]int // by account, and one more
	nobody uint32
	reach  []uint32 // by counterparty: how many accounts of the bank pay it or are paid by it
}

// newBook uses up the list of payments.
func newBook(p *ledger.Payments) *book {
	accounts := len(p.Ledger.Accounts)
	b := &book{clock: newClock(p.List), nobody: p.Nobody(), reach: make([]uint32, len(p.Endpoints))}
	for direction := range b.flows {
		sides := func(p ledger.Payment) (own, other uint32, counts bool) {
			if direction == in {
				return p.To, p.From, p.To < b.nobody
			}
			return p.From, p.To, p.From < b.nobody && p.From != p.To
		}
		starts := make([]int, accounts+1)
		for _, p := range p.List {
			if own, _, counts := sides(p); counts {
				starts[own]++
			}
		}
		for i := range accounts {
			starts[i+1] += starts[i]
		}
		flows := make([]flow, starts[accounts])
		for _, p := range p.List {
			if own, other, counts := sides(p); counts {
				starts[own]--
				flows[starts[own]] = flow{other, float32(p.Count), p.Amount, b.when(p)}
			}
		}
		b.flows[direction], b.starts[direction] = flows, starts
	}
	p.List = nil
	counted := make([]int, len(p.Endpoints)) // by counterparty: the last account in its reach, plus 1
	for i := range accounts {
		for _, flows := range b.account(i).flows {
			slices.SortFunc(flows, byCounterparty)
			for _, f := range flows {
				if counted[f.other] != i+1 {
					counted[f.other] = i + 1
					b.reach[f.other]++
				}
			}
		}
	}
	return b
}

// byCounterparty is a total order, so that no sum depends on the order of the rows.
func byCounterparty(a, b flow) int {
	if a.other != b.other {
		return cmp.Compare(a.other, b.other)
	}
	return cmp.Or(cmp.Compare(a.time, b.time), cmp.Compare(a.amount, b.amount), cmp.Compare(a.count, b.count))
}

func (b *book) account(i int) account {
	a := account{number: uint32(i)}
	for direction, starts := range b.starts {
		a.flows[direction] = b.flows[direction][starts[i]:starts[i+1]]
	}
	return a
}

// isMass reports whether a counterparty is unnamed or widely used. Its payments would drown all
// others.
func (b *book) isMass(other uint32) bool {
	return other == b.nobody || behaviour.WidelyUsed(b.reach[other], b.nobody)
}

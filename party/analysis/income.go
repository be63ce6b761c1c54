package analysis

import (
	"cmp"
	"fmt"
	"slices"

	"riskprop/party/ledger"
	"riskprop/party/parallel"
)

// income is what an account has received.
type income struct {
	total   float64
	own     float64 // of it, from the account itself
	outside float64 // from banks that do not take part
	payers  []payer // all others, the largest first

	unconfirmed float64 // of what the payers have paid
}

// payer is an account that has paid another one.
type payer struct {
	ledger.Endpoint
	amount      float64
	unconfirmed bool // its bank does not list the payments
}

// incomeOf returns the income from some edges that end at one account. For unconfirmed, see [Run].
func incomeOf(l *ledger.Ledger, unconfirmed []int, edges []uint32) *income {
	in := &income{payers: make([]payer, 0, len(edges))}
	for _, i := range edges {
		e := l.Entry(int(i))
		amount := e.Amount.Float()
		in.total += amount
		switch {
		case e.Source == e.Destination:
			in.own += amount
		case e.FromOutside():
			in.outside += amount
		default:
			_, found := slices.BinarySearch(unconfirmed, int(i))
			in.payers = append(in.payers, payer{e.Source, amount, found})
			if found {
				in.unconfirmed += amount
			}
		}
	}
	in.payers = addUp(in.payers)
	return in
}

// inbound lists, for each account of a compact ledger, the edges that count as its income.
type inbound struct {
	offsets []uint32
	edges   []uint32
}

// inboundOf takes the edges of so many periods.
func inboundOf(l *ledger.Ledger, periods int) inbound {
	end, _ := l.Period(periods)
	counted := parallel.Collect(end, stride, func(from, to int, add func(uint32)) {
		for i := from; i < to; i++ {
			if e := l.Entry(i); e.Destination.Bank == l.Bank && !e.LeftOut {
				add(uint32(i))
			}
		}
	})
	in := inbound{make([]uint32, len(l.Accounts)+2), make([]uint32, len(counted))}
	for _, i := range counted {
		_, account := l.Numbers(int(i))
		in.offsets[account+2]++
	}
	for i := range len(l.Accounts) {
		in.offsets[i+2] += in.offsets[i+1]
	}
	for _, i := range counted { // moves the start of each account to its end
		_, account := l.Numbers(int(i))
		in.edges[in.offsets[account+1]] = i
		in.offsets[account+1]++
	}
	return in
}

// of returns those of an account, ascending.
func (in inbound) of(account int) []uint32 {
	return in.edges[in.offsets[account]:in.offsets[account+1]]
}

// addUp adds up what each payer has paid in several periods, and puts the largest first.
func addUp(payers []payer) []payer {
	slices.SortStableFunc(payers, func(a, b payer) int { return a.Compare(b.Endpoint) })
	sums := payers[:0]
	for _, p := range payers {
		if last := len(sums) - 1; last >= 0 && sums[last].Endpoint == p.Endpoint {
			sums[last].amount += p.amount
			sums[last].unconfirmed = sums[last].unconfirmed && p.unconfirmed
			continue
		}
		sums = append(sums, p)
	}
	slices.SortStableFunc(sums, func(a, b payer) int { return cmp.Compare(b.amount, a.amount) })
	return sums
}

// foreignPayees counts, by own account, the accounts at other banks that send it their scores
// though they have not paid it. Only the neighbourhood method has any, and it has one period.
func foreignPayees(l *ledger.Ledger, unconfirmed []int) []int {
	counts := make([]int, len(l.Accounts))
	if !l.Rules.Neighbourhood {
		return counts
	}
	l = l.Without(unconfirmed)
	in := inboundOf(l, 1)
	payer := func(edge uint32, payee ledger.Endpoint) int { return l.Entry(int(edge)).Source.Compare(payee) }
	for _, account := range parallel.Collect(l.Len(), stride, func(from, to int, add func(uint32)) {
		for i := from; i < to; i++ {
			if e := l.Entry(i); e.Destination.Bank != l.Bank && !e.LeftOut {
				account, _ := l.Numbers(i)
				if _, pays := slices.BinarySearchFunc(in.of(account), e.Destination, payer); !pays {
					add(uint32(account))
				}
			}
		}
	}) {
		counts[account]++
	}
	return counts
}

// unconfirmedText says how much of the account's income the paying banks do not list.
func (a Account) unconfirmedText() string {
	return fmt.Sprintf("Of its income, %.2f (%s) is unconfirmed by the payer's bank and counts with a score of 0.",
		a.Unconfirmed, percent(a.Unconfirmed/a.Income))
}

// payers returns who has paid an account by some edges, with amounts: the largest, up to a number,
// and all others together.
func (r *Result) payers(edges []uint32, most int) []Payer {
	in := incomeOf(r.ledger, r.Run.Unconfirmed, edges)
	shown := listed(len(in.payers), most)
	var list []Payer
	rest := 0.0
	for i, p := range in.payers {
		if i >= shown {
			rest += p.amount
			continue
		}
		list = append(list,
			Payer{Kind: "account", Name: p.ID, Bank: p.Bank, Amount: p.amount, Unconfirmed: p.unconfirmed})
	}
	sums := []Payer{
		{Kind: "others", Name: fmt.Sprintf("%d more", len(in.payers)-shown), Bank: "various", Amount: rest},
		{Kind: "own_funds", Name: "own funds", Bank: r.Run.Bank, Amount: in.own},
		{Kind: "outside", Name: "all payers", Bank: "outside", Amount: in.outside},
	}
	list = append(list, slices.DeleteFunc(sums, func(p Payer) bool { return p.Amount <= 0 })...)
	for i := range list {
		list[i].Share = list[i].Amount / in.total
	}
	return list
}

// listed returns how many payers to list if there is room for most, and a line for the rest: one
// more takes no more room than to say so.
func listed(payers, most int) int {
	if payers == most+1 {
		return payers
	}
	return min(payers, most)
}

// Payer is a source of an account's income.
type Payer struct {
	Kind        string  `json:"kind"` // "account", or a sum: "others", "own_funds" or "outside"
	Name        string  `json:"name"` // the id of an account, or words for a sum
	Bank        string  `json:"bank"`
	Amount      float64 `json:"amount"`
	Share       float64 `json:"share"`                 // of all income, from 0 to 1
	Unconfirmed bool    `json:"unconfirmed,omitempty"` // its bank does not list the payments
}

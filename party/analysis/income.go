package analysis

import (
	"cmp"
	"fmt"
	"slices"

	"riskprop/party/ledger"
)

// isIncome reports whether an edge counts as income of an account of the bank.
func isIncome(l *ledger.Ledger, e ledger.Edge) bool {
	return e.Destination.Bank == l.Bank && !e.LeftOut
}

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

// incomes returns the income of the bank's accounts by id, from those edges for which counts
// returns true. For unconfirmed, see [Run].
func incomes(l *ledger.Ledger, unconfirmed []int, counts func(ledger.Edge) bool) map[string]*income {
	all := make(map[string]*income)
	for i, e := range l.Edges {
		if !isIncome(l, e) || !counts(e) {
			continue
		}
		in, amount := all[e.Destination.ID], e.Amount.Float()
		if in == nil {
			in = new(income)
			all[e.Destination.ID] = in
		}
		in.total += amount
		switch {
		case e.Source == e.Destination:
			in.own += amount
		case e.FromOutside():
			in.outside += amount
		default:
			_, found := slices.BinarySearch(unconfirmed, i)
			in.payers = append(in.payers, payer{e.Source, amount, found})
			if found {
				in.unconfirmed += amount
			}
		}
	}
	for _, in := range all {
		in.payers = addUp(in.payers)
	}
	return all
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
func foreignPayees(l *ledger.Ledger, unconfirmed []int) map[string]int {
	if !l.Rules.Neighbourhood {
		return nil
	}
	counts, payers := make(map[string]int), make(map[[2]ledger.Endpoint]bool)
	edges := l.Without(unconfirmed).Edges
	for _, e := range edges {
		if isIncome(l, e) && l.Peer(e) != l.Bank {
			payers[[2]ledger.Endpoint{e.Destination, e.Source}] = true
		}
	}
	for _, e := range edges {
		if e.Destination.Bank != l.Bank && !e.LeftOut && !payers[[2]ledger.Endpoint{e.Source, e.Destination}] {
			counts[e.Source.ID]++
		}
	}
	return counts
}

// unconfirmedText says how much of the account's income the paying banks do not list.
func (a Account) unconfirmedText() string {
	return fmt.Sprintf("Of its income, %.2f (%s) is unconfirmed by the payer's bank and counts with a score of 0.",
		a.Unconfirmed, percent(a.Unconfirmed/a.Income))
}

// payers returns who has paid an account in the periods before end, with amounts: the largest, up
// to a number, and all others together.
func (r *Result) payers(id string, begin, end, most int) []Payer {
	in := incomes(r.ledger, r.Run.Unconfirmed, func(e ledger.Edge) bool {
		return e.Period >= begin && e.Period < end && e.Destination.ID == id
	})[id]
	if in == nil {
		return nil
	}
	shown := listed(len(in.payers), most)
	var list []Payer
	rest := 0.0
	for i, p := range in.payers {
		if i >= shown {
			rest += p.amount
			continue
		}
		list = append(list, Payer{Kind: "account", Name: p.ID, Bank: p.Bank, Amount: p.amount, Unconfirmed: p.unconfirmed})
	}
	if rest > 0 {
		list = append(list, Payer{Kind: "others", Name: fmt.Sprintf("%d more", len(in.payers)-shown), Bank: "various", Amount: rest})
	}
	if in.own > 0 {
		list = append(list, Payer{Kind: "own_funds", Name: "own funds", Bank: r.Run.Bank, Amount: in.own})
	}
	if in.outside > 0 {
		list = append(list, Payer{Kind: "outside", Name: "all payers", Bank: "outside", Amount: in.outside})
	}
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

package analysis

import (
	"cmp"
	"fmt"
	"slices"

	"riskprop/party/human"
)

// income breaks down the money that an account received.
type income struct {
	total   float64
	own     float64 // own funds, such as cash deposits
	outside float64 // amount from non-participating banks
	payers  []payer // paying accounts at participating banks, sorted by endpoint number

	unconfirmed float64 // amount not confirmed by the payers' banks
}

// payer is an account that has paid another one.
type payer struct {
	number, edge int // the payer's endpoint number (see [ledger.Ledger.Numbers]) and first edge index
	amount       float64
	unconfirmed  bool // whether the payer's bank does not list the payments
}

// income totals the money that account received along the given edges. It reuses buffer for the
// result's payers slice.
func (n *network) income(account int, edges []uint32, buffer []payer) income {
	in := income{payers: buffer[:0]}
	for _, i := range edges {
		from, to := n.Numbers(int(i))
		if to != account || int(i) >= n.end {
			continue
		}
		amount, _ := n.Amount(int(i))
		in.total += amount
		switch from {
		case account:
			in.own += amount
		case len(n.Accounts):
			in.outside += amount
		default:
			p := payer{from, int(i), amount, n.isUnconfirmed(int(i))}
			in.payers = append(in.payers, p)
			if p.unconfirmed {
				in.unconfirmed += amount
			}
		}
	}
	in.payers = mergePayers(in.payers)
	return in
}

// mergePayers combines each payer's per-period entries into one, in place.
func mergePayers(payers []payer) []payer {
	slices.SortFunc(payers, func(a, b payer) int { return cmp.Or(a.number-b.number, a.edge-b.edge) })
	sums := payers[:0]
	for _, p := range payers {
		if last := len(sums) - 1; last >= 0 && sums[last].number == p.number {
			sums[last].amount += p.amount
			sums[last].unconfirmed = sums[last].unconfirmed && p.unconfirmed
			continue
		}
		sums = append(sums, p)
	}
	return sums
}

// largestFirst orders payers by amount, then by bank and id.
func (n *network) largestFirst(a, b payer) int {
	if a.amount != b.amount {
		return cmp.Compare(b.amount, a.amount)
	}
	return n.Entry(a.edge).Source.Compare(n.Entry(b.edge).Source)
}

// foreignPayees counts the foreign accounts that account paid but received nothing from. It ignores
// unconfirmed payments. Periods need no handling: payees contribute scores only in the
// neighbourhood method, which has a single period.
func (n *network) foreignPayees(account int, payers []payer) (count int) {
	for _, i := range n.edges.Of(uint32(account)) {
		_, to := n.Numbers(int(i))
		if to < len(n.Accounts) || n.isUnconfirmed(int(i)) {
			continue
		}
		at, pays := slices.BinarySearchFunc(payers, to, func(p payer, number int) int { return p.number - number })
		if !pays || payers[at].unconfirmed {
			count++
		}
	}
	return count
}

// unconfirmedText describes how much of a's income the paying banks did not confirm.
func (a Account) unconfirmedText() string {
	return fmt.Sprintf("Of its income, %.2f (%s) is unconfirmed by the payer's bank and is given a score of 0.",
		a.Unconfirmed, human.WholePercent(a.Unconfirmed/a.Income))
}

// payers is like [Result.Payers], but for a single period, whose edge indices are given in edges.
func (r *Result) payers(account int, edges []uint32, limit int) []Payer {
	in := r.network.income(account, edges, nil)
	slices.SortFunc(in.payers, r.network.largestFirst)
	shown := human.Listed(len(in.payers), limit)
	var list []Payer
	rest := 0.0
	for i, p := range in.payers {
		if i >= shown {
			rest += p.amount
			continue
		}
		e := r.ledger.Entry(p.edge).Source
		list = append(list,
			Payer{Kind: "account", Name: e.ID, Bank: e.Bank, Amount: p.amount, Unconfirmed: p.unconfirmed})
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

// Payer is a source of an account's income.
type Payer struct {
	Kind        string  `json:"kind"` // "account", or an aggregate: "others", "own_funds" or "outside"
	Name        string  `json:"name"` // account id, or a label for an aggregate
	Bank        string  `json:"bank"`
	Amount      float64 `json:"amount"`
	Share       float64 `json:"share"`                 // fraction of total income, from 0 to 1
	Unconfirmed bool    `json:"unconfirmed,omitempty"` // whether the payer's bank does not list the payments
}

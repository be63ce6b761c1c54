package infer

import (
	"cmp"
	"fmt"
	"slices"

	"riskprop/crypto/fixed"
	"riskprop/party/ledger"
)

// Chained returns the bank's ledger with a chain of made-up accounts behind each account that one
// foreign source dominates. Each link delays the source's values by an iteration, so the chain
// separates the iterations. No other bank sees these payments, which have the given amount.
func (v *View) Chained(l *ledger.Ledger, amount fixed.Amount) *ledger.Ledger {
	chained := *l
	chained.Accounts, chained.Edges = slices.Clone(l.Accounts), slices.Clone(l.Edges)
	for _, e := range v.dominated() {
		from := ledger.Endpoint{Bank: l.Bank, ID: l.Accounts[e.row].ID}
		for link := 1; link < len(v.mix); link++ {
			to := ledger.Endpoint{Bank: l.Bank, ID: fmt.Sprintf("\x00%d %d", e.row, link)} // no file has such an id
			chained.Accounts = append(chained.Accounts, ledger.Account{ID: to.ID})
			chained.Edges = append(chained.Edges, ledger.Edge{Source: from, Destination: to, Amount: amount})
			from = to
		}
	}
	slices.SortFunc(chained.Accounts, func(a, b ledger.Account) int { return cmp.Compare(a.ID, b.ID) })
	slices.SortFunc(chained.Edges, func(a, b ledger.Edge) int {
		return cmp.Or(a.Destination.Compare(b.Destination), a.Source.Compare(b.Source))
	})
	return &chained
}

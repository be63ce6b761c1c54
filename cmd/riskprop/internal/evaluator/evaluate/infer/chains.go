package infer

import (
	"cmp"
	"fmt"
	"slices"

	"riskprop/crypto/fixed"
	"riskprop/party/ledger"
)

// Chained returns a copy of l with chains of fictitious accounts added. Each account that has a
// dominant source (see [View.Dominant]) pays the given amount along its own chain. Each link delays
// the source's values by one iteration, which lets the bank tell the iterations apart. Other banks
// cannot see these payments.
func (v *View) Chained(l *ledger.Ledger, amount fixed.Amount) *ledger.Ledger {
	chained := *l
	chained.Accounts, chained.Edges = slices.Clone(l.Accounts), slices.Clone(l.Edges)
	for _, e := range v.dominated() {
		from := ledger.Endpoint{Bank: l.Bank, ID: l.Accounts[e.row].ID}
		for link := 1; link < len(v.mix); link++ {
			// The NUL prefix keeps the id distinct from real account ids.
			to := ledger.Endpoint{Bank: l.Bank, ID: fmt.Sprintf("\x00%d %d", e.row, link)}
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

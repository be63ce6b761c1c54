package demo

import (
	"cmp"
	"fmt"
	"slices"

	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/config"
	"riskprop/party/human"
	"riskprop/party/ledger"
	"riskprop/party/propagate/plain"
)

// iterationsShown is the most iterations that showChain prints, so that its table fits in 80
// characters.
const iterationsShown = 7

// showChain shows how risk travels along the laundering chain of the built-in example. The banks
// never decrypt intermediate scores, so it recomputes them from the pooled data.
func showChain(u *ui.UI, ledgers []*ledger.Ledger, p config.Parameters) {
	var accounts []ledger.Account // all banks' accounts, ordered like the scores from [plain.Network.Steps]
	for _, l := range ledgers {
		accounts = append(accounts, l.Accounts...)
	}
	header, steps := scoreColumns(ledgers, p.Deltas())
	t := new(human.Table)
	t.Add(header...)
	for i, at := range followMoney(ledgers, accounts) {
		a := accounts[at]
		row := []string{"→ " + a.ID, fmt.Sprintf("%.2f", a.Score)}
		if i == 0 {
			row[0] = a.ID + ", a money mule"
		}
		for _, values := range steps {
			row = append(row, fmt.Sprintf("%.2f", values[at]))
		}
		t.Add(row...)
	}
	u.Text("\nRisk follows the money (a plaintext illustration that no bank sees):\n" + t.String())
}

// scoreColumns returns the header of showChain's table and its columns of propagated scores. Each
// column holds one score per account.
func scoreColumns(ledgers []*ledger.Ledger, delta []float64) (header []string, columns [][]float64) {
	network := plain.Join(ledgers)
	if ledgers[0].Rules.Neighbourhood { // the neighbourhood method has no intermediate scores to show
		var final []float64
		for _, bank := range network.Propagate(delta, 1) {
			for _, s := range bank.Scores {
				final = append(final, s.Final)
			}
		}
		return []string{"score", "start", "end"}, [][]float64{final}
	}
	header = []string{"first period, by iteration", "start"}
	for scores := range network.Steps(delta[:min(len(delta), iterationsShown)], 1) {
		columns = append(columns, slices.Clone(scores))
		header = append(header, fmt.Sprint(len(columns)))
	}
	return header, columns
}

// followMoney starts at the riskiest account and follows each account's largest first-period
// payment until the chain ends or loops. It returns indexes into accounts, whose IDs must be
// unique.
func followMoney(ledgers []*ledger.Ledger, accounts []ledger.Account) (chain []int) {
	largest := make(map[string]ledger.Edge) // each payer's largest edge
	for _, l := range ledgers {
		for i := range l.Len() {
			e := l.Entry(i)
			if e.Period == 0 && e.Source != e.Destination && e.Amount.Float() > largest[e.Source.ID].Amount.Float() {
				largest[e.Source.ID] = e
			}
		}
	}
	id := slices.MaxFunc(accounts, func(a, b ledger.Account) int { return cmp.Compare(a.Score, b.Score) }).ID
	for {
		at := slices.IndexFunc(accounts, func(a ledger.Account) bool { return a.ID == id })
		if at < 0 || slices.Contains(chain, at) {
			return chain
		}
		chain = append(chain, at)
		id = largest[id].Destination.ID
	}
}

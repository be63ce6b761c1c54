package exampledata

import (
	"math/rand/v2"
	"slices"
)

// TrialMonth returns trial data for three banks, dated in the named month, such as 2026-11. None of
// their accounts ends a day overdrawn. The data is a showcase, not a benchmark: honest customers
// deposit little cash, and the seed is chosen so that every bank has launderers that it would not
// detect from its own data alone.
func TrialMonth(name string) Month {
	const seed = 12
	w := World{change: func(p *parameters) {
		p.CashFirms, p.Cash = 0, longTail{20, 100, 250, 600}
		p.Launderers, p.Ordinary = 20, 30
	}}
	g, err := w.newEconomy(Size{Banks: 3, Accounts: 2400, Seed: seed})
	must(err)
	g.stable = rng{rand.New(rand.NewPCG(seed, 3))}
	g.addOrdinaryPayments()
	g.launder()
	g.coverOverdrafts()
	g.finish()
	m, err := g.exportMonth(name, Layout{Periods: 1, Days: true})
	must(err)
	return m
}

// coverOverdrafts ensures that no account at a participating bank ends a day overdrawn. An account
// receives a transfer from a non-participating bank on the day of its first overdraft. The transfer
// covers the account's largest overdraft of the month.
func (g *economy) coverOverdrafts() {
	change := make([][days]int, len(g.accounts))
	for _, c := range g.cash {
		change[c.to][c.day] += c.cents
	}
	for _, p := range g.payments {
		change[p.from][p.day] -= p.cents
		change[p.to][p.day] += p.cents
	}
	for i, a := range g.accounts {
		balances := change[i][:]
		for day := 1; day < days; day++ {
			balances[day] += balances[day-1]
		}
		first := slices.IndexFunc(balances, func(cents int) bool { return cents < 0 })
		if first >= 0 && a.bank < len(g.banks) {
			const round = 100_00
			g.pay(private, first, g.outsider(), i, (round-1-slices.Min(balances))/round*round)
		}
	}
}

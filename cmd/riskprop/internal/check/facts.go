package check

import (
	"cmp"
	"slices"

	"riskprop/party/ledger"
)

// facts are what there is to say about the data of a bank.
type facts struct {
	bank        string
	accounts    int
	scored      int // with an initial score above 0
	withIncome  int
	edges       int // transactions, added up by accounts and period
	periods     int
	counts      ledger.Counts
	warnings    []string
	own, inside float64 // income: own funds, and from accounts of the bank itself
	outside     float64 // from banks that do not take part
	peers       []peer  // the other banks that take part, those that pay most first
	sent        int     // encrypted scores that others need in an iteration of every period
	payers      [4]int  // accounts by the number of their payers at other banks
	manyPayers  int     // accounts with more
	sources     *ledger.Sources
	ledger      *ledger.Ledger
}

// peer is another bank.
type peer struct {
	name   string
	income float64 // that it pays to accounts of the bank
	edges  int     // in both directions
}

// factsOf counts what is in a ledger that has all that can count.
func factsOf(l *ledger.Ledger) *facts {
	f := &facts{bank: l.Bank, accounts: len(l.Accounts), edges: len(l.Edges), periods: l.Periods(),
		counts: l.Counts, warnings: l.Warnings, ledger: l}
	for _, a := range l.Accounts {
		if a.Score > 0 {
			f.scored++
		}
	}
	peers, income := make(map[string]*peer), make(map[string]bool)
	for _, e := range l.Edges {
		other := l.Peer(e)
		if other != l.Bank {
			if peers[other] == nil {
				peers[other] = &peer{name: other}
			}
			peers[other].edges++ // one that is left out is compared as well
		}
		if e.LeftOut {
			continue
		}
		amount := e.Amount.Float()
		if e.Destination.Bank == l.Bank {
			income[e.Destination.ID] = true
		}
		switch {
		case e.FromOutside():
			f.outside += amount
		case e.Source == e.Destination:
			f.own += amount
		case e.Source.Bank == e.Destination.Bank:
			f.inside += amount
		case e.Destination.Bank == l.Bank:
			peers[other].income += amount
		}
	}
	for _, p := range peers {
		f.peers = append(f.peers, *p)
	}
	slices.SortFunc(f.peers, func(a, b peer) int { return cmp.Or(cmp.Compare(b.income, a.income), cmp.Compare(a.name, b.name)) })
	f.withIncome = len(income)
	f.countPayers(l)
	return f
}

// countPayers counts the accounts by their payers at other banks, and the scores that other banks
// need.
func (f *facts) countPayers(l *ledger.Ledger) {
	type sending struct {
		period int
		source string
		bank   string
	}
	sent := make(map[sending]bool)
	for _, e := range l.Edges {
		if !e.LeftOut && e.Source.Bank == l.Bank && e.Destination.Bank != l.Bank {
			sent[sending{e.Period, e.Source.ID, e.Destination.Bank}] = true
		}
	}
	f.sent = len(sent)
	f.sources = l.Sources(slices.Values(l.Edges), len(f.payers))
	for account := range l.Accounts {
		if n := f.sources.Payers(account); n < len(f.payers) {
			f.payers[n]++
		} else {
			f.manyPayers++
		}
	}
}

// withheld returns how many accounts would not learn their scores with min_sources.
func (f *facts) withheld(minSources int, t terms) int {
	n, sources := 0, f.sources
	if minSources > len(f.payers) { // these have not counted so far
		sources = f.ledger.Sources(slices.Values(f.ledger.Edges), minSources)
	}
	for _, withheld := range sources.Withheld(minSources, int(t.Periods), len(t.Delta)) {
		if withheld {
			n++
		}
	}
	return n
}

// addMargin adds the margin to the edges with each peer: it has tags too, and max_edges counts it.
func (f *facts) addMargin(t terms) {
	margin := make(map[string]int)
	for _, e := range f.ledger.Margin {
		if e.Period < int(t.Periods) {
			margin[f.ledger.Peer(e)]++
		}
	}
	for i, p := range f.peers {
		f.peers[i].edges += margin[p.name]
	}
}

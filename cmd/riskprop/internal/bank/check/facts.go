package check

import (
	"cmp"
	"slices"

	"riskprop/party/ledger"
	"riskprop/party/parallel"
	"riskprop/party/plain"
)

// facts are what there is to say about the data of a bank, and its part of the JSON object.
type facts struct {
	Bank       string        `json:"bank"`
	Accounts   int           `json:"accounts"`
	Scored     int           `json:"accounts_with_score"` // an initial one above 0
	WithIncome int           `json:"accounts_with_income"`
	Edges      int           `json:"transactions"` // added up by accounts and period
	Periods    int           `json:"periods"`
	Own        float64       `json:"income_own_funds"`
	Inside     float64       `json:"income_own_bank"`
	Outside    float64       `json:"income_outside"`             // from banks that do not take part
	Peers      []peer        `json:"peers"`                      // the other banks that take part, those that pay most first
	Payers     [most + 1]int `json:"accounts_by_foreign_payers"` // the last: with most or more
	Withheld   map[int]int   `json:"withheld_by_min_sources"`
	Opened     int           `json:"opened,omitempty"` // with open_share: the accounts among which the two above count
	Budget     int           `json:"alert_budget,omitempty"`
	Small      int           `json:"edges_below_min_amount,omitempty"`
	Cost       runCost       `json:"cost"`
	Warnings   []string      `json:"warnings,omitempty"`

	terms    int            // of all weighted sums in an iteration of the neighbourhood method
	sent     int            // encrypted scores that others need in an iteration of every period
	received int            // those that this bank needs
	sources  map[string]int // by bank, also this one: its accounts whose scores this bank needs
	counts   ledger.Counts
}

// most is the number of payers at other banks from which accounts are not told apart.
const most = 4

// peer is another bank.
type peer struct {
	Name   string  `json:"bank"`
	Income float64 `json:"income"` // that it pays to accounts of the bank
	Edges  int     `json:"edges"`  // in both directions
}

// factsOf counts what is in a ledger that has all that can count.
func factsOf(l *ledger.Ledger, t terms) *facts {
	l = l.Compact()
	f := &facts{Bank: l.Bank, Accounts: len(l.Accounts), Edges: l.Len(), Periods: l.Periods(),
		Peers: []peer{}, Small: l.Counts.Small, Warnings: l.Warnings, counts: l.Counts}
	for _, a := range l.Accounts {
		if a.Score > 0 {
			f.Scored++
		}
	}
	parallel.Do(func() { f.countPayers(l, t) }, func() { f.countIncome(l, t) }, func() { f.countArcs(l) })
	f.Budget = t.Budget(f.Accounts)
	f.Cost = f.cost(t, t.keyBits())
	return f
}

// countIncome adds up the money and the edges by their origin.
func (f *facts) countIncome(l *ledger.Ledger, t terms) {
	peers, income := make(map[string]*peer), make([]bool, len(l.Accounts))
	for i, e := range l.All() {
		other := l.Peer(e)
		if other != l.Bank {
			if peers[other] == nil {
				peers[other] = &peer{Name: other}
			}
			peers[other].Edges++ // one that is left out is compared as well
		}
		if t.Neighbourhood && !l.Feeds(e) { // own funds or money from outside, which the session does not read
			f.Edges--
		}
		if e.LeftOut {
			continue
		}
		amount := e.Amount.Float()
		if _, to := l.Numbers(i); to < len(income) && !income[to] {
			income[to] = true
			f.WithIncome++
		}
		switch {
		case e.FromOutside():
			f.Outside += amount
		case e.Source == e.Destination:
			f.Own += amount
		case e.Source.Bank == e.Destination.Bank:
			f.Inside += amount
		case e.Destination.Bank == l.Bank:
			peers[other].Income += amount
		}
	}
	// the margin has tags too, and max_edges counts it
	for _, e := range l.SharedOf(int(t.Periods), l.Len(), l.Entries()) {
		if p := peers[l.Peer(e)]; p != nil {
			p.Edges++
		}
	}
	for _, p := range peers {
		f.Peers = append(f.Peers, *p)
	}
	slices.SortFunc(f.Peers, func(a, b peer) int {
		return cmp.Or(cmp.Compare(b.Income, a.Income), cmp.Compare(a.Name, b.Name))
	})
}

// countArcs counts the scores that the bank sends, gets and adds up, if the others list the same.
func (f *facts) countArcs(l *ledger.Ledger) {
	type sending struct {
		source int
		bank   string
	}
	all := l.Unmatched()
	f.sources = make(map[string]int)
	seen := make([]int, l.Endpoints()) // the last period with the account as a source, plus 1
	for period := range l.Periods() {
		sent := make(map[sending]bool)
		first, end := l.Period(period)
		for arc := range l.ArcsOf(all, first, end) {
			if arc.Destination.Bank != l.Bank {
				sent[sending{arc.From, arc.Destination.Bank}] = true
				continue
			}
			f.terms++
			if arc.FromOutside() || arc.From == arc.To || seen[arc.From] > period {
				continue
			}
			seen[arc.From] = period + 1
			f.sources[arc.Source.Bank]++
			if arc.Source.Bank != l.Bank {
				f.received++
			}
		}
		f.sent += len(sent)
	}
}

// countPayers counts the accounts that are opened by their sources at other banks, and those that
// would not learn their scores with some values of min_sources. Sources are payers and, with the
// neighbourhood method, payees.
func (f *facts) countPayers(l *ledger.Ledger, t terms) {
	var opened []int
	if t.OpenShare > 0 {
		opened, _ = plain.Select(l, t.Opened(f.Accounts))
		f.Opened = len(opened)
	} else {
		for account := range l.Accounts {
			opened = append(opened, account)
		}
	}
	sources := l.MatchedSources(l.Unmatched(), max(most, int(t.MinSources)))
	for _, account := range opened {
		f.Payers[min(most, sources.Payers(account))]++
	}
	f.Withheld = make(map[int]int)
	for _, least := range []int{2, 3, most, max(2, int(t.MinSources))} {
		withheld := sources.Withheld(least, int(t.Periods), t.Iterations())
		f.Withheld[least] = len(slices.DeleteFunc(slices.Clone(opened), func(account int) bool {
			return !withheld[account]
		}))
	}
}

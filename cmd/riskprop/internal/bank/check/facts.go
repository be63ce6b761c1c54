package check

import (
	"cmp"
	"slices"

	"riskprop/party/ledger"
	"riskprop/party/parallel"
	"riskprop/party/propagate/plain"
)

// facts holds the statistics of one bank's data, and is that bank's entry in the JSON report.
type facts struct {
	Bank       string  `json:"bank"`
	Accounts   int     `json:"accounts"`
	Scored     int     `json:"accounts_with_score"` // accounts with a positive initial score
	WithIncome int     `json:"accounts_with_income"`
	Edges      int     `json:"transactions"` // number of edges (payments summed by payer, payee and period)
	Periods    int     `json:"periods"`
	Own        float64 `json:"income_own_funds"`
	Inside     float64 `json:"income_own_bank"`
	Outside    float64 `json:"income_outside"` // income from non-member banks
	Peers      []peer  `json:"peers"`          // other members, by descending Income
	// Payers[n] is the number of accounts with n payers at other banks. The last element covers
	// payerCap or more.
	Payers   [payerCap + 1]int `json:"accounts_by_foreign_payers"`
	Withheld map[int]int       `json:"withheld_by_min_sources"`
	// Opened is the number of accounts whose scores are released under open_share, or 0 if
	// open_share is not set. If it is nonzero, Payers and Withheld cover only these accounts.
	Opened   int      `json:"opened,omitempty"`
	Budget   int      `json:"alert_budget,omitempty"`
	Small    int      `json:"edges_below_min_amount,omitempty"`
	Cost     runCost  `json:"cost,omitzero"` // zero if the session cannot start
	Warnings []string `json:"warnings,omitempty"`

	summands int            // number of terms added up in one iteration of the neighbourhood method
	sent     int            // encrypted scores sent per iteration, summed over all periods
	received int            // encrypted scores received per iteration, summed over all periods
	sources  map[string]int // scores needed from each bank, including this one, summed over all periods
	counts   ledger.Counts
}

// payerCap is the last index of facts.Payers. Accounts with at least this many payers at other
// banks are grouped together.
const payerCap = 4

// peer summarizes the payments exchanged with another member.
type peer struct {
	Name   string  `json:"bank"`
	Income float64 `json:"income"` // total paid from the peer to this bank's accounts
	Edges  int     `json:"edges"`  // number of edges to or from the peer
}

// factsOf computes the statistics of l, which must include own funds and income from non-members.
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
	if t.CanStart() {
		f.Cost = f.cost(t, t.keyBits())
	}
	return f
}

// countIncome totals the bank's income by origin, and counts the edges shared with each peer.
func (f *facts) countIncome(l *ledger.Ledger, t terms) {
	peers, income := make(map[string]*peer), make([]bool, len(l.Accounts))
	for i, e := range l.All() {
		other := l.Peer(e)
		if other != l.Bank {
			if peers[other] == nil {
				peers[other] = &peer{Name: other}
			}
			peers[other].Edges++ // edges excluded from scoring are still matched with the peer
		}
		// The neighbourhood method ignores own funds and income from non-members.
		if t.Neighbourhood && !l.Feeds(e) {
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
	// Payments in the margin (the days just before and after a period) are also matched with the
	// peer's records, so they count towards max_edges.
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

// countArcs counts the scores that the bank sends, receives and sums, assuming that its peers list
// the same edges.
func (f *facts) countArcs(l *ledger.Ledger) {
	type sending struct {
		source int
		bank   string
	}
	all := l.Unmatched()
	f.sources = make(map[string]int)
	seen := make([]int, l.Endpoints()) // seen[a] is p+1 once account a has been counted in period p
	for period := range l.Periods() {
		sent := make(map[sending]bool)
		first, end := l.Period(period)
		for arc := range l.ArcsOf(all, first, end) {
			if arc.Destination.Bank != l.Bank {
				sent[sending{arc.From, arc.Destination.Bank}] = true
				continue
			}
			f.summands++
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

// countPayers fills in f.Opened, f.Payers and f.Withheld. For each account that open_share selects
// (all by default), it counts the payers at other banks. It also counts how many of their scores
// would be withheld at several values of min_sources. With the neighbourhood method, payees count
// as payers too.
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
	sources := l.MatchedSources(l.Unmatched(), max(payerCap, int(t.MinSources)))
	for _, account := range opened {
		f.Payers[min(payerCap, sources.Payers(account))]++
	}
	f.Withheld = make(map[int]int)
	for _, minSources := range []int{2, 3, payerCap, max(2, int(t.MinSources))} {
		withheld := sources.Withheld(minSources, int(t.Periods), t.Iterations())
		f.Withheld[minSources] = len(slices.DeleteFunc(slices.Clone(opened), func(account int) bool {
			return !withheld[account]
		}))
	}
}

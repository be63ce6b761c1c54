// Package plain computes risk propagation in float64 on the ledgers of all banks together. No one
// may hold these in practice, so the banks run the encrypted protocol. Tests and examples compare
// its results with those of this package; they are equal up to rounding.
//
// In every iteration of every period all accounts change at once; PROTOCOL.md, section 3, after
// [vE24]:
//
//	new(a) = (1-δ)·old(a) + δ · Σ amount·old(source) / Σ amount      over a's income in the period
//	new(a) = (1-δ)·old(a)                                            where a has no income
//
// If own funds count ([ledger.Rules]), an account without income keeps its score instead.
//
// Scores carry over from one period to the next. δ starts again with its first value.
package plain

import (
	"cmp"
	"iter"
	"slices"

	"riskprop/party/ledger"
)

// Result holds the scores of one bank.
type Result struct {
	Bank     string
	Scores   []ledger.Score // sorted by account id
	Dropped  []int          // income that the matching removes: indexes of the ledger's edges, ascending
	Matching ledger.Matching
}

// Propagate returns the scores after the given number of periods, in the order of ledgers, which
// must be of different banks and have the same rules. See [Network.Propagate].
func Propagate(ledgers []*ledger.Ledger, delta []float64, periods int) []Result {
	return Join(ledgers).Propagate(delta, periods)
}

// Network is the joint network of some banks. It can be used for any number of propagations.
type Network struct {
	ledgers []*ledger.Ledger
	initial []float64 // scores of all accounts, bank after bank
	periods [][]edge
	dropped [][]int // by ledger; see Result
	matched []ledger.Matching
}

// edge is a payment that counts. Accounts are numbered, bank after bank.
type edge struct {
	source      int // outside: none, with a score of 0
	destination int
	amount      float64
}

const outside = -1

// Join returns the joint network of ledgers, which must be of different banks and have the same
// rules. [ledger.Ledger.Effect] says which edges between two banks count.
func Join(ledgers []*ledger.Ledger) *Network {
	n := &Network{ledgers: ledgers, dropped: make([][]int, len(ledgers)), matched: ledger.Match(ledgers)}
	numbers := make(map[string]map[string]int)
	for _, l := range ledgers {
		own := make(map[string]int, len(l.Accounts))
		for _, a := range l.Accounts {
			own[a.ID] = len(n.initial)
			n.initial = append(n.initial, a.Score)
		}
		numbers[l.Bank] = own
	}
	for i, l := range ledgers {
		for at, e := range l.Edges {
			if e.Destination.Bank != l.Bank || e.LeftOut {
				continue
			}
			from, known := numbers[e.Source.Bank][cmp.Or(n.matched[i].Payers[at], e.Source.ID)]
			switch effect := l.Effect(n.matched[i], at); {
			case e.FromOutside() || effect == ledger.Unconfirmed:
				from = outside
			case !known || effect == ledger.Ignored:
				n.dropped[i] = append(n.dropped[i], at)
				continue
			}
			to := numbers[l.Bank][e.Destination.ID]
			n.add(e.Period, edge{from, to, e.Amount.Float()})
		}
	}
	return n
}

// Alone returns the network of a bank by itself, the local baseline: payers at other banks count
// with a score of 0, like those outside. So do the bank's own, in edges for which muted is true;
// it may be nil.
func Alone(l *ledger.Ledger, muted func(ledger.Edge) bool) *Network {
	own := &ledger.Ledger{Bank: l.Bank, Rules: l.Rules, Accounts: l.Accounts}
	for _, e := range l.Edges {
		if e.Source.Bank != l.Bank || muted != nil && muted(e) {
			e.Source = ledger.Endpoint{}
		}
		if e.Destination.Bank == l.Bank && !e.LeftOut {
			own.Edges = append(own.Edges, e)
		}
	}
	return Join([]*ledger.Ledger{own})
}

func (n *Network) add(period int, e edge) {
	for len(n.periods) <= period {
		n.periods = append(n.periods, nil)
	}
	n.periods[period] = append(n.periods[period], e)
}

// Propagate returns the scores of all banks after the given number of periods, in the order of the
// ledgers. Every period has len(delta) iterations, and delta[i] is δ of iteration i. Edges of later
// periods do not count.
func (n *Network) Propagate(delta []float64, periods int) []Result {
	scores := n.initial
	for step := range n.Steps(delta, periods) {
		scores = step
	}
	results := make([]Result, len(n.ledgers))
	for i, l := range n.ledgers {
		results[i].Bank, results[i].Dropped, results[i].Matching = l.Bank, n.dropped[i], n.matched[i]
		results[i].Scores = slices.Grow(results[i].Scores, len(l.Accounts))
		for j, a := range l.Accounts {
			results[i].Scores = append(results[i].Scores, ledger.Score{ID: a.ID, Initial: a.Score, Final: scores[j]})
		}
		scores = scores[len(l.Accounts):]
	}
	return results
}

// Steps yields the scores of all accounts, bank after bank, after each iteration of
// [Network.Propagate]. The next iteration overwrites the slice.
func (n *Network) Steps(delta []float64, periods int) iter.Seq[[]float64] {
	return func(yield func([]float64) bool) {
		scores, sums := slices.Clone(n.initial), make([]sum, len(n.initial))
		for period := range periods {
			var edges []edge
			if period < len(n.periods) {
				edges = n.periods[period]
			}
			for _, d := range delta {
				n.step(scores, sums, edges, d)
				if !yield(scores) {
					return
				}
			}
		}
	}
}

// sum is the numerator and denominator of an account's weighted mean.
type sum struct{ risk, total float64 }

// step runs one iteration over the edges of a period. The sums are zero before and after. With own
// funds it touches only accounts with income, so that sparse periods are cheap.
func (n *Network) step(scores []float64, sums []sum, edges []edge, delta float64) {
	for _, e := range edges {
		sums[e.destination].total += e.amount
		if e.source != outside {
			sums[e.destination].risk += e.amount * scores[e.source]
		}
	}
	if len(scores) > 0 && !n.ledgers[0].Rules.OwnFunds {
		for a := range scores {
			if sums[a].total == 0 {
				scores[a] *= 1 - delta
			}
		}
	}
	for _, e := range edges {
		if a := e.destination; sums[a].total > 0 {
			scores[a], sums[a] = (1-delta)*scores[a]+delta*sums[a].risk/sums[a].total, sum{}
		}
	}
}

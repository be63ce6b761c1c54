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
	"slices"

	"riskprop/crypto/fixed"
	"riskprop/party/ledger"
)

// Result holds the scores of one bank.
type Result struct {
	Bank    string
	Scores  []ledger.Score // sorted by account id
	Dropped []int          // income that the paying bank does not list alike, or leaves out: indexes of the ledger's edges, ascending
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
}

// edge is a payment that counts. Accounts are numbered, bank after bank.
type edge struct {
	source      int // outside: none, with a score of 0
	destination int
	amount      float64
}

const outside = -1

// Join returns the joint network of ledgers, which must be of different banks and have the same
// rules. An edge between two banks counts only if both list it with the same amount, and if the
// source has a score at its bank. So the edges from banks without a ledger do not count.
func Join(ledgers []*ledger.Ledger) *Network {
	n := &Network{ledgers: ledgers, dropped: make([][]int, len(ledgers))}
	numbers := make(map[string]map[string]int)
	for _, l := range ledgers {
		own := make(map[string]int, len(l.Accounts))
		for _, a := range l.Accounts {
			own[a.ID] = len(n.initial)
			n.initial = append(n.initial, a.Score)
		}
		numbers[l.Bank] = own
	}
	sent := make(map[place]fixed.Amount) // to other banks
	for _, l := range ledgers {
		for _, e := range l.Edges {
			if e.Source.Bank != l.Bank || e.Destination.Bank == l.Bank || e.LeftOut {
				continue
			}
			if to, known := numbers[e.Destination.Bank][e.Destination.ID]; known {
				sent[place{e.Period, numbers[l.Bank][e.Source.ID], to}] = e.Amount
			}
		}
	}
	for i, l := range ledgers {
		for at, e := range l.Edges {
			if e.Destination.Bank != l.Bank || e.LeftOut {
				continue
			}
			from, to := outside, numbers[l.Bank][e.Destination.ID]
			if !e.FromOutside() {
				var known bool
				from, known = numbers[e.Source.Bank][e.Source.ID]
				if !known || e.Source.Bank != l.Bank && sent[place{e.Period, from, to}] != e.Amount {
					n.dropped[i] = append(n.dropped[i], at)
					continue
				}
			}
			n.add(e.Period, edge{from, to, e.Amount.Float()})
		}
	}
	return n
}

// place is where an edge is in a network.
type place struct{ period, source, destination int }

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
	for period := range periods {
		var edges []edge
		if period < len(n.periods) {
			edges = n.periods[period]
		}
		for _, d := range delta {
			scores = n.step(scores, edges, d)
		}
	}
	results := make([]Result, len(n.ledgers))
	for i, l := range n.ledgers {
		results[i].Bank, results[i].Dropped = l.Bank, n.dropped[i]
		results[i].Scores = slices.Grow(results[i].Scores, len(l.Accounts))
		for j, a := range l.Accounts {
			results[i].Scores = append(results[i].Scores, ledger.Score{ID: a.ID, Initial: a.Score, Final: scores[j]})
		}
		scores = scores[len(l.Accounts):]
	}
	return results
}

// step returns the scores after one iteration over the edges of a period.
func (n *Network) step(old []float64, edges []edge, delta float64) []float64 {
	risk, total := make([]float64, len(old)), make([]float64, len(old))
	for _, e := range edges {
		total[e.destination] += e.amount
		if e.source != outside {
			risk[e.destination] += e.amount * old[e.source]
		}
	}
	scores := make([]float64, len(old))
	for a, x := range old {
		switch {
		case total[a] > 0:
			scores[a] = (1-delta)*x + delta*risk[a]/total[a]
		case n.ledgers[0].Rules.OwnFunds:
			scores[a] = x
		default:
			scores[a] = (1 - delta) * x
		}
	}
	return scores
}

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
//
// If the rules select the neighbourhood method, the same step runs twice over both directions of
// each edge, with other weights, and gives g = U(q + Uq); docs/model.md.
//
// Without noise, results have the same bits on every processor: open_share selects accounts by
// them, and an audit repeats that. So products are converted, which prevents fused multiply-adds.
//
// This package is exported for riskprop's own commands. Programs should use
// [riskprop/party/riskprop].
package plain

import (
	"cmp"
	"slices"

	"riskprop/crypto/fixed"
	"riskprop/crypto/ladder"
	"riskprop/party/ledger"
	"riskprop/party/parallel"
	"riskprop/schema"
)

// Result holds the scores of one bank.
type Result struct {
	Bank     string
	Scores   []ledger.Score // sorted by account id
	Dropped  []int          // income that the matching removes: indexes of the ledger's edges, ascending
	Matching ledger.Matching

	// Ranges say what the flags of Options.AlertShare tell the bank about each account's alert value,
	// in units of 2^-[ladder.Fraction]; see [ledger.Rules.AlertScale]. They are nil without that option.
	Ranges []ladder.Range
}

// Propagate returns the scores after the given number of periods, in the order of ledgers, which
// must be of different banks and have the same rules. See [Network.Propagate].
func Propagate(ledgers []*ledger.Ledger, delta []float64, periods int) []Result {
	return Join(ledgers).Propagate(delta, periods)
}

// Options are the parameters of a propagation, apart from the rules of the ledgers.
type Options struct {
	// Every period has len(Delta) iterations, and Delta[i] is δ of iteration i. Edges of later
	// periods do not count. The neighbourhood method ignores both.
	Delta   []float64
	Periods int

	Noise     float64 // σ of the noise on the scores that leave a bank; PROTOCOL.md, section 3.8
	Seed      uint64  // of the noise
	OpenShare float64 // of each bank's accounts; 0: all. See [Select]

	// AlertShare is the share of each bank's accounts that can get a joint score, as in protocol 6;
	// 0: all. It excludes Noise and OpenShare.
	AlertShare float64
}

// Propagate is [Network.Run] without noise, and with all accounts opened.
func (n *Network) Propagate(delta []float64, periods int) []Result {
	return n.Run(Options{Delta: delta, Periods: periods})
}

// Run returns the scores of all banks, in the order of the ledgers.
func (n *Network) Run(o Options) []Result {
	values := n.last(o)
	results := make([]Result, len(n.ledgers))
	for i, l := range n.ledgers {
		r := Result{Bank: l.Bank, Dropped: n.dropped[i], Matching: n.matched[i]}
		r.Scores = slices.Grow(r.Scores, len(l.Accounts))
		matched := l.Without(r.Dropped)
		if n.banks != nil { // the network of a bank by itself begins with the whole scores
			for j, private := range Private(matched, o) {
				values[j] += private
			}
		}
		hubs := matched.Hubs()
		for j, a := range l.Accounts {
			values[j] = hubs.Damp(j, values[j])
			r.Scores = append(r.Scores, l.Rules.Score(a, values[j]))
		}
		if 0 < o.OpenShare && o.OpenShare < 1 {
			count := schema.PropagateManifest{OpenShare: fixed.Millionths(o.OpenShare)}.Opened(len(l.Accounts))
			opened, closed := Select(matched, count)
			for _, j := range opened {
				closed[j] = r.Scores[j]
			}
			r.Scores = closed
		}
		if o.AlertShare > 0 {
			r.keepAlerts(l, values, o)
		}
		results[i] = r
		values = values[len(l.Accounts):]
	}
	return results
}

// last returns the values after the last iteration, in a new slice.
func (n *Network) last(o Options) (values []float64) {
	for step := range n.Values(o) {
		values = step
	}
	if values == nil {
		return slices.Clone(n.initial)
	}
	return values
}

// Closed returns the score that each account has if it stays closed: what the bank computes [Alone].
func Closed(l *ledger.Ledger, o Options) []ledger.Score {
	scores := Alone(l, nil).Propagate(o.Delta, o.Periods)[0].Scores
	for i := range scores {
		scores[i].Local = true
	}
	return scores
}

// Select returns the count accounts that rank first alone by the neighbourhood method, as ascending
// indexes; of equal ones it takes the first. It also returns the score that each account has if it
// stays closed.
func Select(l *ledger.Ledger, count int) (opened []int, closed []ledger.Score) {
	closed = Closed(l, Options{})
	opened = make([]int, len(closed))
	for i := range closed {
		opened[i] = i
	}
	parallel.Sort(opened, func(a, b int) int { return cmp.Or(cmp.Compare(closed[b].Final, closed[a].Final), a-b) })
	opened = opened[:min(count, len(opened))]
	slices.Sort(opened)
	return opened, closed
}

// Package plain computes risk propagation in the clear, in float64, on the ledgers of all banks
// together. In practice no one may hold all the ledgers, so the banks run the encrypted protocol.
// Tests and examples check that the two agree up to rounding.
//
// Each iteration of each period updates all accounts simultaneously (see PROTOCOL.md, section 3,
// which is based on [vE24]):
//
//	new(a) = (1-δ)·old(a) + δ · Σ amount·old(source) / Σ amount      over a's income in the period
//	new(a) = (1-δ)·old(a)                                            where a has no income
//
// If [ledger.Rules.OwnFunds] is set, an account without income keeps its score instead.
//
// Scores carry over from one period to the next, while the sequence of δ values restarts.
//
// If the rules select the neighbourhood method, the same step runs twice over both directions of
// each edge, with different weights. The result is g = U(q + Uq), where q holds the initial scores
// and U is the normalized weight matrix; see docs/model.md.
//
// Without noise, results are bit-identical on every processor. This matters because open_share uses
// them to select accounts, and an audit repeats the selection. Products are therefore explicitly
// converted to float64, which prevents fused multiply-adds.
//
// This package is exported for riskprop's own commands. Programs should use
// [riskprop/party/riskprop].
package plain

import (
	"cmp"
	"slices"

	"riskprop/crypto/fixed"
	"riskprop/party/ledger"
	"riskprop/party/parallel"
	"riskprop/schema"
)

// Result holds the scores of one bank.
type Result struct {
	Bank     string
	Scores   []ledger.Score // one score per account, sorted by account id
	Dropped  []int          // ascending ledger indexes of the incoming edges removed by matching
	Matching ledger.Matching

	// Keys holds each account's alert value (see [ledger.Rules.AlertScale]) without the bits that do
	// not affect its rank, so in units of 2^-20. Keys is nil unless Options.AlertShare is set.
	Keys []uint64
}

// Propagate returns one result per ledger, in order, after the given number of periods. The ledgers
// must belong to different banks and have the same rules. See [Network.Propagate].
func Propagate(ledgers []*ledger.Ledger, delta []float64, periods int) []Result {
	return Join(ledgers).Propagate(delta, periods)
}

// Options are the parameters of a propagation, apart from the rules of the ledgers.
type Options struct {
	// Delta holds δ for each iteration of a period. Periods is the number of periods to run; edges
	// in later periods are ignored. The neighbourhood method uses neither field.
	Delta   []float64
	Periods int

	Noise     float64 // σ of the noise added to scores that leave a bank; see PROTOCOL.md, section 3.8
	Seed      uint64  // seed of the noise generator
	OpenShare float64 // fraction of each bank's accounts that get a joint score, or 0 for all; see [Select]

	// AlertShare is the maximum fraction of each bank's accounts that get a joint score, or 0 for
	// no limit. As in protocol 8, the highest-ranked accounts (the alerts) are chosen. AlertShare
	// must not be combined with Noise or OpenShare.
	AlertShare float64
}

// Propagate is like [Network.Run], with no noise and with every account's score released.
func (n *Network) Propagate(delta []float64, periods int) []Result {
	return n.Run(Options{Delta: delta, Periods: periods})
}

// Run returns the scores of all banks, in the order of the ledgers.
func (n *Network) Run(o Options) []Result {
	values := n.finalValues(o)
	results := make([]Result, len(n.ledgers))
	for i, l := range n.ledgers {
		r := Result{Bank: l.Bank, Dropped: n.dropped[i], Matching: n.matched[i]}
		r.Scores = slices.Grow(r.Scores, len(l.Accounts))
		matched := l.Without(r.Dropped)
		if n.banks != nil { // Join omitted the private parts of the initial scores, so add them now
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

// finalValues returns the values after the last iteration, in a new slice.
func (n *Network) finalValues(o Options) (values []float64) {
	for step := range n.Values(o) {
		values = step
	}
	if values == nil {
		return slices.Clone(n.initial)
	}
	return values
}

// Closed returns each account's score on the [Alone] network. It is used for closed accounts, whose
// joint score is not released.
func Closed(l *ledger.Ledger, o Options) []ledger.Score {
	scores := Alone(l, nil).Propagate(o.Delta, o.Periods)[0].Scores
	for i := range scores {
		scores[i].Local = true
	}
	return scores
}

// Select chooses up to count accounts with the highest local scores under the neighbourhood method,
// and returns their indexes in ascending order. Ties go to the lower index. It also returns every
// account's local score; see [Closed].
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

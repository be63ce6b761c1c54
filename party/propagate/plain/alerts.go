package plain

import (
	"cmp"
	"math"

	"riskprop/crypto/fixed"
	"riskprop/crypto/ladder"
	"riskprop/party/ledger"
	"riskprop/party/parallel"
	"riskprop/schema"
)

// keepAlerts selects the bank's alerts, given the propagated value of each account. Alerts keep
// their joint scores in r.Scores, and all other accounts get their local scores. Ties go to the
// lower account index, whereas the encrypted protocol breaks them at random.
func (r *Result) keepAlerts(l *ledger.Ledger, values []float64, o Options) {
	keys, order := make([]uint64, len(l.Accounts)), make([]int, len(l.Accounts))
	for i, a := range l.Accounts {
		base, slope := l.Rules.AlertScale(a)
		keys[i] = uint64(math.Ldexp(max(base+float64(slope*values[i]), 0), ladder.Fraction-ladder.LowestBit))
		order[i] = i
	}
	parallel.Sort(order, func(a, b int) int { return cmp.Or(cmp.Compare(keys[b], keys[a]), a-b) })
	budget := schema.PropagateManifest{AlertShare: fixed.Millionths(o.AlertShare)}.Budget(len(keys))
	scores := Closed(l.Without(r.Dropped), o)
	for _, i := range order[:budget] {
		if keys[i] > 0 { // the encrypted protocol cannot tell a smaller value from 0
			scores[i] = r.Scores[i]
		}
	}
	r.Scores, r.Keys = scores, keys
}

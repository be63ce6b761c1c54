package plain

import (
	"math"

	"riskprop/crypto/fixed"
	"riskprop/crypto/ladder"
	"riskprop/party/ledger"
	"riskprop/schema"
)

// keepAlerts selects the bank's alerts, given the propagated value of each account. Alerts keep
// their joint scores in r.Scores, and all other accounts get their local scores. Ties go to the
// lower account index, whereas the encrypted protocol breaks them at random.
func (r *Result) keepAlerts(l *ledger.Ledger, values []float64, o Options) {
	numbers := make([]uint64, len(l.Accounts))
	for i, a := range l.Accounts {
		base, slope := l.Rules.AlertScale(a)
		numbers[i] = uint64(math.Ldexp(max(base+float64(slope*values[i]), 0), ladder.Fraction))
	}
	budget := schema.PropagateManifest{AlertShare: fixed.Millionths(o.AlertShare)}.Budget(len(numbers))
	alerts, ranges := ladder.Select(numbers, budget, l.Rules.AlertBits()+ladder.Fraction)
	scores := Closed(l.Without(r.Dropped), o)
	for _, i := range alerts {
		scores[i] = r.Scores[i]
	}
	r.Scores, r.Ranges = scores, ranges
}

package evaluate

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"

	"gonum.org/v1/gonum/stat"

	"riskprop/cmd/riskprop/internal/evaluator/evaluate/infer"
	"riskprop/crypto/fixed"
	"riskprop/crypto/ladder"
	"riskprop/party/ledger"
	"riskprop/party/propagate/plain"
	"riskprop/schema"
)

// session is a simulated joint propagation. The largest bank is "curious": it tries to infer the
// other banks' scores and to identify the accounts that they have reported.
type session struct {
	ledgers []*ledger.Ledger
	options plain.Options
	network *plain.Network
	results []plain.Result
	curious int
}

// newSession simulates a session. If chains is set, it replaces the curious bank's entry in ledgers
// with a copy that has chains of fake accounts; see [infer.View.Chained].
func newSession(ledgers []*ledger.Ledger, options plain.Options, chains bool) *session {
	s := &session{ledgers: ledgers, options: options}
	for bank, l := range ledgers {
		if len(l.Accounts) > len(ledgers[s.curious].Accounts) {
			s.curious = bank
		}
	}
	if l := ledgers[s.curious]; chains {
		ledgers[s.curious] = view(l, l.Unmatched()).Chained(l, amount(1000))
	}
	s.network = plain.Join(ledgers)
	s.results = s.network.Run(options)
	return s
}

func view(l *ledger.Ledger, m ledger.Matching) *infer.View {
	return infer.NewView(l, m, suggested.Delta, suggested.Iterations)
}

// offset returns the index of bank's first account in the concatenation of all banks' accounts.
func (s *session) offset(bank int) (place int) {
	for _, l := range s.ledgers[:bank] {
		place += len(l.Accounts)
	}
	return place
}

// opened returns the results visible to the curious bank, with values averaged over the given
// number of independently noised runs.
func (s *session) opened(runs int) infer.Opened {
	sigma := s.options.Noise / math.Sqrt(float64(runs))
	o := infer.Opened{Noise: infer.Noise{Common: sigma, Fresh: sigma}}
	for _, score := range s.results[s.curious].Scores {
		o.Values, o.Closed = append(o.Values, 0), append(o.Closed, score.Local)
	}
	for run := range runs {
		options := s.options
		options.Seed += uint64(run) << 32
		var last []float64
		for last = range s.network.Values(options) {
		}
		for i, x := range last[s.offset(s.curious):][:len(o.Values)] {
			if !o.Closed[i] {
				o.Values[i] += x / float64(runs)
			}
		}
	}
	o.Bounds = s.bounds()
	return o
}

// bounds returns an interval for the joint value of each of the curious bank's accounts. The bank
// can deduce these intervals from the selection of alerts under alert_share.
func (s *session) bounds() (bounds []infer.Bound) {
	l, r := s.ledgers[s.curious], s.results[s.curious]
	matched := l.Without(r.Dropped)
	private, hubs := plain.Private(matched, s.options), matched.Hubs()
	for i, known := range keyBounds(r.Keys, s.options) {
		base, slope := l.Rules.AlertScale(l.Accounts[i])
		slope = hubs.Damp(i, slope)
		if private != nil {
			base += slope * private[i]
		}
		value := func(key float64) float64 { return (math.Ldexp(key, ladder.LowestBit-ladder.Fraction) - base) / slope }
		// Accounts that the bank has reported are excluded from alert selection, so they have no
		// upper bound.
		b := infer.Bound{High: math.Inf(1)}
		if slope > 0 {
			b = infer.Bound{Low: value(known.Low), High: value(known.High)}
		}
		bounds = append(bounds, b)
	}
	return bounds
}

// keyBounds simulates the ranking of a bank's keys, and returns the interval in which the bank can
// place each. The bank knows which accounts lie above and below each pivot, and can estimate the
// key of an unreleased pivot from its rank. It is given that key, so that disclosure is not
// understated.
func keyBounds(keys []uint64, o plain.Options) []infer.Bound {
	bounds := slices.Repeat([]infer.Bound{{High: math.MaxUint64}}, len(keys))
	exact := func(a int) infer.Bound { return infer.Bound{Low: float64(keys[a]), High: float64(keys[a] + 1)} }
	order := rand.New(rand.NewPCG(o.Seed, 0)).Perm(len(keys))
	budget := schema.PropagateManifest{AlertShare: fixed.Millionths(o.AlertShare)}.Budget(len(keys))
	r := ladder.NewRanking(len(keys), budget)
	for !r.Done() {
		positions, at := r.Question()
		pivot := order[at]
		bounds[pivot] = exact(pivot)
		r, _ = r.Next(func(i int) bool { // a ranking that reaches its limit is done
			a := order[positions[i]]
			if cmp.Or(cmp.Compare(keys[a], keys[pivot]), pivot-a) > 0 {
				bounds[a].Low = max(bounds[a].Low, bounds[pivot].Low)
				return true
			}
			bounds[a].High = min(bounds[a].High, bounds[pivot].High)
			return false
		})
	}
	for _, position := range r.Chosen {
		bounds[order[position]] = exact(order[position])
	}
	return bounds
}

// measureDisclosure runs the curious bank's inference and records its accuracy in o.
func (s *session) measureDisclosure(o *outcome, runs int, known []labels) {
	l, m := s.ledgers[s.curious], s.results[s.curious].Matching
	v, opened := view(l, m), s.opened(runs)
	const minSamples = 20 // with fewer samples, the recovery rate is mostly noise
	o[dominant] = float64(len(v.Dominant))
	if len(v.Dominant) >= minSamples {
		s.judgeScores(o, v, opened)
	}
	ids, reported := make([]string, len(v.Foreign)), make(map[string]string)
	var launderers []int
	for f, account := range v.Foreign {
		ids[f] = account.Bank + " " + account.ID
		label := known[s.bank(account)][account.ID]
		if label == ledger.Reported {
			reported[ids[f]] = label
		} else if label != "" {
			launderers = append(launderers, f)
		}
	}
	if len(reported) == 0 {
		return
	}
	byAccount, suspected := infer.Suspected(l), make([]float64, len(ids))
	for f, account := range v.Foreign {
		suspected[f] = byAccount[account]
	}
	o[reportsSuspected] = ledger.NewCurve(ranked(ids, suspected), reported).Average()
	o[reportsFound], o[reportsAUC] = 0, 0
	// Keep whichever guess turns out best, to avoid understating disclosure.
	for _, guess := range append(v.Reported(opened, suspected), suspected) {
		o[reportsFound] = max(o[reportsFound], ledger.NewCurve(ranked(ids, guess), reported).Average())
		wins := 0
		for f, id := range ids {
			if reported[id] != "" {
				for _, other := range launderers {
					wins += 1 + cmp.Compare(guess[f], guess[other])
				}
			}
		}
		o[reportsAUC] = max(o[reportsAUC], float64(wins)/float64(2*len(reported)*len(launderers)))
	}
}

func (s *session) bank(account ledger.Endpoint) int {
	return slices.IndexFunc(s.ledgers, func(l *ledger.Ledger) bool { return l.Bank == account.Bank })
}

// judgeScores records in o how accurately the curious bank estimates the scores of the accounts in
// v.Dominant.
func (s *session) judgeScores(o *outcome, v *infer.View, opened infer.Opened) {
	sent, initial, factors := s.truth(v)
	ofDominant := func(estimates []float64) (list []float64) {
		for i, f := range v.Dominant {
			list = append(list, estimates[f]*factors[i])
		}
		return list
	}
	foundSent, foundInitial := v.Scores(opened)
	o[recovered] = infer.Within(minus(ofDominant(foundSent.Likeliest), sent))
	o[initialRecovered] = infer.Within(minus(ofDominant(foundInitial.Likeliest), initial))
	_, o[guessed] = infer.BestGuess(sent)
	_, o[initialGuessed] = infer.BestGuess(initial)
	o[correlation] = stat.Correlation(ofDominant(foundSent.Expected), sent, nil)
	// With alert_share, the bank also learns an interval for each account's value. Estimate again
	// using these intervals, and keep the better result.
	if opened.Bounds != nil {
		bounded := v.Bounded(opened, foundSent)
		o[recovered] = max(o[recovered], infer.Within(minus(ofDominant(bounded.Likeliest), sent)))
		o[correlation] = max(o[correlation], stat.Correlation(ofDominant(bounded.Expected), sent, nil))
	}
}

// truth returns the noise-free sent scores (see [infer.View.Sent]) and initial scores of the
// accounts in v.Dominant.
//
// The neighbourhood method divides each score by the square root of the account's weighted degree,
// which the curious bank must guess. The returned factors cancel the error in that guess. The
// caller multiplies the bank's estimates by them, so that disclosure is not understated.
func (s *session) truth(v *infer.View) (sent, initial, factors []float64) {
	var roots []float64
	before := make([][]float64, 1) // values before each iteration, indexed by iteration and account
	for bank, l := range s.ledgers {
		if l.Rules.Neighbourhood {
			roots = append(roots, view(l, s.results[bank].Matching).Roots...)
		}
		for _, a := range l.Accounts {
			before[0] = append(before[0], a.Sent())
		}
	}
	for values := range s.network.Steps(s.options.Delta, 1) {
		before = append(before, slices.Clone(values))
	}
	for _, f := range v.Dominant {
		bank := s.bank(v.Foreign[f])
		i, _ := s.ledgers[bank].Index(v.Foreign[f].ID)
		i += s.offset(bank)
		var values []float64
		for _, all := range before {
			values = append(values, all[i])
		}
		factor := 1.0
		if roots != nil {
			factor = roots[i] / v.Guessed[f]
		}
		sent = append(sent, v.Sent(values))
		initial = append(initial, values[0])
		factors = append(factors, factor)
	}
	return sent, initial, factors
}

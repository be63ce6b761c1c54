package evaluate

import (
	"math"
	"slices"

	"riskprop/party/bank/learn"
	"riskprop/party/config"
	"riskprop/party/ledger"
	"riskprop/party/propagate/plain"
)

// outcome holds the figures measured for one row on one network. A figure that does not apply is
// NaN.
type outcome [numFigures]float64

// Indexes into an outcome. All but the first two measure how much the largest bank can infer about
// other banks' accounts.
//
// A dominant source is a foreign account that supplies over 80 % of the weight that one of this
// bank's accounts receives from other banks. The source's sent score is a weighted mean of the
// values that it sends.
const (
	alone            = iota // average precision if each bank uses only its own data
	joint                   // average precision of the joint propagation
	dominant                // number of dominant sources
	recovered               // share of dominant sources whose sent score is inferred within infer.Tolerance
	guessed                 // baseline for recovered, using the best constant guess
	correlation             // correlation between the dominant sources' inferred and true sent scores
	initialRecovered        // like recovered, but for initial scores
	initialGuessed          // like guessed, but for initial scores
	reportsFound            // average precision in guessing which foreign accounts were reported
	reportsSuspected        // like reportsFound, but guessing from the bank's own data only
	reportsAUC              // probability that the bank ranks a reported account above an unreported launderer
	numFigures
)

func noOutcome() outcome { return outcome(slices.Repeat([]float64{math.NaN()}, numFigures)) }

// trial is one network on which rows are measured. Its slices are indexed by bank.
type trial struct {
	ledgers []*ledger.Ledger // the banks' ledgers, read with the default rules and merged into one period
	labels  []labels
	model   []*learn.Scoring // local model scores; nil if any bank has no model
	seed    uint64

	hubLimit       uint32
	skipDisclosure bool // do not measure how much the largest bank can infer
}

func newTrial(d *data, seed uint64) *trial {
	t := &trial{labels: d.labels, seed: seed}
	for _, l := range d.Ledgers {
		t.ledgers = append(t.ledgers, l.OnePeriod())
	}
	return t
}

// measure runs the ranking method that r describes and returns its figures.
func (t *trial) measure(r Row) outcome {
	o := noOutcome()
	if r.Scores == "" {
		o[alone] = t.precision(func(bank int) []float64 { return t.list(r.Method, bank) })
		return o
	}
	ledgers := t.prepared(r)
	options := plain.Options{Delta: slices.Repeat([]float64{suggested.Delta}, suggested.Iterations), Periods: 1}
	if r.Limits == (Limits{}) && !r.Chains && r.Runs == 0 {
		o[alone] = t.precision(func(bank int) []float64 {
			return finals(plain.Alone(ledgers[bank], nil).Run(options)[0])
		})
	}
	options.Noise, options.Seed = r.Noise, t.seed
	options.OpenShare, options.AlertShare = r.OpenShare, r.AlertShare
	s := newSession(ledgers, options, r.Chains)
	if !r.Chains && r.Runs == 0 {
		o[joint] = t.precision(func(bank int) []float64 { return finals(s.results[bank]) })
	}
	// Do not measure disclosure if the minimum amount is the only limit. It protects against a bank
	// that probes accounts with tiny payments, and that attack is not simulated.
	onlyMinAmount := !r.MinAmount.IsZero() && r.Limits == Limits{MinAmount: r.MinAmount}
	if !t.skipDisclosure && !onlyMinAmount {
		s.measureDisclosure(&o, max(1, r.Runs), t.labels)
	}
	return o
}

// prepared returns the banks' ledgers with r's rules, minimum amount and initial scores applied.
func (t *trial) prepared(r Row) []*ledger.Ledger {
	ledgers := make([]*ledger.Ledger, len(t.ledgers))
	for bank, l := range t.ledgers {
		l = l.AtLeast(r.MinAmount)
		l.Rules = config.Parameters{Method: r.Method, MinAmount: r.MinAmount, HubLimit: t.hubLimit}.Rules()
		if r.Scores == modelScores {
			sent := t.model[bank].Scores
			if r.Hidden {
				sent = t.model[bank].Sent
			}
			l = rescored(l, t.model[bank].Scores, sent)
		}
		ledgers[bank] = l
	}
	return ledgers
}

// rescored returns a copy of l with new initial scores. sent[i] is the portion of scores[i] that
// propagates to other banks.
func rescored(l *ledger.Ledger, scores, sent []float64) *ledger.Ledger {
	copied := *l
	copied.Accounts = make([]ledger.Account, len(scores))
	for i, a := range l.Accounts {
		copied.Accounts[i] = ledger.Account{ID: a.ID, Score: sent[i]}.Raised(scores[i])
	}
	return &copied
}

func accountIDs(l *ledger.Ledger) (ids []string) {
	for _, a := range l.Accounts {
		ids = append(ids, a.ID)
	}
	return ids
}

func finals(r plain.Result) []float64 {
	list := make([]float64, len(r.Scores))
	for i, s := range r.Scores {
		list[i] = s.Final
	}
	return list
}

// precision returns the average precision when each bank ranks its unreported accounts by
// values(bank). Each bank is weighted by its number of unreported launderers.
func (t *trial) precision(values func(bank int) []float64) float64 {
	sum, sought := 0.0, 0
	for bank, l := range t.ledgers {
		ids := accountIDs(l)
		curve := ledger.NewCurve(ledger.Unreported(ranked(ids, values(bank)), t.labels[bank]), t.labels[bank])
		sum += curve.Average() * float64(len(curve))
		sought += len(curve)
	}
	return sum / float64(sought)
}

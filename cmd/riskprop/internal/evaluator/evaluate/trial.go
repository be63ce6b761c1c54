package evaluate

import (
	"math"
	"slices"

	"riskprop/party/config"
	"riskprop/party/learn"
	"riskprop/party/ledger"
	"riskprop/party/plain"
)

// outcome has the figures of a row on one network. NaN is one that does not apply.
type outcome [figures]float64

// The figures. Those from dominant on are about the accounts of other banks, as one bank sees them.
const (
	alone            = iota // average precision
	joint                   // the same
	dominant                // number of the foreign sources that dominate an account
	recovered               // share of them whose score as sent is found within the tolerance
	guessed                 // the same for the best guess of one value for all
	correlation             // of the estimates with those scores
	initialRecovered        // as recovered, for initial scores
	initialGuessed          // as guessed
	reportsFound            // average precision of the guess who is reported
	reportsSuspected        // the same from the bank's own data alone
	reportsAUC              // chance that the guess ranks a reported account above another launderer
	figures
)

func noOutcome() outcome { return outcome(slices.Repeat([]float64{math.NaN()}, figures)) }

// trial is one network on which rows are measured. All slices are by bank.
type trial struct {
	ledgers []*ledger.Ledger // with the default rules, and one period
	labels  []labels
	model   []*learn.Scoring // nil if a bank has none
	seed    uint64

	hubLimit    uint32
	undisclosed bool // no bank is curious
}

func newTrial(d *data, seed uint64) *trial {
	t := &trial{labels: d.labels, seed: seed}
	for _, l := range d.Ledgers {
		t.ledgers = append(t.ledgers, l.OnePeriod())
	}
	return t
}

// measure returns the figures of a row.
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
	onlyMinAmount := !r.MinAmount.IsZero() && r.Limits == Limits{MinAmount: r.MinAmount} // that only hinders probes
	if !t.undisclosed && !onlyMinAmount {
		s.disclose(&o, max(1, r.Runs), t.labels)
	}
	return o
}

// prepared returns the ledgers that the banks bring to the session of a row.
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

// rescored returns a copy of a ledger with other scores, of which only a part may be sent.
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

// precision returns the average precision if each bank ranks its unreported accounts by some
// values. Banks are weighted by the launderers that they have to find.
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

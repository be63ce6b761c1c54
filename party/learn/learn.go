// Package learn gives a bank's accounts initial scores from a model of past reports. It does not
// use the file system or the network.
//
// [Read] describes each account of a month by its payments. A [History] puts each report into the
// month that it concerns, and trains a [Model] that scores any month. [History.Release] gives the
// differentially private [Experience] that may leave the bank, and [History.Consult] uses that of
// others. [Pipeline] joins these steps, and scales the result. The initial scores of the files are
// never a feature. docs/learning.md has the method.
//
// Except for the noise of a release, results depend on the files and the seed, and not on the
// number of processors.
//
// A program needs [Read], [History], [Model] and [Experience] only to train a model itself. The
// rest is exported for riskprop's own commands. Programs should start at
// [riskprop/party/riskprop].
package learn

import (
	"context"

	"riskprop/party/ledger"
)

// Result is what training gives.
type Result struct {
	// Scores are in the order of Ledger.Accounts, with six decimals: 1 for a reported account, and for
	// any other a lower value from models that were trained without it.
	Scores []float64
	// Sent are like Scores, but a reported account too has the value of models that were trained without
	// it. They hide the reports: ledger.Account{Score: Sent[i]}.Raised(Scores[i]).
	Sent       []float64
	Quality    Quality
	Importance []Importance // of the features that the trees use, the highest first
}

// Train trains on one month and scores it, given the ids of the accounts that are reported. It may
// be called concurrently.
func (f *Features) Train(ctx context.Context, reported []string, seed uint64) (*Result, error) {
	labels := make(map[string]string)
	for _, id := range reported {
		if _, err := f.index(id); err != nil {
			return nil, err
		}
		labels[id] = ledger.Reported
	}
	h, err := NewHistory([]Month{{Features: f, Labels: ledger.Labels{ByID: labels}}})
	if err != nil {
		return nil, err
	}
	m, err := h.Train(ctx, seed)
	if err != nil {
		return nil, err
	}
	return m.Score(f, reported)
}

// Package learn computes initial scores for a bank's accounts from a model trained on past reports
// of suspicious accounts. It does not use the file system or the network.
//
// [Read] computes each account's features from a month of payments. A [History] assigns reports to
// months and trains a [Model] that can score any month. [History.Release] produces a differentially
// private [Experience] that may leave the bank, and [History.Consult] incorporates other banks'
// experience. [Pipeline] combines training, experience and scoring, and scales the result. The
// initial scores in the input files are never used as a feature. docs/model.md describes the
// method.
//
// Apart from the noise in a release, results depend on the input files and the seed, not on the
// number of processors.
//
// A program needs [Read], [History], [Pipeline], [Model] and [Experience] only to train a model
// itself. The rest is exported for riskprop's own commands. Programs should start at
// [riskprop/party/riskprop].
package learn

// Result holds a month's scores and the statistics of the model that produced them.
type Result struct {
	// Scores holds the scores in Ledger.Accounts order, rounded to six decimals. A reported account
	// scores 1. Any other account gets a lower score from models that were trained without it.
	Scores []float64
	// Sent is like Scores, except that reported accounts are scored like any other. To hide the
	// reports from other banks, use ledger.Account{Score: Sent[i]}.Raised(Scores[i]).
	Sent       []float64
	Quality    Quality
	Importance []Importance // features used by the trees, most important first
}

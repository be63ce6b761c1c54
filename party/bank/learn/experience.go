package learn

import (
	"crypto/sha256"
	"fmt"
	"math"
	"slices"

	"gonum.org/v1/gonum/floats"
)

// Epsilon and Delta are the differential privacy parameters of one [Experience]. They limit how
// much it reveals about whether any single account was reported.
const (
	Epsilon = 3
	Delta   = 1e-5
)

const (
	// resolution is the factor by which Release scales feature vectors (see example.profile) to sum
	// them as integers. Release rounds towards 0, which cannot lengthen a vector. The Euclidean
	// norm of one account's contribution is therefore at most sensitivity.
	resolution  = 1 << 16
	sensitivity = 279_971 // upper bound on resolution · √(profileLength² + profileBias²)

	experiencePrior    = -3.9 // log-odds of a 2 % prior probability
	experienceRidge    = 16.0 // L2 penalty; exceeds profileRidge by about one standard deviation of the privacy noise
	maxSampledAccounts = 100_000

	// These limits bound the influence of one experience file on the scores. For comparison, the
	// weight vectors of simulated banks have norms below 4.
	maxNorm   = 10
	maxWeight = 200
)

// Experience is a model of a bank's reports that may be shared with other banks. It is a logistic
// regression fitted to a noisy sum of the reported accounts' normalized feature vectors.
// docs/disclosure.md describes the privacy guarantee.
type Experience struct {
	header
	Reports int       `json:"reports"` // noisy count of reported accounts, at least 1
	Weights []float64 `json:"weights"`
}

func (x *Experience) weight() float64 { return float64(min(x.Reports, maxWeight)) }

// Release computes an [Experience] with fresh noise. Each release spends privacy budget, so cache
// the result under [History.Digest] and reuse it for the same reports.
//
// addNoise must be a Gaussian mechanism for [Epsilon] and [Delta] with a secure sampler, as in the
// learn command. Release sums the reported accounts' feature vectors and calls addNoise on each
// coordinate. The sensitivity argument is the Euclidean sensitivity of the whole vector.
func (h *History) Release(addNoise func(sum, sensitivity int64) (int64, error)) (*Experience, error) {
	if err := h.checkClassSizes(); err != nil {
		return nil, err
	}
	all := h.starts[len(h.months)]
	examples, err := h.fetch(h.firstReports, spaced(all, maxSampledAccounts))
	if err != nil {
		return nil, err
	}
	reported, sampled := examples[0], examples[1]
	head := h.months[0].header(experienceFormat, "")
	sums := make([]int64, head.profileWidth())
	for _, e := range reported { // one example per account, as the sensitivity bound assumes
		for j, x := range e.profile() {
			sums[j] += int64(x * resolution)
		}
	}
	var noisy []float64
	for _, sum := range sums {
		x, err := addNoise(sum, sensitivity)
		if err != nil {
			return nil, err
		}
		noisy = append(noisy, float64(x)/resolution)
	}
	return fitExperience(head, sampled, int(all), noisy), nil
}

// fitExperience fits a logistic regression to the noisy sum of the reported accounts' feature
// vectors. To preserve differential privacy, it must use no other information about the labels.
func fitExperience(head header, sampled []example, all int, noisy []float64) *Experience {
	x := &Experience{header: head, Reports: max(1, int(math.Round(noisy[len(noisy)-1]/profileBias)))}
	rows := rowsOf(sampled, example.profile)
	floats.Scale(float64(len(rows))/float64(all), noisy)
	weights := regress(rows, noisy, experiencePrior, experienceRidge)
	floats.Scale(min(1, maxNorm/floats.Norm(weights, 2)), weights)
	for _, w := range weights {
		x.Weights = append(x.Weights, math.Trunc(1e4*w)/1e4)
	}
	return x
}

// Digest returns a hash that identifies the reported accounts and the feature set. It is as
// confidential as the labels.
func (h *History) Digest() string {
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%d %q %q", formatVersion, h.months[0].Time, h.reported)))
}

// Consult returns a copy of m that uses the given experience files instead of its previous ones. It
// skips duplicates and the bank's own file. If the bank has enough reports to train a model,
// Consult also omits files that worsen the ranking of the reported accounts. If it has too few,
// pass a nil m.
func (h *History) Consult(m *Model, files []*Experience) (*Model, error) {
	if m == nil {
		m = h.newModel()
	}
	if err := m.checkFeatures(h.months[0].Features); err != nil {
		return nil, err
	}
	examples, err := h.fetch(spaced(h.starts[1], 4*maxReported),
		h.classes[0].thinned(4*maxReported), h.classes[1].thinned(maxReported))
	if err != nil {
		return nil, err
	}
	firstMonth, others, reported := examples[0], examples[1], examples[2]
	alone := *m
	alone.Experience = nil
	alone.Checked = m.Reported > 0 && h.checkClassSizes() == nil
	advised := alone
	allowance := 1 + 0.01*float64(min(h.classes[1].size(), maxReported)) // tolerates random variation in the loss
	var banks []string
	for i, x := range files {
		if x.Bank == h.months[0].Ledger.Bank || slices.ContainsFunc(files[:i], x.equal) {
			continue
		}
		if slices.Contains(banks, x.Bank) {
			return nil, fmt.Errorf("%s: more than one experience file from %s: use only the latest from each bank",
				x.file, x.Bank)
		}
		banks = append(banks, x.Bank)
		if err := x.checkFeatures(h.months[0].Features); err != nil {
			return nil, err
		}
		x = x.levelled(firstMonth)
		trial := alone
		trial.Experience = []*Experience{x}
		if !alone.Checked || trial.rankLoss(others, reported) <= alone.rankLoss(others, reported)+allowance {
			advised.Experience = append(advised.Experience, x)
		}
	}
	if m.Reported == 0 && advised.Experience == nil {
		return nil, fmt.Errorf("%w, and no experience file is from another bank", ErrTooFew)
	}
	return &advised, nil
}

func (x *Experience) equal(y *Experience) bool {
	return x.Bank == y.Bank && x.Reports == y.Reports && slices.Equal(x.Weights, y.Weights)
}

// levelled returns a copy of x with an adjusted intercept. The adjustment moves the 98th percentile
// of the examples' log-odds into the range that honest files produce. Without it, an extreme
// intercept could push all scores to 0 or 1. Consult would not notice, because it checks only the
// ranking.
func (x Experience) levelled(month []example) *Experience {
	const lowest, highest = -4.5, -1
	only := Model{header: x.header, Experience: []*Experience{&x}}
	z := only.logOddsOf(month)
	slices.Sort(z)
	x.Weights = slices.Clone(x.Weights)
	if len(z) > 0 {
		level := z[len(z)*98/100]
		x.Weights[len(x.Weights)-1] += (max(lowest, min(highest, level)) - level) / profileBias
	}
	return &x
}

// rankLoss measures how poorly m ranks the reported accounts. Each reported account contributes
// log(0.03 + s), where s is the fraction of unreported accounts that score at least as high.
func (m *Model) rankLoss(unreported, reported []example) (loss float64) {
	others := m.logOddsOf(unreported)
	slices.Sort(others)
	for _, z := range m.logOddsOf(reported) {
		below, _ := slices.BinarySearch(others, z)
		loss += math.Log(1.03 - float64(below)/float64(len(others)))
	}
	return loss
}

package learn

import (
	"crypto/sha256"
	"fmt"
	"math"
	"slices"

	"gonum.org/v1/gonum/floats"
)

// One [Experience] is (Epsilon, Delta)-differentially private for the report of any one account.
const (
	Epsilon = 3
	Delta   = 1e-5
)

const (
	// Profiles are summed as integers, in units of 1/resolution. They are rounded towards 0, so no
	// report changes the sum by more than sensitivity in the Euclidean norm.
	resolution  = 1 << 16
	sensitivity = 279_971 // above resolution · √(profileLength² + profileBias²)

	experiencePrior = -3.9 // the log-odds of 2 %
	experienceRidge = 16.0 // profileRidge and the deviation of the noise
	mostAccounts    = 100_000

	// Limits of what one file can do to the scores. Files of simulated banks have norms below 4.
	mostNorm   = 10
	mostWeight = 200
)

// Experience is what a bank's reports teach, in a form that may leave the bank: the second
// regression, fitted to a noisy sum. docs/disclosure.md says what the guarantee covers.
type Experience struct {
	header
	Reports int       `json:"reports"` // noisy, and at least 1
	Weights []float64 `json:"weights"`
}

func (x *Experience) weight() float64 { return float64(min(x.Reports, mostWeight)) }

// Release draws an experience. addNoise must be a Gaussian mechanism for [Epsilon] and [Delta] with
// a secure sampler, as in the command learn. It is called for each coordinate of one vector, with
// the Euclidean sensitivity of the whole. Each release spends privacy: keep the result under
// [History.Digest], and give it out again for the same reports.
func (h *History) Release(addNoise func(sum, sensitivity int64) (int64, error)) (*Experience, error) {
	if err := h.enough(); err != nil {
		return nil, err
	}
	all := h.starts[len(h.months)]
	examples, err := h.fetch(h.once, spaced(all, mostAccounts))
	if err != nil {
		return nil, err
	}
	reported, sampled := examples[0], examples[1]
	head := h.months[0].header(experienceFormat, "")
	sums := make([]int64, head.profileWidth())
	for _, e := range reported { // the sensitivity is that of one example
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

// fitExperience must use no label: all that it knows of the reports is the noisy sum.
func fitExperience(head header, sampled []example, all int, noisy []float64) *Experience {
	x := &Experience{header: head, Reports: max(1, int(math.Round(noisy[len(noisy)-1]/profileBias)))}
	rows := view(sampled, example.profile)
	floats.Scale(float64(len(rows))/float64(all), noisy)
	weights := regress(rows, noisy, experiencePrior, experienceRidge)
	floats.Scale(min(1, mostNorm/floats.Norm(weights, 2)), weights)
	for _, w := range weights {
		x.Weights = append(x.Weights, math.Trunc(1e4*w)/1e4)
	}
	return x
}

// Digest names the reported accounts, and the features. It is as confidential as the labels.
func (h *History) Digest() string {
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%d %q %q", formatVersion, h.months[0].Time, h.reported)))
}

// Consult returns a model that uses the experience of other banks in place of any that m uses. With
// enough reports, it leaves out each file that ranks the reported accounts lower. The bank's own
// file and copies are passed over. m is nil if the bank has too few reports for a model.
func (h *History) Consult(m *Model, files []*Experience) (*Model, error) {
	if m == nil {
		m = h.newModel()
	}
	if err := m.fits(h.months[0].Features); err != nil {
		return nil, err
	}
	examples, err := h.fetch(spaced(h.starts[1], 4*mostReported),
		h.classes[0].thinned(4*mostReported), h.classes[1].thinned(mostReported))
	if err != nil {
		return nil, err
	}
	firstMonth, others, reported := examples[0], examples[1], examples[2]
	alone := *m
	alone.Experience = nil
	alone.Checked = m.Reported > 0 && h.enough() == nil
	advised := alone
	allowance := 1 + 0.01*float64(min(h.classes[1].size(), mostReported)) // for what chance does to the loss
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
		if err := x.fits(h.months[0].Features); err != nil {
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

// levelled returns a copy whose log-odds at the 98th percentile of a month are in the range of
// honest files. No check of ranks sees a shift, but it could make all scores 0 or 1.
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

// rankLoss adds up ln(0.03 + the share of other accounts that rank higher) over the reports.
func (m *Model) rankLoss(unreported, reported []example) (loss float64) {
	others := m.logOddsOf(unreported)
	slices.Sort(others)
	for _, z := range m.logOddsOf(reported) {
		below, _ := slices.BinarySearch(others, z)
		loss += math.Log(1.03 - float64(below)/float64(len(others)))
	}
	return loss
}

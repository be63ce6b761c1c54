package learn

import (
	"math"
	"slices"

	"gonum.org/v1/gonum/floats"

	"riskprop/party/parallel"
)

// treeShare is the weight of the trees when their log-odds are averaged with the log-odds from the
// regression on standardized features.
const treeShare = 0.6

// Model scores the accounts of any month, using boosted trees and two logistic regressions. The
// first regression uses standardized features. The second uses profiles, which are feature vectors
// scaled to a fixed norm. A Model reveals which accounts were reported, so it is as confidential as
// the labels.
type Model struct {
	header
	Seed       uint64         `json:"seed"`
	Reported   int            `json:"reported"` // number of reports trained on; 0 if only Experience is used
	Trained    map[string]int `json:"trained"`  // number of reports trained on, per label
	Quality    Quality        `json:"quality"`  // measured without other banks' experience
	Importance []Importance   `json:"importance"`
	Experience []*Experience  `json:"experience"` // other banks' experience files in use
	Checked    bool           `json:"checked"`    // whether Experience was validated on the bank's reports

	repeats []repeat // the trained ensemble; empty if Reported is 0
}

// repeat is one repetition of cross-validation, with one model per fold.
type repeat struct {
	Salt    uint64        `json:"salt"` // seeds the assignment of accounts to folds
	Members [folds]member `json:"members"`
}

// member is one model of the ensemble. It is trained on accounts outside its fold and scores the
// accounts inside it.
type member struct {
	Prior   float64   `json:"prior"` // baseline log-odds, added to each submodel's output
	Trees   forest    `json:"trees"`
	Linear  []float64 `json:"linear"`  // regression weights for example.standardised
	Profile []float64 `json:"profile"` // regression weights for example.profile
}

// Score scores the accounts in f. reported lists the ids of any reported accounts.
func (m *Model) Score(f *Features, reported []string) (*Result, error) {
	sent, err := m.scores(f, 0)
	if err != nil {
		return nil, err
	}
	r := &Result{Scores: slices.Clone(sent), Sent: sent, Quality: m.Quality, Importance: m.Importance}
	for _, id := range reported {
		i, err := f.index(id)
		if err != nil {
			return nil, err
		}
		r.Scores[i] = 1
	}
	return r, nil
}

// scores returns the scores of f's accounts, scaled to the given mean. A mean of 0 disables
// scaling.
func (m *Model) scores(f *Features, mean float64) (scores []float64, err error) {
	if err := m.checkFeatures(f); err != nil {
		return nil, err
	}
	logOdds := m.logOdds(f.accounts, f.example)
	shift := meanShift(logOdds, mean)
	scores = make([]float64, len(logOdds))
	parallel.Each(len(scores), batch, func(i int) { scores[i] = score(logOdds[i] + shift) })
	return scores, nil
}

func (m *Model) logOddsOf(list []example) []float64 {
	return m.logOdds(len(list), func(i int) example { return list[i] })
}

// logOdds returns the log-odds of being reported for the examples at(0) to at(n-1). Each result is
// a weighted mean of two estimates.
//
// The first estimate comes from this bank's trees and its regression on standardized features. Its
// weight rises from 1/4 to 1/2 with this bank's fraction of all reports, but is 0 if the bank has
// none. The second is the mean of all banks' regressions on profiles (see example.profile). Each
// bank is weighted by its report count. Other banks' counts are capped at maxWeight.
func (m *Model) logOdds(n int, at func(i int) example) []float64 {
	total, pooled := float64(m.Reported), make([]float64, m.profileWidth())
	for _, x := range m.Experience {
		total += x.weight()
		floats.AddScaled(pooled, x.weight(), x.Weights)
	}
	own, detailedShare := float64(m.Reported)/total, 0.0
	if m.Reported > 0 {
		detailedShare = (1 + own) / 4
	}
	z := make([]float64, n)
	parallel.Ranges(n, batch, func(from, to int) {
		standardised, profile := make([]float64, len(m.Features)+1), make([]float64, m.profileWidth())
		for i := from; i < to; i++ {
			e := at(i)
			standardised = e.appendStandardised(standardised[:0])
			profile = toProfile(append(profile[:0], standardised...))
			detailed, second := m.ownLogOdds(e, standardised, profile)
			second = own*second + (1-own)*experiencePrior + floats.Dot(pooled, profile)/total
			z[i] = detailedShare*detailed + (1-detailedShare)*second
		}
	})
	return z
}

// ownLogOdds averages the log-odds of the ensemble members whose fold contains e's account. The
// first result combines the trees with the regression on standardized features. The second comes
// from the regression on profiles.
func (m *Model) ownLogOdds(e example, standardised, profile []float64) (detailed, second float64) {
	for r := range m.repeats {
		unseen := &m.repeats[r].Members[e.hash.fold(m.repeats[r].Salt)]
		trees, linear := unseen.Trees.logOdds(e.row), floats.Dot(unseen.Linear, standardised)
		detailed += unseen.Prior + treeShare*trees + (1-treeShare)*linear
		second += unseen.Prior + floats.Dot(unseen.Profile, profile)
	}
	return detailed / repeats, second / repeats
}

// score converts the log-odds of being reported to a score below 1, with six decimals. The odds of
// a report approximate the probability of laundering, assuming that a bank misses as many
// launderers as it reports. Tanh bounds the odds smoothly, whereas a hard cap would create ties.
func score(logOdds float64) float64 {
	return min(math.Round(1e6*math.Tanh(math.Exp(logOdds))), 1e6-1) / 1e6
}

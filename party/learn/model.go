package learn

import (
	"math"
	"slices"

	"gonum.org/v1/gonum/floats"

	"riskprop/party/parallel"
)

const treeShare = 0.6 // of the detailed log-odds; the first regression has the rest

// Model scores the accounts of any month. It discloses who is reported, so it is as confidential as
// the labels.
type Model struct {
	header
	Seed       uint64         `json:"seed"`
	Reported   int            `json:"reported"` // accounts that trained; 0 if there is only experience
	Trained    map[string]int `json:"trained"`  // the same by label
	Quality    Quality        `json:"quality"`  // without the experience
	Importance []Importance   `json:"importance"`
	Experience []*Experience  `json:"experience"` // of other banks, as far as it is used
	Checked    bool           `json:"checked"`    // whether the experience was checked on reports

	repeats []repeat // empty if Reported is 0
}

// repeat is one cross-validation.
type repeat struct {
	Salt    uint64        `json:"salt"` // deals the accounts to the folds
	Members [folds]member `json:"members"`
}

// member is trained on the accounts outside its fold, and scores those in it.
type member struct {
	Prior   float64   `json:"prior"` // log-odds, to which each part adds
	Trees   forest    `json:"trees"`
	Linear  []float64 `json:"linear"`  // weights of the first regression
	Profile []float64 `json:"profile"` // of the second
}

// Score scores the accounts of a month, given the ids of those that are reported, if any.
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

// scores returns those of a month, scaled to a mean unless that is 0.
func (m *Model) scores(f *Features, mean float64) (scores []float64, err error) {
	if err := m.fits(f); err != nil {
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

// logOdds returns the log-odds of a report for n examples. The second regressions of all banks
// are averaged by their numbers of reports. Trees and first regression get half of the whole if
// all reports are the bank's own, and a quarter if hardly any is.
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

// ownLogOdds returns the means of the members that were trained without an account: of trees and
// first regression, and of the second regression.
func (m *Model) ownLogOdds(e example, standardised, profile []float64) (detailed, second float64) {
	for r := range m.repeats {
		unseen := &m.repeats[r].Members[e.hash.fold(m.repeats[r].Salt)]
		trees, linear := unseen.Trees.logOdds(e.row), floats.Dot(unseen.Linear, standardised)
		detailed += unseen.Prior + treeShare*trees + (1-treeShare)*linear
		second += unseen.Prior + floats.Dot(unseen.Profile, profile)
	}
	return detailed / repeats, second / repeats
}

// score turns the log-odds of a report into a score below 1. The odds are the probability of
// laundering if a bank misses as many launderers as it reports. Tanh bends where a cap would make
// ties.
func score(logOdds float64) float64 {
	return min(math.Round(1e6*math.Tanh(math.Exp(logOdds))), 1e6-1) / 1e6
}

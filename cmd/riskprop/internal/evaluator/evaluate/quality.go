package evaluate

import (
	"iter"
	"maps"
	"slices"
	"strings"

	"gonum.org/v1/gonum/floats"
	"gonum.org/v1/gonum/stat"
	"gonum.org/v1/gonum/stat/distuv"

	"riskprop/party/analysis"
	"riskprop/party/ledger"
)

// Quality says how well launderers are found, by each of the measures. All values are from 0 to 1,
// and means over the banks.
type Quality [measures]float64

// The measures.
const (
	Precision = iota // of the shortest list that has a fifth of the launderers
	Average          // average precision: the mean of the precision at each launderer
	First            // share of the launderers among the first hundred accounts
	Layers           // the same for those where no bank has seen cash, so that nobody knows them beforehand
	Withheld         // share of the accounts whose score min_sources withholds
	measures
)

// labels are the roles of the launderers of a bank, by account.
type labels map[string]string

// sought returns the number of launderers that are not reported already.
func (l labels) sought() int {
	return len(ledger.Unreported(slices.Collect(maps.Keys(l)), l))
}

// layers counts the accounts of which no bank has seen cash.
func (l labels) layers(ids iter.Seq[string]) int {
	n := 0
	for id := range ids {
		if strings.HasSuffix(l[id], " layer") {
			n++
		}
	}
	return n
}

// qualityOf judges the scores of a bank, which must have a launderer that is not reported already.
func qualityOf(scores []ledger.Score, l labels) Quality {
	q := analysis.Judge(scores, l)
	return Quality{
		Precision: q.Curve.AtFifth(), Average: q.Curve.Average(),
		First:  float64(len(q.Found)) / float64(len(q.Curve)),
		Layers: float64(l.layers(slices.Values(q.Found))) / float64(max(1, l.layers(maps.Keys(l)))),
	}
}

// mean returns the mean of some qualities.
func mean(all []Quality) Quality {
	var sum Quality
	for _, q := range all {
		floats.AddScaled(sum[:], 1/float64(len(all)), q[:])
	}
	return sum
}

// Estimate is a mean with half the width of its 95 % interval, both in percent unless they
// count accounts.
type Estimate struct {
	Mean float64 `json:"mean"`
	Plus float64 `json:"plus_minus,omitempty"` // 0 for a single sample
}

// samplesOf returns a figure of each network that has it.
func samplesOf[N any](networks []N, figure func(N) (float64, bool)) (samples []float64) {
	for _, n := range networks {
		if x, ok := figure(n); ok {
			samples = append(samples, x)
		}
	}
	return samples
}

// estimate returns the mean of some samples in percent, or nil if there are none.
func estimate(samples []float64) *Estimate { return estimateIn(100, samples) }

func estimateIn(scale float64, samples []float64) *Estimate {
	switch len(samples) {
	case 0:
		return nil
	case 1:
		return &Estimate{Mean: scale * samples[0]}
	}
	n := float64(len(samples))
	mean, deviation := stat.MeanStdDev(samples, nil)
	student := distuv.StudentsT{Sigma: 1, Nu: n - 1}.Quantile(0.975)
	return &Estimate{scale * mean, scale * student * stat.StdErr(deviation, n)}
}

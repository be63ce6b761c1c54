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

// Quality holds detection metrics from 0 to 1, for one bank or averaged over banks.
type Quality [measures]float64

// Indexes into [Quality].
const (
	Precision = iota // precision at 20 % recall
	Average          // average precision: the mean precision at each launderer's rank
	First            // fraction of the unreported launderers that rank in the top 100
	Layers           // like First, but only for layering accounts; see [labels.layers]
	Withheld         // fraction of accounts whose scores are withheld by min_sources
	measures
)

// labels maps the account IDs of a bank's launderers to their roles.
type labels map[string]string

// unreported returns the number of launderers that have not been reported.
func (l labels) unreported() int {
	return len(ledger.Unreported(slices.Collect(maps.Keys(l)), l))
}

// layers counts the layering accounts in ids. These pass on laundered money, but do not deposit it
// as cash, so their banks have less reason to suspect them.
func (l labels) layers(ids iter.Seq[string]) int {
	n := 0
	for id := range ids {
		if strings.HasSuffix(l[id], " layer") {
			n++
		}
	}
	return n
}

// qualityOf evaluates a bank's scores against l, which must contain an unreported launderer.
func qualityOf(scores []ledger.Score, l labels) Quality {
	q := analysis.Judge(scores, l)
	return Quality{
		Precision: q.Curve.AtFifth(), Average: q.Curve.Average(),
		First:  float64(len(q.Found)) / float64(len(q.Curve)),
		Layers: float64(l.layers(slices.Values(q.Found))) / float64(max(1, l.layers(maps.Keys(l)))),
	}
}

// mean averages each metric over the given qualities.
func mean(all []Quality) Quality {
	var sum Quality
	for _, q := range all {
		floats.AddScaled(sum[:], 1/float64(len(all)), q[:])
	}
	return sum
}

// Estimate is a mean and the half-width of its 95 % confidence interval. Both are percentages,
// unless the estimated quantity is a count.
type Estimate struct {
	Mean float64 `json:"mean"`
	Plus float64 `json:"plus_minus,omitempty"` // half-width of the interval; 0 for a single sample
}

// samplesOf calls figure on each network and returns the values for which figure also returns true.
func samplesOf[N any](networks []N, figure func(N) (float64, bool)) (samples []float64) {
	for _, n := range networks {
		if x, ok := figure(n); ok {
			samples = append(samples, x)
		}
	}
	return samples
}

// estimate returns the mean and confidence interval of samples in percent, or nil if samples is
// empty.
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

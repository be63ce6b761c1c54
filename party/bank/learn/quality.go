package learn

import (
	"cmp"
	"slices"

	"gonum.org/v1/gonum/floats"
)

// Quality measures how well models detect reported accounts that they were not trained on. It
// treats unreported launderers as false alerts, so it understates how well launderers are detected.
type Quality struct {
	BaseRate         float64 `json:"base_rate"` // fraction of accounts reported; the precision of random guessing
	AveragePrecision float64 `json:"average_precision"`
	AUC              float64 `json:"auc"` // probability that a reported account outranks an unreported one
}

// judge computes the cross-validated quality of m on h.
func (h *History) judge(m *Model, reported []example, p Pipeline) (Quality, error) {
	r := newRanking(m.logOddsOf(reported))
	err := h.eachMonth(h.classes[0].positions, func(from, to int, at func(int) example) {
		p.show("evaluating the model", from, h.classes[0].size())
		r.addOthers(m.logOdds(to-from, func(i int) example { return at(from + i) }))
	})
	return r.quality(), err
}

// ranking records how unreported accounts rank relative to reported ones. It is a histogram whose
// bin boundaries are the log-odds of the reported accounts.
type ranking struct {
	values []float64 // distinct log-odds of the reported accounts, ascending
	hits   []float64 // hits[i] counts reported accounts at values[i]
	tied   []float64 // tied[i] counts unreported accounts at values[i]
	// below[i] counts unreported accounts strictly between values[i-1] and values[i]. The first and
	// last bins are open-ended.
	below []float64
}

func newRanking(reported []float64) *ranking {
	values := slices.Compact(slices.Sorted(slices.Values(reported)))
	n := len(values)
	r := &ranking{values, make([]float64, n), make([]float64, n), make([]float64, n+1)}
	for _, x := range reported {
		at, _ := slices.BinarySearch(values, x)
		r.hits[at]++
	}
	return r
}

func (r *ranking) addOthers(values []float64) {
	for _, x := range values {
		if at, found := slices.BinarySearch(r.values, x); found {
			r.tied[at]++
		} else {
			r.below[at]++
		}
	}
}

// quality computes the ranking's metrics. Accounts with equal values share a rank.
func (r *ranking) quality() (q Quality) {
	hits, misses := 0.0, r.below[len(r.values)]
	for at, tiedHits := range slices.Backward(r.hits) {
		q.AUC += r.tied[at] * (hits + tiedHits/2)
		hits += tiedHits
		misses += r.tied[at]
		q.AveragePrecision += tiedHits * hits / (hits + misses)
		q.AUC += r.below[at] * hits
		misses += r.below[at]
	}
	return Quality{BaseRate: hits / (hits + misses), AveragePrecision: q.AveragePrecision / hits,
		AUC: q.AUC / (hits * misses)}
}

// Importance measures how much a feature contributes to the model's trees.
type Importance struct {
	Feature string  `json:"feature"`
	Share   float64 `json:"share"`  // feature's fraction of the total gain over all tree splits
	Higher  bool    `json:"higher"` // whether the feature's mean is higher for reported accounts
}

func importance(names []string, byMember [][]float64, reported []example) []Importance {
	gains := make([]float64, len(byMember[0]))
	for _, member := range byMember {
		floats.Add(gains, member)
	}
	total, lead := floats.Sum(gains), make([]float64, len(gains)+1)
	// Standardized features are centred on the mean of all accounts, so a positive sum indicates
	// that the feature is higher for reported accounts than for unreported ones.
	for _, e := range reported {
		floats.Add(lead, e.standardised())
	}
	list := []Importance{}
	for j, gain := range gains {
		if gain > 0 {
			list = append(list, Importance{names[j], gain / total, lead[j] > 0})
		}
	}
	slices.SortStableFunc(list, func(a, b Importance) int { return cmp.Compare(b.Share, a.Share) })
	return list
}

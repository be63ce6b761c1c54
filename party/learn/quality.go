package learn

import (
	"cmp"
	"slices"

	"gonum.org/v1/gonum/floats"
)

// Quality says how well models find reported accounts that they were not trained on. Launderers
// that are not reported count as false alerts here, so it understates how well launderers are
// found.
type Quality struct {
	BaseRate         float64 `json:"base_rate"` // share of reported accounts: the precision of a guess
	AveragePrecision float64 `json:"average_precision"`
	AUC              float64 `json:"auc"` // chance that a reported account ranks above another one
}

// judge measures a model on the reports.
func (h *History) judge(m *Model, reported []example, p Pipeline) (Quality, error) {
	r := newRanking(m.logOddsOf(reported))
	err := h.eachMonth(h.classes[0].positions, func(from, to int, at func(int) example) {
		p.show("evaluating the model", from, h.classes[0].size())
		r.addOthers(m.logOdds(to-from, func(i int) example { return at(from + i) }))
	})
	return r.quality(), err
}

// ranking counts the accounts at and between the values of the reported ones.
type ranking struct {
	values []float64 // distinct and ascending
	hits   []float64 // by value: the reported accounts that have it
	tied   []float64 // by value: the others that have it
	below  []float64 // by value: the others between it and the one before; last, those above all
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

// quality measures the ranking. Accounts with equal values enter it together.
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

// Importance says how much a feature matters.
type Importance struct {
	Feature string  `json:"feature"`
	Share   float64 `json:"share"`  // of the gain of all splits of the trees
	Higher  bool    `json:"higher"` // its mean is higher for reported accounts than for the others
}

func importance(names []string, byMember [][]float64, reported []example) []Importance {
	gains := make([]float64, len(byMember[0]))
	for _, member := range byMember {
		floats.Add(gains, member)
	}
	total, lead := floats.Sum(gains), make([]float64, len(gains)+1)
	for _, e := range reported { // what lies above the mean of all accounts lies above that of the others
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

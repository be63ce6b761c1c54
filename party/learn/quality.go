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
func (h *History) judge(m *Model) Quality {
	reported := append(make([]bool, len(h.classes[0])), slices.Repeat([]bool{true}, len(h.classes[1]))...)
	return judge(m.logOdds(slices.Concat(h.classes[:]...)), reported)
}

// judge measures a ranking. Accounts with equal values enter it together.
func judge(values []float64, reported []bool) (q Quality) {
	order := make([]int, len(values))
	floats.Argsort(slices.Clone(values), order)
	slices.Reverse(order)
	var hits, misses, tiedHits, tiedMisses float64
	for at, i := range order {
		if reported[i] {
			tiedHits++
		} else {
			tiedMisses++
		}
		if at+1 < len(order) && values[order[at+1]] == values[i] {
			continue
		}
		q.AUC += tiedMisses * (hits + tiedHits/2)
		hits += tiedHits
		misses += tiedMisses
		q.AveragePrecision += tiedHits * hits / (hits + misses)
		tiedHits, tiedMisses = 0, 0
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

func (h *History) importance(byMember [][]float64) []Importance {
	gains := make([]float64, len(byMember[0]))
	for _, member := range byMember {
		floats.Add(gains, member)
	}
	total, lead := floats.Sum(gains), make([]float64, len(gains)+1)
	for _, e := range h.classes[1] { // what lies above the mean of all accounts lies above that of the others
		floats.Add(lead, e.standardised())
	}
	list := []Importance{}
	for j, gain := range gains {
		if gain > 0 {
			list = append(list, Importance{h.months[0].Names[j], gain / total, lead[j] > 0})
		}
	}
	slices.SortStableFunc(list, func(a, b Importance) int { return cmp.Compare(b.Share, a.Share) })
	return list
}

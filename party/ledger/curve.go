package ledger

import "slices"

// Unreported returns a copy of ranking without the accounts labelled [Reported].
func Unreported(ranking []string, labels map[string]string) []string {
	return slices.DeleteFunc(slices.Clone(ranking), func(id string) bool { return labels[id] == Reported })
}

// Curve measures how well a ranking finds labelled accounts. For each labelled account, it holds
// the precision: the fraction of accounts at or above that rank that are labelled.
type Curve []float64

// NewCurve computes the precision curve of ranking, a list of account ids.
func NewCurve(ranking []string, labels map[string]string) Curve {
	var c Curve
	for i, id := range ranking {
		if _, labelled := labels[id]; labelled {
			c = append(c, float64(len(c)+1)/float64(i+1))
		}
	}
	return c
}

// AtFifth returns the precision at 20% recall. c must not be empty.
func (c Curve) AtFifth() float64 { return c[(len(c)+4)/5-1] }

// Average returns the average precision.
func (c Curve) Average() float64 {
	sum := 0.0
	for _, precision := range c {
		sum += precision / float64(len(c))
	}
	return sum
}

package ledger

import "math"

// The floors keep an account in the ranking if only its own score, or only its neighbourhood, is
// risky.
const (
	scoreFloor         = 0.0001
	neighbourhoodFloor = 0.05
)

// Priority returns what the neighbourhood method ranks by, for an account's initial score q and the
// risk g of its neighbourhood. It has the same bits on every processor.
func Priority(q, g float64) float64 {
	around := neighbourhoodFloor + max(g, 0)
	return float64((q + scoreFloor) * around * around) // the conversion prevents a fused multiply-add
}

// AlertScale says how an account's alert value, by which alert_share compares accounts, follows from
// the value that a propagation computes: it is base + slope·value. That is the score itself or, with
// Neighbourhood, the root of the priority. Both are 0 for an account that the bank has reported.
// The value of a hub is that of [Hubs.Damp], here and in [Rules.Score].
func (r Rules) AlertScale(a Account) (base, slope float64) {
	switch {
	case a.Score == 1:
		return 0, 0
	case r.Neighbourhood:
		slope = math.Sqrt(a.Score + scoreFloor)
		return float64(slope * neighbourhoodFloor), slope
	}
	return 0, 1
}

// AlertBits returns the number of integer bits that hold every alert value; PROTOCOL.md, section 4.
func (r Rules) AlertBits() int {
	if r.Neighbourhood {
		return 22
	}
	return 2
}

// Score returns the result of an account, given the value that a propagation has computed for it.
// The final score is from 0 to 1. With Neighbourhood the value is g, and the final score grows with
// the priority: it is about the initial one if that is small and g is 0.
func (r Rules) Score(a Account, value float64) Score {
	s := Score{ID: a.ID, Initial: a.Score, Final: min(max(value, 0), 1)}
	if r.Neighbourhood {
		priority := Priority(a.Score, value)
		s.G, s.Final = value, priority/(priority+neighbourhoodFloor*neighbourhoodFloor)
	}
	return s
}

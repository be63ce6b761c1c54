package ledger

import "math"

// These floors keep the priority positive, so an account is still ranked if its own score or its
// neighbourhood risk is zero.
const (
	scoreFloor         = 0.0001
	neighbourhoodFloor = 0.05
)

// Priority returns the value by which the neighbourhood method ranks an account with initial score
// q and neighbourhood risk g. The result is bit-identical on every processor.
func Priority(q, g float64) float64 {
	around := neighbourhoodFloor + max(g, 0)
	return float64((q + scoreFloor) * around * around) // the conversion prevents a fused multiply-add
}

// AlertScale returns the coefficients of account a's alert value, base + slope·v, where v is its
// propagated value. The alert_share setting selects accounts by alert value, which is the score
// itself or, with Neighbourhood, the square root of [Priority]. Both coefficients are 0 if a.Score
// is 1, which marks an account that is already reported.
//
// For an account above [Rules.HubLimit], callers must first apply [Hubs.Damp] to v, both here and
// for [Rules.Score].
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

// AlertBits returns the number of bits needed for the integer part of an alert value; see
// [Rules.AlertScale] and PROTOCOL.md, section 4.
func (r Rules) AlertBits() int {
	if r.Neighbourhood {
		return 22
	}
	return 2
}

// Score returns the result for account a, given its propagated value. The final score is between 0
// and 1. With Neighbourhood, value is the neighbourhood risk g and the final score increases with
// [Priority]; if g is 0, a small initial score stays roughly unchanged.
func (r Rules) Score(a Account, value float64) Score {
	s := Score{ID: a.ID, Initial: a.Score, Final: min(max(value, 0), 1)}
	if r.Neighbourhood {
		priority := Priority(a.Score, value)
		s.G, s.Final = value, priority/(priority+neighbourhoodFloor*neighbourhoodFloor)
	}
	return s
}

package ladder

import (
	"errors"
	"math"
	"slices"
)

const (
	// Fraction is the number of fractional bits in the fixed-point numbers: 2^Fraction represents 1.
	Fraction = 26
	// LowestBit is the lowest bit of a number that decides its rank. Carries from discarded bits can
	// add up to 15 to a number (party/PROTOCOL.md, section 4.4), so one below 2^LowestBit may be 0.
	LowestBit = 6

	// A [Ranking] takes at most maxSteps steps, and maxPasses comparisons for each position.
	// sparePositions are counted in addition, since a short list varies more.
	maxSteps       = 250
	maxPasses      = 16
	sparePositions = 64
)

// ErrUnranked means that a [Ranking] has reached its limit of steps or comparisons. Distinct keys
// in random order practically never do.
var ErrUnranked = errors.New("the ranking of the alerts has reached its limit of comparisons: " +
	"almost certainly a member has sent wrong values, and public data do not tell which")

// Ranking finds the positions of the largest keys in a secret list, by comparing keys with each
// other. If the keys are distinct and in uniformly random order, the outcomes are those of a random
// permutation, whatever the keys are, so they can be public [HKICT12].
//
// It is a quickselect whose pivot is the largest key of a sample. That pivot is usually near the
// last chosen key, so that whoever knows the order learns little about the keys far below, apart
// from those in a sample. Methods do not modify the receiver.
type Ranking struct {
	Chosen []uint32 // positions chosen so far; as many as the budget once the ranking is done

	budget     int
	pivots     []int    // ascending indexes of the pivots in Chosen
	candidates []uint32 // undecided positions in ascending order; empty once the ranking is done
	sample     []uint32 // candidates that can still become the pivot
	allowance  int      // comparisons left
	steps      int      // steps taken
}

// NewRanking returns a Ranking that chooses budget of the given number of positions. The budget
// must not exceed that number.
func NewRanking(positions, budget int) Ranking {
	r := Ranking{budget: budget, candidates: make([]uint32, positions)}
	r.allowance = maxPasses * (positions + sparePositions)
	for i := range r.candidates {
		r.candidates[i] = uint32(i)
	}
	return r.resample()
}

// Done reports whether the ranking has finished.
func (r Ranking) Done() bool { return len(r.candidates) == 0 }

// Question returns the positions whose keys the next step compares with the pivot's. There are none
// if the ranking is done. The caller must not modify them.
func (r Ranking) Question() (positions []uint32, pivot uint32) {
	switch len(r.sample) {
	case 0:
		return nil, 0
	case 1:
		isPivot := func(position uint32) bool { return position == r.sample[0] }
		return slices.DeleteFunc(slices.Clone(r.candidates), isPivot), r.sample[0]
	}
	return r.sample[1:], r.sample[0]
}

// Next returns the state after one step of an unfinished ranking. greater(i) reports whether the
// key at the i-th position of [Ranking.Question] exceeds the pivot's. Next returns [ErrUnranked] if
// a further step is needed and would exceed a limit.
func (r Ranking) Next(greater func(i int) bool) (Ranking, error) {
	positions, pivot := r.Question()
	above, below := partition(positions, greater)
	r.allowance -= len(positions)
	r.steps++
	switch {
	case len(r.sample) > 1 && above == nil:
		r.sample = r.sample[:1]
	case len(r.sample) > 1:
		r.sample = above
	case len(r.Chosen)+len(above) < r.budget:
		r.Chosen = slices.Concat(r.Chosen, above, []uint32{pivot})
		r.pivots = append(slices.Clip(r.pivots), len(r.Chosen)-1)
		r.candidates = below
		r = r.resample()
	default:
		r.candidates = above
		r = r.resample()
	}
	if next, _ := r.Question(); !r.Done() && (r.steps == maxSteps || len(next) > r.allowance) {
		return Ranking{}, ErrUnranked
	}
	return r, nil
}

// resample begins the search for another pivot, or ends the ranking if the budget has room for none
// of the candidates or for all.
func (r Ranking) resample() Ranking {
	remaining := r.budget - len(r.Chosen)
	if remaining == 0 || remaining == len(r.candidates) {
		return Ranking{Chosen: slices.Concat(r.Chosen, r.candidates[:remaining]), pivots: r.pivots}
	}
	r.sample = r.candidates[:max(len(r.candidates)/r.budget, 1)]
	return r
}

// Misfit returns the index of the first number that contradicts the outcomes, or -1. numbers[i] is
// the number at position Chosen[i]. Without the bits below [LowestBit], a pivot's number must be at
// most every earlier one, and at least every later one.
func (r Ranking) Misfit(numbers []uint64) int {
	var lowest, lastPivot uint64 = math.MaxUint64, math.MaxUint64
	for i, number := range numbers {
		number >>= LowestBit
		_, isPivot := slices.BinarySearch(r.pivots, i)
		if number > lastPivot || (isPivot && number > lowest) {
			return i
		}
		lowest = min(lowest, number)
		if isPivot {
			lastPivot = number
		}
	}
	return -1
}

// partition splits positions by isAbove, which is called with their indexes. It keeps their order.
func partition(positions []uint32, isAbove func(i int) bool) (above, below []uint32) {
	for i, position := range positions {
		if isAbove(i) {
			above = append(above, position)
		} else {
			below = append(below, position)
		}
	}
	return above, below
}

package ladder

import (
	"math"
	"slices"
)

// Fraction is the number of fractional bits in the fixed-point numbers: 2^Fraction represents 1.
const Fraction = 26

const (
	// lowestBit sets the lowest threshold of the ladder, 2^lowestBit. Carries from discarded low
	// bits can add up to 15 to a number (party/PROTOCOL.md, section 4). The threshold must exceed
	// this error, or a true value of 0 could become an alert.
	lowestBit = 6
	// tieBreakBits limits the precision of tie-breaking. If more candidates reach a rung than can
	// be chosen, they are compared on at most this many bits below the rung's leading bit.
	tieBreakBits = 12
)

// Rung is one of the fixed thresholds that make up the ladder. Its value is 2^Bit·(1 + Quarter/4).
// There are four rungs per power of two below 2^Fraction, and one per power of two from there up.
type Rung struct{ Bit, Quarter int }

// value returns the rung's threshold as an integer.
func (r Rung) value() uint64 { return uint64(4+r.Quarter) << (r.Bit - 2) }

// hasFourRungs reports whether the ladder has four rungs with the given leading bit.
func hasFourRungs(bit int) bool { return lowestBit <= bit && bit < Fraction }

// below returns the next lower rung.
func (r Rung) below() Rung {
	switch {
	case r.Quarter > 0:
		return Rung{r.Bit, r.Quarter - 1}
	case hasFourRungs(r.Bit - 1):
		return Rung{r.Bit - 1, 3}
	}
	return Rung{r.Bit - 1, 0}
}

// Descent finds the positions of the largest numbers in a secret list. The budget is the maximum
// number of positions to choose. Each step reveals one flag per candidate position, which tells
// whether its number is at least [Descent.Threshold].
//
// The descent moves down the ladder of thresholds, choosing all flagged candidates as long as they
// fit in the budget. The first step at which they do not fit is called crowded: the unflagged
// candidates are dropped, and the rest are compared by their lower bits. Remaining ties are broken
// by position. Methods do not modify the receiver.
type Descent struct {
	Chosen     []uint32 // positions chosen so far (at most the budget), highest threshold first
	Candidates []uint32 // undecided positions in ascending order; empty once the descent is done
	Crowded    int      // number of candidates flagged in the crowded step, or 0 if there was none
	Tied       int      // number of candidates rejected by the final tie-break on position

	budget int
	rung   Rung   // rung for the next comparison; after the crowded step, it tests a single bit
	floor  uint64 // inclusive lower bound on the candidates' numbers; 0 until Crowded > 0
	last   int    // index of the lowest bit to compare

	ceiling uint64  // exclusive upper bound on the candidates' numbers
	ranges  []Range // ranges[i] bounds the number at position Chosen[i]
}

// NewDescent returns a Descent for a list with the given number of positions. It chooses at most
// budget of them. The numbers in the list must be below 2^bits.
func NewDescent(positions, budget, bits int) Descent {
	d := Descent{budget: budget, rung: Rung{Bit: bits - 1}, last: lowestBit, ceiling: math.MaxUint64}
	if budget > 0 {
		d.Candidates = make([]uint32, positions)
	}
	for i := range d.Candidates {
		d.Candidates[i] = uint32(i)
	}
	return d
}

// Done reports whether the descent has finished.
func (d Descent) Done() bool { return len(d.Candidates) == 0 }

// Rung returns the rung to pass to [Circuit.Flags] for the next step.
func (d Descent) Rung() Rung { return d.rung }

// Threshold returns the value that candidates are compared with in the next step.
func (d Descent) Threshold() uint64 { return d.floor | d.rung.value() }

// Next returns the state after one step. flag(i) reports whether the number at position
// Candidates[i] is at least [Descent.Threshold].
func (d Descent) Next(flag func(i int) bool) Descent {
	var above, below []uint32
	for i, position := range d.Candidates {
		if flag(i) {
			above = append(above, position)
		} else {
			below = append(below, position)
		}
	}
	next := d
	if len(d.Chosen)+len(above) <= d.budget {
		next = d.choose(above, d.Threshold())
		next.Candidates = below
		next.ceiling = d.Threshold()
	} else {
		next.Candidates = above
		next.floor = d.Threshold()
	}
	switch {
	case next.floor == 0:
		next.rung = d.rung.below()
	case d.floor == 0: // the flagged candidates exceed the budget for the first time
		next.Crowded = len(above)
		next.last = max(lowestBit, d.rung.Bit-tieBreakBits)
		next.rung = Rung{Bit: d.rung.Bit - 1}
		if hasFourRungs(d.rung.Bit) {
			// Skip the next two bits, which the comparisons with quarter rungs have already
			// revealed.
			next.rung.Bit -= 2
		}
	default:
		next.rung.Bit--
	}
	remaining := d.budget - len(next.Chosen)
	if remaining > 0 && next.rung.Bit >= next.last {
		return next
	}
	if next.floor > 0 && remaining > 0 {
		next = next.choose(next.Candidates[:remaining], next.floor)
		next.Tied = len(next.Candidates) - remaining
	}
	next.Candidates = nil
	return next
}

// choose returns d with positions appended to Chosen, recording low as the lower bound on their
// numbers.
func (d Descent) choose(positions []uint32, low uint64) Descent {
	d.Chosen = slices.Concat(d.Chosen, positions)
	d.ranges = slices.Concat(d.ranges, slices.Repeat([]Range{{low, d.ceiling}}, len(positions)))
	return d
}

// Fits reports whether number lies in the range that the comparisons revealed for position
// Chosen[i].
func (d Descent) Fits(i int, number uint64) bool {
	return d.ranges[i].Low <= number && number < d.ranges[i].High
}

// Range is the interval [Low, High) in which a number must lie, given the revealed comparison
// results.
type Range struct{ Low, High uint64 }

// Select runs a [Descent] on plaintext numbers. It returns the chosen positions and, for each
// number, the range that the comparisons reveal.
func Select(numbers []uint64, budget, bits int) ([]uint32, []Range) {
	known := slices.Repeat([]Range{{High: math.MaxUint64}}, len(numbers))
	d := NewDescent(len(numbers), budget, bits)
	for !d.Done() {
		d = d.Next(func(i int) bool {
			position := d.Candidates[i]
			if numbers[position] < d.Threshold() {
				known[position].High = d.Threshold()
				return false
			}
			known[position].Low = d.Threshold()
			return true
		})
	}
	return d.Chosen, known
}

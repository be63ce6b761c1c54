package ladder

import (
	"math"
	"slices"
)

// Fraction is the number of fractional bits in the fixed-point numbers: 2^Fraction represents 1.
const Fraction = 26

const (
	// lowestBit is the leading bit of the lowest rung. The sum of the terms can exceed the true
	// value by up to 15, and this error must not turn a value of 0 into an alert.
	lowestBit = 6
	// tieBreakBits is how far below a rung's leading bit numbers are compared when more candidates
	// reach the rung than the budget allows.
	tieBreakBits = 12
)

// Rung is the threshold 2^Bit·(1 + Quarter/4). The ladder has four rungs per power of two below
// 2^Fraction, and one per power of two from there up.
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

// Descent finds the positions of the largest numbers, up to a budget. Each step opens one flag per
// candidate, which tells whether its number is at least [Descent.Threshold].
//
// The descent moves down the ladder, choosing all flagged candidates as long as they fit in the
// budget. The first step at which they do not fit is called crowded: the unflagged candidates are
// dropped, and the rest are compared by their lower bits. Remaining ties are broken by position.
// Methods do not modify the receiver.
type Descent struct {
	Chosen     []uint32 // positions chosen so far, highest threshold first; limited by the budget
	Candidates []uint32 // undecided positions in ascending order; empty once the descent is done
	Crowded    int      // number of candidates flagged at the crowded step, or 0 if none has occurred
	Tied       int      // number of candidates rejected by the final tie-break on position

	budget int
	rung   Rung   // rung whose flags are opened next; after a crowded step, Quarter is 0
	floor  uint64 // inclusive lower bound on the candidates' numbers; 0 until a step is crowded
	last   int    // lowest bit that may be opened

	ceiling uint64  // exclusive upper bound on the candidates' numbers
	ranges  []Range // ranges[i] bounds the number at position Chosen[i]
}

// NewDescent returns a descent that starts at the top rung for numbers below 2^bits.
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

// Next returns the state after one step. flag(i) is the flag of Candidates[i].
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
	case d.floor == 0: // first step to exceed the budget
		next.Crowded = len(above)
		next.last = max(lowestBit, d.rung.Bit-tieBreakBits)
		next.rung = Rung{Bit: d.rung.Bit - 1}
		if hasFourRungs(d.rung.Bit) {
			// The rung's Quarter has already determined the next two bits.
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

// Fits reports whether number is consistent with the flags opened for Chosen[i].
func (d Descent) Fits(i int, number uint64) bool {
	return d.ranges[i].Low <= number && number < d.ranges[i].High
}

// Range is the interval [Low, High) in which a number must lie, given its opened flags.
type Range struct{ Low, High uint64 }

// Select runs a descent on plaintext numbers. It returns the chosen positions and, for each number,
// the range that its flags reveal.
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

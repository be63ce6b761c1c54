package ladder

import (
	"math"
	"slices"
)

// Fraction is the number of fractional bits of a number: 1 is 2^Fraction.
const Fraction = 26

const (
	// lowestBit is the leading bit of the lowest rung. The terms of a number may add up to 15 units
	// too much, which must not make 0 an alert.
	lowestBit = 6
	// depth is the distance from the leading bit of a crowded step to the last bit that splits it.
	depth = 12
)

// Rung is a threshold: the bit Bit and, after it, the two bits of Quarter. The ladder has four rungs
// in each octave below 1, and one in each octave from 1 on.
type Rung struct{ Bit, Quarter int }

// value returns the lowest number that reaches the rung.
func (r Rung) value() uint64 { return uint64(4+r.Quarter) << (r.Bit - 2) }

// split reports whether the octave of a leading bit has four rungs.
func split(bit int) bool { return lowestBit <= bit && bit < Fraction }

// below returns the next lower rung.
func (r Rung) below() Rung {
	switch {
	case r.Quarter > 0:
		return Rung{r.Bit, r.Quarter - 1}
	case split(r.Bit - 1):
		return Rung{r.Bit - 1, 3}
	}
	return Rung{r.Bit - 1, 0}
}

// Descent chooses the positions of the largest numbers, by flags that are opened step by step. A
// flag says whether a candidate's number reaches [Descent.Threshold].
//
// It goes down the ladder, and chooses all that reach a rung, while they fit into the budget. If
// they do not, the step is crowded: only they remain candidates, and their following bits decide.
// Numbers that are equal in these too are taken by position. Its methods do not change it.
type Descent struct {
	Chosen     []uint32 // at most the budget; the higher steps first
	Candidates []uint32 // ascending; empty at the end
	Crowded    int      // positions on the crowded step, chosen or not; 0 while there is none
	Tied       int      // positions that are not chosen, though they have the flags of one that is

	budget int
	rung   Rung   // whose flags are opened next; after a crowded step, only a bit
	floor  uint64 // after a crowded step: what all candidates reach
	last   int    // the lowest bit that is opened

	ceiling uint64  // what no candidate reaches
	ranges  []Range // by index in Chosen
}

// NewDescent begins at the top, for numbers below 2^bits.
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

// Done reports whether no more flags are opened.
func (d Descent) Done() bool { return len(d.Candidates) == 0 }

// Rung returns the comparison of a [Circuit] that gives the next flags.
func (d Descent) Rung() Rung { return d.rung }

// Threshold returns the lowest number whose next flag is set.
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
	case d.floor == 0: // this step is the crowded one
		next.Crowded = len(above)
		next.last = max(lowestBit, d.rung.Bit-depth)
		next.rung = Rung{Bit: d.rung.Bit - 1}
		if split(d.rung.Bit) {
			next.rung.Bit -= 2
		}
	default:
		next.rung.Bit--
	}
	room := d.budget - len(next.Chosen)
	if room > 0 && next.rung.Bit >= next.last {
		return next
	}
	if next.floor > 0 && room > 0 {
		next = next.choose(next.Candidates[:room], next.floor)
		next.Tied = len(next.Candidates) - room
	}
	next.Candidates = nil
	return next
}

// choose returns the state with further chosen positions, whose numbers reach low.
func (d Descent) choose(positions []uint32, low uint64) Descent {
	d.Chosen = slices.Concat(d.Chosen, positions)
	d.ranges = slices.Concat(d.ranges, slices.Repeat([]Range{{low, d.ceiling}}, len(positions)))
	return d
}

// Fits reports whether a number has the flags that were opened for Chosen[i].
func (d Descent) Fits(i int, number uint64) bool {
	return d.ranges[i].Low <= number && number < d.ranges[i].High
}

// Range is what the flags say about a number: it is at least Low, and below High.
type Range struct{ Low, High uint64 }

// Select runs a descent on numbers in the clear. It returns the chosen positions, and what the flags
// say about each number.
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

package ladder

import (
	"math"
	"slices"
)

// This file has the public ladder of thresholds with which protocols 6 and 7 find alerts. It stays
// so that stored sessions can be audited, replayed and recovered.

// tieBreakBits limits the precision of tie-breaking. If more candidates reach a rung than can be
// chosen, they are compared on at most this many bits below the rung's leading bit.
const tieBreakBits = 12

// Rung is one of the fixed thresholds that make up the ladder. Its value is 2^Bit·(1 + Quarter/4).
// There are four rungs per power of two below 2^Fraction, and one per power of two from there up.
type Rung struct{ Bit, Quarter int }

// value returns the rung's threshold as an integer.
func (r Rung) value() uint64 { return uint64(4+r.Quarter) << (r.Bit - 2) }

// hasFourRungs reports whether the ladder has four rungs with the given leading bit.
func hasFourRungs(bit int) bool { return LowestBit <= bit && bit < Fraction }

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

// needsQuarters reports whether the round for the given bit computes flags for the thresholds 1.25,
// 1.5 and 1.75 times 2^bit (see [Circuit.Flags]). This takes three extra products. It is true for
// bits with four rungs, and also for LowestBit-1, because the round for LowestBit reuses one of
// those products.
func needsQuarters(bit int) bool { return hasFourRungs(bit) || hasFourRungs(bit+1) }

// Products returns the number of vector multiplications for the given bit, in a circuit with rungs.
func Products(terms, bit int) int {
	if needsQuarters(bit) {
		return terms + 2
	}
	return terms - 1
}

// WithRungs returns a new circuit that also prepares the comparisons with every [Rung].
func (c Circuit) WithRungs() Circuit {
	c.hasRungs = true
	return c
}

// multiplyRungs returns the extra products for the current bit, given the share of its sum.
func (c Circuit) multiplyRungs(sum Vector) []Vector {
	bit := len(c.rungs)
	if !c.hasRungs || !needsQuarters(bit) {
		return nil
	}
	first, second := c.rungs[bit-1], c.rungs[bit-2]
	return []Vector{sum.times(second[0]), sum.times(first[0]), sum.times(first[2])}
}

// nextRungs returns c.rungs with those of the current bit, given its sum and its reduced products.
func (c Circuit) nextRungs(sum Vector, product func(i int) Vector) [][4]Vector {
	quarters := [4]Vector{sum, sum, sum, sum} // bits with a single rung use only quarter 0
	for quarter := 1; quarter < 4 && needsQuarters(len(c.rungs)); quarter++ {
		quarters[quarter] = product(len(c.carries) + quarter - 1)
	}
	return append(slices.Clip(c.rungs), quarters)
}

// Flags returns the party's shares of one flag per number. A flag is 1 if every bit set in r's
// threshold is also set in the number. For a number that is below all higher rungs, the flag is
// therefore 1 exactly when the number is at least r's threshold.
func (c Circuit) Flags(r Rung) Vector { return c.rungs[r.Bit][r.Quarter] }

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
	d := Descent{budget: budget, rung: Rung{Bit: bits - 1}, last: LowestBit, ceiling: math.MaxUint64}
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
	above, below := partition(d.Candidates, flag)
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
		next.last = max(LowestBit, d.rung.Bit-tieBreakBits)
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

// Misfit returns the index of the first number outside the range that the comparisons revealed for
// it, or -1. numbers[i] is the number at position Chosen[i].
func (d Descent) Misfit(numbers []uint64) int {
	for i, number := range numbers {
		if number < d.ranges[i].Low || number >= d.ranges[i].High {
			return i
		}
	}
	return -1
}

// Range is the interval [Low, High) in which a number must lie, given the revealed comparison
// results.
type Range struct{ Low, High uint64 }

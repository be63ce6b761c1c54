package ladder

import "slices"

// Circuit is one party's state in the bit-by-bit addition of secret-shared terms. A chain of
// ripple-carry adders sums the terms modulo 2^bits, advancing one bit per round. The sum of all
// terms but the last is called the mask. A Circuit is immutable.
type Circuit struct {
	terms   [][]Vector // shares of the unprocessed bits, indexed by [bit][term]; the current bit is first
	carries []Vector   // each adder's carry into the current bit

	// masks and rungs hold one entry for each bit processed so far.
	masks []Vector
	rungs [][4]Vector // shares of the comparison results, one per Rung.Quarter; see [Circuit.Flags]
}

// NewCircuit returns a circuit that adds two or more shared terms. terms[b][i] is the party's share
// of bit b of term i, where bit 0 is the least significant.
func NewCircuit(terms [][]Vector) Circuit {
	none := zero(len(terms[0][0]), terms[0][0].Len())
	return Circuit{terms: terms, carries: slices.Repeat([]Vector{none}, len(terms[0])-1)}
}

// needsQuarters reports whether the round for the given bit computes flags for the thresholds 1.25,
// 1.5 and 1.75 times 2^bit (see [Circuit.Flags]). This takes three extra products. It is true for
// bits with four rungs, and also for lowestBit-1, because the round for lowestBit reuses one of
// those products.
func needsQuarters(bit int) bool { return hasFourRungs(bit) || hasFourRungs(bit+1) }

// Products returns the number of vector multiplications in the round for the given bit.
func Products(terms, bit int) int {
	if needsQuarters(bit) {
		return terms + 2
	}
	return terms - 1
}

// add returns shares of the current bit of the mask and of the sum. It also returns the product
// that each adder needs for its next carry:
//
//	sum = x + y + carry        next carry = carry + (x + carry)·(y + carry)
func (c Circuit) add() (mask, sum Vector, products []Vector) {
	sum = c.terms[0][0]
	for i, carry := range c.carries {
		term := c.terms[0][i+1]
		left := sum.plus(carry)
		products = append(products, left.times(term.plus(carry)))
		mask, sum = sum, left.plus(term)
	}
	return mask, sum, products
}

// Multiply returns the products of the party's shares for the current bit. They are shares of
// degree 2t, which the first 2t+1 parties reshare to reduce the degree.
func (c Circuit) Multiply() Vector {
	_, sum, products := c.add()
	if bit := len(c.rungs); needsQuarters(bit) {
		first, second := c.rungs[bit-1], c.rungs[bit-2]
		products = append(products, sum.times(second[0]), sum.times(first[0]), sum.times(first[2]))
	}
	return Concat(products...)
}

// Next returns the circuit advanced by one bit. products is the party's share of the products from
// [Circuit.Multiply], after reduction to degree t.
func (c Circuit) Next(products Vector) Circuit {
	mask, sum, _ := c.add()
	product := func(i int) Vector { return Concat(products.Slice(i*sum.Len(), (i+1)*sum.Len())) }
	next := Circuit{terms: slices.Clone(c.terms[1:]), masks: append(slices.Clip(c.masks), mask)}
	for i, carry := range c.carries {
		next.carries = append(next.carries, carry.plus(product(i)))
	}
	quarters := [4]Vector{sum, sum, sum, sum} // bits with a single rung use only quarter 0
	for quarter := 1; quarter < 4 && needsQuarters(len(c.rungs)); quarter++ {
		quarters[quarter] = product(len(c.carries) + quarter - 1)
	}
	next.rungs = append(slices.Clip(c.rungs), quarters)
	return next
}

// Flags returns the party's shares of one flag per number. A flag is 1 if every bit set in r's
// threshold is also set in the number. For a number that is below all higher rungs, the flag is
// therefore 1 exactly when the number is at least r's threshold.
func (c Circuit) Flags(r Rung) Vector { return c.rungs[r.Bit][r.Quarter] }

// Mask returns the party's shares of the given bit of the mask. The mask is the sum of all terms
// but the last, so opening it reveals the full sum to any party that knows the last term.
func (c Circuit) Mask(bit int) Vector { return c.masks[bit] }

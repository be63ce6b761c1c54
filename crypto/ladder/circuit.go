package ladder

import "slices"

// Circuit is a party's state in the addition of shared terms, between two bits. A chain of ripple
// adders sums the terms modulo 2^bits; all adders advance by one bit in each round. The sum of all
// terms but the last is the mask. Its methods do not change it.
type Circuit struct {
	terms   [][]Vector // by bit, from the current one on, and by term
	carries []Vector   // by adder: into the current bit

	// By bit, below the current one.
	masks []Vector
	rungs [][4]Vector // by quarter; see [Circuit.Flags]
}

// NewCircuit begins with shares of two or more terms, by bit from the lowest, and then by term.
func NewCircuit(terms [][]Vector) Circuit {
	none := zero(len(terms[0][0]), terms[0][0].Len())
	return Circuit{terms: terms, carries: slices.Repeat([]Vector{none}, len(terms[0])-1)}
}

// prepares reports whether the round of a bit computes its quarters. The lowest rungs need a product
// of the bit below them.
func prepares(bit int) bool { return split(bit) || split(bit+1) }

// Products returns how many vectors are multiplied in the round of a bit.
func Products(terms, bit int) int {
	if prepares(bit) {
		return terms + 2
	}
	return terms - 1
}

// add returns the current bit of the mask and of the sum, and the product of each adder, from which
// its next carry follows:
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

// Multiply returns the products of the party's shares for the current bit. They are shares of degree
// 2t, which a multiplier deals.
func (c Circuit) Multiply() Vector {
	_, sum, products := c.add()
	if bit := len(c.rungs); prepares(bit) {
		first, second := c.rungs[bit-1], c.rungs[bit-2]
		products = append(products, sum.times(second[0]), sum.times(first[0]), sum.times(first[2]))
	}
	return Concat(products...)
}

// Next returns the state before the next bit, given the party's share of degree t of the products.
func (c Circuit) Next(products Vector) Circuit {
	mask, sum, _ := c.add()
	product := func(i int) Vector { return Concat(products.Slice(i*sum.Len(), (i+1)*sum.Len())) }
	next := Circuit{terms: slices.Clone(c.terms[1:]), masks: append(slices.Clip(c.masks), mask)}
	for i, carry := range c.carries {
		next.carries = append(next.carries, carry.plus(product(i)))
	}
	quarters := [4]Vector{sum, sum, sum, sum} // in an octave with one rung, only the first counts
	for quarter := 1; quarter < 4 && prepares(len(c.rungs)); quarter++ {
		quarters[quarter] = product(len(c.carries) + quarter - 1)
	}
	next.rungs = append(slices.Clip(c.rungs), quarters)
	return next
}

// Flags returns shares of the product of the bits that are set in a rung. Of the numbers that reach
// no higher rung, exactly those that reach this one have all these bits.
func (c Circuit) Flags(r Rung) Vector { return c.rungs[r.Bit][r.Quarter] }

// Mask returns shares of a bit of the mask. With the mask, whoever knows the last term has the sum.
func (c Circuit) Mask(bit int) Vector { return c.masks[bit] }

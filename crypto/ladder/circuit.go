package ladder

import "slices"

// Circuit is one party's state in the bit-by-bit addition of secret-shared terms. A chain of
// ripple-carry adders sums the terms modulo 2^bits, advancing one bit per round. The sum of all
// terms but the last is called the mask. A Circuit is immutable.
type Circuit struct {
	terms   [][]Vector // shares of the unprocessed bits, indexed by [bit][term]; the current bit is first
	carries []Vector   // each adder's carry into the current bit

	masks, sums []Vector // shares of the bits processed so far

	hasRungs bool        // see [Circuit.WithRungs]
	rungs    [][4]Vector // shares of the flags of each processed bit, by Rung.Quarter
}

// NewCircuit returns a circuit that adds two or more shared terms. terms[b][i] is the party's share
// of bit b of term i, where bit 0 is the least significant.
func NewCircuit(terms [][]Vector) Circuit {
	none := zero(len(terms[0][0]), terms[0][0].Len())
	return Circuit{terms: terms, carries: slices.Repeat([]Vector{none}, len(terms[0])-1)}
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
	return Concat(append(products, c.multiplyRungs(sum)...)...)
}

// Next returns the circuit advanced by one bit. products is the party's share of the products from
// [Circuit.Multiply], after reduction to degree t.
func (c Circuit) Next(products Vector) Circuit {
	mask, sum, _ := c.add()
	product := func(i int) Vector { return Concat(products.Slice(i*sum.Len(), (i+1)*sum.Len())) }
	next := Circuit{terms: slices.Clone(c.terms[1:]), hasRungs: c.hasRungs}
	next.masks = append(slices.Clip(c.masks), mask)
	next.sums = append(slices.Clip(c.sums), sum)
	for i, carry := range c.carries {
		next.carries = append(next.carries, carry.plus(product(i)))
	}
	if c.hasRungs {
		next.rungs = c.nextRungs(sum, product)
	}
	return next
}

// Ranked returns the party's shares of the sum's bits from [LowestBit] up.
func (c Circuit) Ranked() []Vector { return c.sums[LowestBit:] }

// Mask returns the party's shares of the given bit of the mask. The mask is the sum of all terms
// but the last, so opening it reveals the full sum to any party that knows the last term.
func (c Circuit) Mask(bit int) Vector { return c.masks[bit] }

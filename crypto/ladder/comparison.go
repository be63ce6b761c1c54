package ladder

// Comparison is one party's state in comparing two lists of secret-shared keys, element by element.
// A key is split into blocks, at first one for each bit, and each round of multiplications merges
// pairs of adjacent blocks. A Comparison is immutable.
type Comparison struct {
	// For each block, the lowest first: whether the two keys differ in it and, if they do, the first
	// key's bit at the highest difference.
	differs, greater []Vector
}

// NewComparison returns the comparison of the keys at positions with those at pivots, which must be
// as many. keys holds the party's shares of the keys' bits, the lowest first.
func NewComparison(keys []Vector, positions, pivots []uint32) Comparison {
	var c Comparison
	for _, bit := range keys {
		first := bit.Gather(positions)
		c.differs = append(c.differs, first.plus(bit.Gather(pivots)))
		c.greater = append(c.greater, first)
	}
	return c
}

// Multiply returns two products of the party's shares for each pair of blocks. They have degree 2t.
func (c Comparison) Multiply() Vector {
	var products []Vector
	for high := 1; high < len(c.differs); high += 2 {
		d := c.differs[high]
		products = append(products, d.times(c.differs[high-1]), d.times(c.greater[high].plus(c.greater[high-1])))
	}
	return Concat(products...)
}

// Next returns the comparison with half as many blocks, rounded up. products is the party's share
// of the products from [Comparison.Multiply], after reduction to degree t.
func (c Comparison) Next(products Vector) Comparison {
	var next Comparison
	size := c.differs[0].Len()
	for low := 0; low < len(c.differs); low += 2 {
		differs, greater := c.differs[low], c.greater[low]
		if low+1 < len(c.differs) {
			differs = differs.plus(c.differs[low+1]).plus(products.Slice(low*size, (low+1)*size))
			greater = greater.plus(products.Slice((low+1)*size, (low+2)*size))
		}
		next.differs = append(next.differs, differs)
		next.greater = append(next.greater, greater)
	}
	return next
}

// Greater returns the party's shares of whether each key exceeds its pivot's, once one block is
// left. For equal keys, the result is their lowest bit.
func (c Comparison) Greater() Vector { return c.greater[0] }

package modular

import "slices"

// chain computes a product of powers one multiplication at a time, by the method of Bos and Coster
// (de Rooij, "Efficient exponentiation using precomputation and vector addition chains", 1994). For
// the two largest weights a >= b it uses
//
//	x^a·y^b = x^(a-b)·(x·y)^b
//
// or, if a is much larger, x^a = (x²)^(a/2). The method needs no tables, and the cost per term
// falls as the number of terms grows. Each lane of a pack runs its own chain.
type chain struct {
	heap   []term     // remaining terms, as a max-heap by weight
	bases  [][]uint64 // base of each term; initially aliases the input vector, which is never modified
	memory []uint64   // storage for updated bases, one residue per term
	out    []uint64   // product of the factors completed so far
	empty  bool       // true until the first factor is stored in out
}

// term represents chain.bases[base] raised to a non-zero weight.
type term struct {
	weight uint64
	base   int
}

// halvingRatio decides how a chain reduces its largest weight. If that weight is at least
// halvingRatio times the second largest, it is halved. Otherwise the second largest is subtracted
// from it.
const halvingRatio = 3

// start resets c to compute the product of v[index[i]]^weights[i] into out.
func (c *chain) start(out []uint64, v *Vector, index []uint32, weights []uint64) {
	c.heap, c.bases = slices.Grow(c.heap[:0], len(index)), slices.Grow(c.bases[:0], len(index))
	for i, weight := range weights {
		if weight != 0 {
			c.heap = append(c.heap, term{weight, len(c.bases)})
			c.bases = append(c.bases, v.residue(int(index[i])))
		}
	}
	for i := len(c.heap)/2 - 1; i >= 0; i-- {
		c.siftDown(i)
	}
	c.memory = slices.Grow(c.memory[:0], len(c.bases)*len(out))
	c.out, c.empty = out, true
	copy(out, v.ring.context.oneResidue)
}

// next returns the next multiplication, z = x·y, or nil if the chain is complete. The caller must
// perform it before the next call.
func (c *chain) next() (z, x, y []uint64) {
	for len(c.heap) > 0 {
		first, second := c.heap[0], term{}
		for _, t := range c.heap[1:min(3, len(c.heap))] {
			if t.weight > second.weight {
				second = t
			}
		}
		x = c.bases[first.base]
		switch {
		case first.weight/halvingRatio < second.weight:
			c.lower(first.weight - second.weight)
			y = c.bases[second.base]
			return c.replace(second.base), x, y
		case first.weight%2 == 0:
			c.lower(first.weight / 2)
			return c.replace(first.base), x, x
		}
		c.lower(first.weight - 1)
		if !c.empty {
			return c.out, x, c.out
		}
		copy(c.out, x)
		c.empty = false
	}
	return nil, nil, nil
}

// replace points c.bases[base] at its space in c.memory and returns that slice, so that the caller
// can write a new base without modifying the input vector. The old value is not copied.
func (c *chain) replace(base int) []uint64 {
	c.bases[base] = c.memory[base*len(c.out) : (base+1)*len(c.out)]
	return c.bases[base]
}

// lower replaces the largest weight in the heap with the given smaller value. If the new weight is
// 0, the term is removed.
func (c *chain) lower(weight uint64) {
	c.heap[0].weight = weight
	if weight == 0 {
		last := len(c.heap) - 1
		c.heap[0], c.heap = c.heap[last], c.heap[:last]
	}
	c.siftDown(0)
}

// siftDown moves term i down until the heap order is restored.
func (c *chain) siftDown(i int) {
	h := c.heap
	for child := 2*i + 1; child < len(h); i, child = child, 2*child+1 {
		if child+1 < len(h) && h[child+1].weight > h[child].weight {
			child++
		}
		if h[i].weight >= h[child].weight {
			return
		}
		h[i], h[child] = h[child], h[i]
	}
}

// runChains runs chains to completion, one per lane, using two packs of scratch memory. It calls
// start to set up a new chain for each idle lane, until start returns false.
func (w *worker) runChains(start func(c *chain) bool) {
	var chains [maxLanes]chain
	var others [maxLanes][]uint64
	xs, ys := w.take(1), w.take(1)
	for more := true; ; {
		busy, squares := 0, true
		for l := range w.e.lanes {
			z, x, y := chains[l].next()
			for z == nil && more {
				more = start(&chains[l])
				z, x, y = chains[l].next()
			}
			if z != nil {
				w.to[busy] = z
				w.from[busy], others[busy] = x, y
				squares = squares && &x[0] == &y[0]
				busy++
			}
		}
		if busy == 0 {
			return
		}
		for l := busy; l < w.e.lanes; l++ {
			w.from[l], others[l] = w.oneResidue, w.oneResidue
		}
		if x := w.gathered(xs); squares {
			w.e.sqr(xs, x, &w.ops)
		} else {
			w.from = others
			w.mul(xs, x, w.gathered(ys))
		}
		w.scatter(xs, busy)
	}
}

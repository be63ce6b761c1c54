package modular

import "math/big"

// productBlock is the number of packs that productOfBlocks multiplies into one residue.
const productBlock = 32

// Mul returns the element-wise product. It panics unless both vectors have the same length and
// ring. It is constant-time.
func (v *Vector) Mul(u *Vector) *Vector {
	require(v.ring.same(u.ring), "product of vectors of different rings")
	require(v.n == u.n, "product of vectors of %d and %d elements", v.n, u.n)
	return v.ring.fill(v.n, cheapPacks, 2, func(w *worker, out []uint64, at int) {
		x, y := w.take(1), w.take(1)
		to := at + len(out)/w.digits
		w.load(x, v.residues(at, to))
		w.load(y, u.residues(at, to))
		w.mul(x, x, y)
		w.store(out, x)
	})
}

// scaled multiplies every residue of v by the single residue in factor. It returns v if factor is
// nil.
func (v *Vector) scaled(factor *Vector) *Vector {
	if factor == nil {
		return v
	}
	return v.Mul(factor.Select(make([]int, v.n)))
}

// Product returns the product of all residues, reduced to [0, m), or 1 if v is empty. It is
// constant-time, except that the length of the result can be observed.
func (v *Vector) Product() *big.Int {
	for v.n > 1 {
		v = v.productOfBlocks(v.ring)
	}
	if v.n == 0 {
		return big.NewInt(1)
	}
	return v.At(0)
}

// productOfBlocks splits v into blocks of productBlock packs and returns a vector with the product
// of each block. The products are computed in the ring r, which must be v.ring or v.ring.root.
func (v *Vector) productOfBlocks(r *Ring) *Vector {
	c := r.context
	run := productBlock * c.e.lanes
	out := r.empty(ceilDiv(v.n, run))
	c.each(out.n, heavy, 3, func(w *worker, b int) {
		z, x := w.take(1), w.take(1)
		for at := b * run; at < min(v.n, (b+1)*run); at += c.e.lanes {
			for l := range c.e.lanes {
				w.from[l] = c.oneResidue
				if at+l < v.n {
					w.from[l] = v.residue(at + l)[:c.digits]
				}
			}
			if at == b*run {
				w.gather(z)
			} else {
				w.mul(z, z, w.gathered(x))
			}
		}
		w.multiplyLanes(z)
		w.store(out.residue(b), z)
	})
	return out
}

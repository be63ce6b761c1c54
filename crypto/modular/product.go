package modular

import "math/big"

// productBlock is the number of packs that one step of Product multiplies together.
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

// Product returns the product of all residues in [0, m), or 1 if there are none. It is
// constant-time.
func (v *Vector) Product() *big.Int {
	for v.n > 1 {
		v = v.productOfBlocks()
	}
	if v.n == 0 {
		return big.NewInt(1)
	}
	return v.At(0)
}

// productOfBlocks multiplies runs of productBlock packs.
func (v *Vector) productOfBlocks() *Vector {
	c := v.ring.context
	run := productBlock * c.e.lanes
	out := v.ring.empty(ceilDiv(v.n, run))
	c.each(out.n, heavy, 3, func(w *worker, b int) {
		w.product(out.residue(b), v.residues(b*run, min(v.n, (b+1)*run)))
	})
	return out
}

// product sets out to the product of one or more residues.
func (w *worker) product(out, residues []uint64) {
	p, x := w.take(1), w.take(1)
	copy(p, w.one)
	whole := w.size // words in a full pack of residues
	first := len(residues) % whole
	w.partial(p, residues[:first])
	for residues = residues[first:]; len(residues) > 0; residues = residues[whole:] {
		w.load(x, residues[:whole])
		w.mul(p, p, x)
	}
	w.multiplyLanes(p)
	w.store(out, p)
}

// partial sets the first lanes of z to the given residues.
func (w *worker) partial(z, residues []uint64) {
	for i, x := range residues {
		z[i%w.digits*w.e.lanes+i/w.digits] = x
	}
}

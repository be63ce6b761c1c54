package modular

// Horner splits v into consecutive groups of the given size and combines each into one residue:
//
//	out[j] = ∏_{i < group} v[j·group + i]^(2^(shift·i))
//
// In an additively homomorphic scheme this puts plaintext i of a group at bit shift·i. The last
// group can be shorter. Horner panics if group < 1 or shift < 0. The running time does not depend
// on the values of the residues.
func (v *Vector) Horner(group, shift int) *Vector {
	require(group >= 1 && shift >= 0, "horner with groups of %d and a shift of %d", group, shift)
	runs := ceilDiv(v.n, group)
	// Each lane processes one group. An incomplete final group is padded with ones.
	return v.ring.fill(runs, heavy, 2, func(w *worker, out []uint64, at int) {
		x, z := w.take(1), w.take(1)
		copy(z, w.one)
		for i := min(group, v.n-at*group) - 1; i >= 0; i-- {
			for l := range w.e.lanes {
				w.from[l] = w.oneResidue
				if k := (at+l)*group + i; at+l < runs && k < v.n {
					w.from[l] = v.residue(k)
				}
			}
			w.gather(x)
			w.mul(z, z, x)
			if i > 0 {
				w.sqr(z, shift)
			}
		}
		w.store(out, z)
	})
}

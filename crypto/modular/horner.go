package modular

// Horner splits v into runs of length group and combines each run into one residue:
//
//	out[j] = ∏_{i < group} v[j·group + i]^(2^(shift·i))
//
// In an additively homomorphic scheme this puts plaintext i of a run at bit shift·i. The last run
// can be shorter. Horner panics if group is below 1 or shift is negative. The running time depends
// only on the number of residues, group and shift.
func (v *Vector) Horner(group, shift int) *Vector {
	require(group >= 1 && shift >= 0, "horner with groups of %d and a shift of %d", group, shift)
	runs := ceilDiv(v.n, group)
	// Each lane processes one run. An incomplete final run is padded with ones.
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

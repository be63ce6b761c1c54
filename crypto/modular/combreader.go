package modular

import "math/big"

// combReader looks up the entries of a fixed base for some packs of exponents.
//
// A lookup can serve several packs for the price of one. If there are too few, it also fetches
// their entries for the next places, so a small batch costs no more for each exponent.
type combReader struct {
	f       *FixedBase
	w       *worker
	secret  *secrets
	packs   int
	buffers []uint64 // the result of the last lookup in each block
}

// reader returns a reader for up to maxCombPacks packs. For each block, it takes lookupPacks packs
// of working memory.
func (f *FixedBase) reader(w *worker, exps []*big.Int) combReader {
	r := combReader{f: f, w: w, secret: w.secrets(f.bits), packs: ceilDiv(len(exps), w.e.lanes)}
	r.buffers = w.take(f.shape.blocks * w.e.lookupPacks)
	for i := range r.packs * w.e.lanes {
		r.secret.set(i, exps[min(i, len(exps)-1)])
	}
	return r
}

// entries returns the entries of a block for pack p at a place. The caller must go through the
// places of each block from the last to the first, and at each place through all packs in a row.
// It may overwrite the result, which is valid until the next call.
func (r *combReader) entries(block, place, p int) []uint64 {
	w, width := r.w, r.w.e.lookupPacks
	buffer := r.buffers
	// A block needs its own buffer only if a lookup spans several places. A shared one stays cached.
	if r.packs%width != 0 {
		buffer = buffer[block*width*w.size:]
	}
	served := (r.f.shape.places(block)-1-place)*r.packs + p
	if served%width == 0 {
		w.e.lookup(buffer[:width*w.size], r.f.block(w.context, block), r.indices(block, place, p))
	}
	return w.pack(buffer, served%width)
}

// indices returns the indices for a lookup that starts with pack p at a place. Those past the
// first place of the block repeat it, and their entries are not used.
func (r *combReader) indices(block, place, p int) []uint64 {
	c, lanes := r.f.shape, r.w.e.lanes
	for i := range r.w.e.lookupPacks {
		pack := (p + i) % r.packs
		column := block*c.depth + max(0, place-(p+i)/r.packs)
		for l := range lanes {
			r.w.lookups[i*lanes+l] = r.secret.column(pack*lanes+l, c, column)
		}
	}
	return r.w.lookups
}

// column returns the digit formed by the bits of exponent l in one column.
func (x *secrets) column(l int, c comb, column int) uint64 {
	var digit uint64
	value := x.value[l*x.words:][:x.words]
	for row := range c.rows {
		if bit := uint(row*c.columns + column); bit < uint(x.bits) {
			digit |= value[bit/64] >> (bit % 64) & 1 << row
		}
	}
	return digit
}

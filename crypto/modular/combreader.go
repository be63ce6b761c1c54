package modular

import "math/big"

// combReader fetches the [FixedBase] table entries needed by several packs of exponents.
//
// On some backends, one table lookup returns the entries for several packs. If the batch has too
// few packs to use them all, the same lookup also fetches the entries for the following columns, so
// that small batches cost no more per exponent.
type combReader struct {
	f      *FixedBase
	w      *worker
	secret *secrets
	packs  int
	// buffers holds fetched table entries. Each table block has space for the results of one
	// lookup.
	buffers []uint64
}

// reader returns a combReader for exps, which must fit in maxCombPacks packs. It takes lookupPacks
// packs of w's scratch memory per table block.
func (f *FixedBase) reader(w *worker, exps []*big.Int) combReader {
	r := combReader{f: f, w: w, secret: w.secrets(f.shape.rows * f.shape.columns), packs: ceilDiv(len(exps), w.e.lanes)}
	r.buffers = w.take(f.shape.blocks * w.e.lookupPacks)
	for i := range r.packs * w.e.lanes {
		r.secret.set(i, exps[min(i, len(exps)-1)])
	}
	return r
}

// entries returns the table entries that pack p needs for one column; place is the column's index
// within block. The caller must visit each block's columns in descending order, and request all
// packs in order before moving to another column. The result may be modified and is valid until the
// next call.
func (r *combReader) entries(block, place, p int) []uint64 {
	w, width := r.w, r.w.e.lookupPacks
	buffer := r.buffers
	// If a lookup can prefetch entries for later columns, each block needs its own buffer.
	// Otherwise all blocks share one buffer, which stays in the CPU cache.
	if r.packs%width != 0 {
		buffer = buffer[block*width*w.size:]
	}
	served := (r.f.shape.places(block)-1-place)*r.packs + p
	if served%width == 0 {
		w.e.lookup(buffer[:width*w.size], r.f.table[block], r.indices(block, place, p))
	}
	return w.pack(buffer, served%width)
}

// indices returns the table indices for a lookup that starts at pack p of the given column (block,
// place). A lookup that runs past the block's column 0 is padded by repeating that column.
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

// column returns the table index formed by one column of exponent l, when the exponent's bits are
// arranged in the matrix described by c. x must be as wide as the whole matrix. See [FixedBase].
func (x *secrets) column(l int, c comb, column int) uint64 {
	var digit uint64
	value := x.value[l*x.words:][:x.words]
	for bit := (c.rows-1)*c.columns + column; bit >= 0; bit -= c.columns {
		digit = digit<<1 | value[uint(bit)/64]>>(uint(bit)%64)&1
	}
	return digit
}

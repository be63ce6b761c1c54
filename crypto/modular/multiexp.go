package modular

import (
	"fmt"
	"iter"
	"runtime"
	"slices"
	"sync/atomic"
)

// Sums describes weighted sums over the n elements of a vector, in compressed row format. Row k
// consists of the terms i with Offsets[k] <= i < Offsets[k+1], and term i is element Index[i] with
// weight Weights[i]. An element can occur in several rows and more than once in a row. The zero
// value has no rows.
type Sums struct {
	Offsets []int    // rows+1 offsets, ascending from 0 to the number of terms
	Index   []uint32 // vector index of each term; must be below n
	Weights []uint64 // weight of each term
}

// Rows returns the number of rows.
func (s Sums) Rows() int { return max(0, len(s.Offsets)-1) }

// Validate returns an error unless the rows are well-formed and refer only to elements below n.
func (s Sums) Validate(n int) error {
	if len(s.Index) != len(s.Weights) {
		return fmt.Errorf("modular: %d indices for %d weights", len(s.Index), len(s.Weights))
	}
	last := 0
	for k, o := range s.Offsets {
		if o < last || (k == 0 && o != 0) {
			return fmt.Errorf("modular: offset %d is %d, must not be below the one before and start with 0", k, o)
		}
		last = o
	}
	if last != len(s.Index) {
		return fmt.Errorf("modular: rows end at term %d of %d", last, len(s.Index))
	}
	for i, x := range s.Index {
		if uint64(x) >= uint64(n) {
			return fmt.Errorf("modular: term %d refers to element %d of %d", i, x, n)
		}
	}
	return nil
}

// MultiExp returns one residue for each row of s:
//
//	out[k] = ∏_{Offsets[k] <= i < Offsets[k+1]} v[Index[i]]^Weights[i]
//
// An empty row gives 1. MultiExp panics if s is not valid for v. Running time and memory accesses
// depend on the weights and the lengths of rows. The weights must therefore be public, or known
// only to the caller on a machine that nobody else can observe.
//
// MultiExp splits long rows into segments, computes them in parallel, and multiplies each row's
// partial results.
func (v *Vector) MultiExp(s Sums) *Vector {
	if err := s.Validate(v.n); err != nil {
		panic(err.Error())
	}
	c := v.ring.context
	segments := s.segments(c.e.lanes * runtime.GOMAXPROCS(0))
	// Start the longest segments first, so that all lanes finish at about the same time.
	order := make([]int, len(segments))
	for k := range order {
		order[k] = k
	}
	slices.SortFunc(order, func(a, b int) int { return segments[b].terms() - segments[a].terms() })
	parts := v.ring.empty(len(segments))
	var taken atomic.Int64
	start := func(lane *chain) bool {
		i := int(taken.Add(1)) - 1
		if i < len(order) {
			g := segments[order[i]]
			lane.start(parts.residue(order[i]), v, s.Index[g.from:g.to], s.Weights[g.from:g.to])
		}
		return i < len(order)
	}
	// Ignore the index ranges that spread offers: each lane claims its next segment by calling
	// start.
	spread(len(segments), c.e.lanes, func(iter.Seq2[int, int]) {
		w := c.worker(2)
		w.runChains(start)
		c.pool.Put(w)
	})
	if len(segments) == s.Rows() {
		return parts
	}
	return parts.join(segments, s.Rows())
}

// Sums.segments splits rows that have too many terms. It chooses the limit between minSegment and
// maxSegment: shorter segments cost more per term, and longer ones need more scratch memory.
const (
	minSegment = 32
	maxSegment = 2048
)

// segment is a run of consecutive terms of one row.
type segment struct{ row, from, to int }

func (g segment) terms() int { return g.to - g.from }

// segments splits the rows of s into segments short enough to be spread evenly over the given
// number of lanes, which is the total for all cores. Every row yields at least one segment.
func (s Sums) segments(lanes int) []segment {
	share := max(minSegment, ceilDiv(len(s.Index), lanes))
	limit := ceilDiv(share, ceilDiv(share, maxSegment))
	segments := make([]segment, 0, s.Rows()+len(s.Index)/limit)
	for k := range s.Rows() {
		from, end := s.Offsets[k], s.Offsets[k+1]
		for left := max(1, ceilDiv(end-from, limit)); left > 0; left-- {
			to := from + (end-from)/left
			segments = append(segments, segment{k, from, to})
			from = to
		}
	}
	return segments
}

// join multiplies the per-segment results in v into one residue per row. Each lane processes one
// row.
func (v *Vector) join(segments []segment, rows int) *Vector {
	first := make([]int, rows+1) // index of each row's first segment
	for _, s := range segments {
		first[s.row+1]++
	}
	for k := range rows {
		first[k+1] += first[k]
	}
	return v.ring.fill(rows, cheapPacks, 2, func(w *worker, out []uint64, at int) {
		x, z := w.take(1), w.take(1)
		copy(z, w.one)
		for i, more := 0, true; more; i++ {
			more = false
			for l := range w.e.lanes {
				w.from[l] = w.oneResidue
				if row := at + l; row < rows && first[row]+i < first[row+1] {
					w.from[l], more = v.residue(first[row]+i), true
				}
			}
			w.gather(x)
			if i == 0 {
				copy(z, x)
			} else if more {
				w.mul(z, z, x)
			}
		}
		w.store(out, z)
	})
}

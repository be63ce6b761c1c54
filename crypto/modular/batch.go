package modular

import (
	"crypto/subtle"
	"iter"
	"runtime"
	"sync"
	"sync/atomic"
)

// Grain sizes for spread. The grain is the minimum number of elements per chunk of work, and is
// larger for cheaper elements.
const (
	heavy      = 1  // each element costs about one exponentiation
	cheap      = 16 // each element costs about one multiplication or less
	cheapPacks = 4  // like cheap, but each element is a group of residues; see eachPack
)

// chunksPerWorker is the number of chunks per goroutine that spread aims for. More chunks balance
// uneven work better, but each adds scheduling overhead.
const chunksPerWorker = 8

// spread splits [0, n) into chunks and calls work once on each of up to GOMAXPROCS goroutines,
// including the caller's. The calls share an iterator that yields each chunk once. All chunks but
// the last have at least grain elements, so no goroutine is started if n <= grain.
//
// The calls run with Arm's data-independent timing enabled, so all arithmetic on secrets must go
// through spread.
func spread(n, grain int, work func(chunks iter.Seq2[int, int])) {
	workers := runtime.GOMAXPROCS(0)
	size := max(grain, ceilDiv(n, workers*chunksPerWorker))
	count := ceilDiv(n, size)
	var next atomic.Int64
	chunks := func(yield func(from, to int) bool) {
		for {
			c := int(next.Add(1)) - 1
			if c >= count || !yield(c*size, min(n, (c+1)*size)) {
				return
			}
		}
	}
	subtle.WithDataIndependentTiming(func() { // new goroutines inherit the mode
		var group sync.WaitGroup
		for range min(workers, count) - 1 {
			group.Go(func() { work(chunks) })
		}
		if count > 0 {
			work(chunks)
		}
		group.Wait()
	})
}

// each calls work in parallel for every i in [0, n). Each call receives a worker with enough free
// scratch memory for the given number of packs (groups of residues).
func (c *context) each(n, grain, packs int, work func(w *worker, i int)) {
	spread(n, grain, func(chunks iter.Seq2[int, int]) {
		w := c.worker(packs)
		for from, to := range chunks {
			for i := from; i < to; i++ {
				w.taken = 0
				work(w, i)
			}
		}
		c.pool.Put(w)
	})
}

// eachPack is like each, but calls work once per pack, a group of residues that the backend
// processes at once. [from, to) is the pack's range within [0, n). grain is measured in packs.
func (c *context) eachPack(n, grain, packs int, work func(w *worker, from, to int)) {
	lanes := c.e.lanes
	c.each(ceilDiv(n, lanes), grain, packs, func(w *worker, p int) { work(w, p*lanes, min(n, (p+1)*lanes)) })
}

// fill computes a new vector of n residues in parallel. It calls work once per pack (see eachPack).
// Each call must write to out, the section of the vector that starts at index at.
func (r *Ring) fill(n, grain, packs int, work func(w *worker, out []uint64, at int)) *Vector {
	v := r.empty(n)
	r.context.eachPack(n, grain, packs, func(w *worker, from, to int) { work(w, v.residues(from, to), from) })
	return v
}

// ceilDiv returns a/b rounded up, for a >= 0 and b > 0.
func ceilDiv(a, b int) int { return (a + b - 1) / b }

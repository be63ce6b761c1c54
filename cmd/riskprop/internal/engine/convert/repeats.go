package convert

import (
	"hash/maphash"
	"math"
	"math/bits"
	"slices"

	"riskprop/party/parallel"
)

// Bounds of the memory for finding repeated rows.
const (
	maxHashes  = 1 << 20
	maxPending = 1 << 17
)

// repeats finds rows that have been there before. Beyond maxHashes distinct rows it checks a
// sample, which still reveals a day or a file that was exported twice. Rows wait in shards that fit
// into a CPU cache, and are checked concurrently.
type repeats struct {
	seed    maphash.Seed
	shards  [256]repeatShard
	pending int    // rows in all shards
	mask    uint64 // the bits that are 0 in the hashes of the sample
	partial bool   // rows have only the mapped columns
	lines   lineCount
}

type repeatShard struct {
	seen    []uint64
	pending []hashedRow
	count   int // of repeated rows
	first   int // the line of the first
}

type hashedRow struct {
	hash uint64
	line int // see lineCount
}

// add adds the current row of a table.
func (r *repeats) add(row *cursor, id identity) {
	if id.hash&r.mask != 0 {
		return
	}
	s := &r.shards[id.shard]
	s.pending = append(s.pending, hashedRow{id.hash, r.lines.of(row)})
	r.pending++
	if r.pending == maxPending {
		r.check()
	}
}

// check counts the repeats among the pending rows.
func (r *repeats) check() {
	parallel.For(len(r.shards), func(i int) { r.shards[i].check(r.mask) })
	r.pending = 0
	distinct := 0
	for _, s := range r.shards {
		distinct += len(s.seen)
	}
	if distinct > maxHashes {
		r.mask = r.mask<<1 | 1
	}
}

func (s *repeatShard) check(mask uint64) {
	if len(s.pending) == 0 && mask == 0 {
		return
	}
	seen := slices.DeleteFunc(s.seen, func(hash uint64) bool { return hash&mask != 0 })
	// An open-addressing table of positions in seen, from 1.
	slots := make([]uint32, 2<<bits.Len(uint(len(seen)+len(s.pending))))
	find := func(hash uint64) *uint32 {
		for i := hash >> 32; ; i++ {
			if slot := &slots[i&uint64(len(slots)-1)]; *slot == 0 || seen[*slot-1] == hash {
				return slot
			}
		}
	}
	for i, hash := range seen {
		*find(hash) = uint32(i + 1)
	}
	for _, row := range s.pending {
		if slot := find(row.hash); *slot == 0 {
			seen = append(seen, row.hash)
			*slot = uint32(len(seen))
			continue
		}
		s.count++
		if s.count == 1 {
			s.first = row.line
		}
	}
	s.seen = seen
	s.pending = s.pending[:0]
}

// finish returns the repeated rows, and frees the memory.
func (r *repeats) finish() (twice tally) {
	r.check()
	first := math.MaxInt
	for _, s := range r.shards {
		twice.count += s.count
		if s.count > 0 && s.first < first {
			first = s.first
			twice.first = r.lines.place(first)
		}
	}
	clear(r.shards[:])
	return twice
}

package convert

import (
	"hash/maphash"
	"math"
	"math/bits"
	"slices"

	"riskprop/party/parallel"
)

// Limits on the memory used to detect repeated rows.
const (
	maxHashes  = 1 << 20
	maxPending = 1 << 17
)

// repeats detects identical rows. Beyond maxHashes distinct rows it checks only a sample, which
// still reveals a day or file exported twice. Rows are queued in shards that fit in a CPU cache and
// are checked concurrently.
type repeats struct {
	seed    maphash.Seed
	shards  [256]repeatShard
	pending int    // number of unchecked rows across all shards
	mask    uint64 // a row is sampled if hash&mask == 0
	partial bool   // some row hashes omit unused columns, which are not read from Parquet files
	lines   lineCount

	repeatCounts // set by finish
}

// repeatCounts estimates from the sample how many of all rows repeat an earlier one.
type repeatCounts struct {
	withinFiles, acrossFiles int // by whether the earlier row is in the same file
}

type repeatShard struct {
	seen    []hashedRow
	pending []hashedRow
	count   int // number of repeated rows
	first   int // line number of the first repeated row

	repeatCounts
}

type hashedRow struct {
	hash uint64
	line int // line number across all files
}

// add queues the current row for checking if it is in the sample.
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

// check counts the repeats among the pending rows. It halves the sampling rate if more than
// maxHashes hashes are stored.
func (r *repeats) check() {
	parallel.For(len(r.shards), func(i int) { r.shards[i].check(r.mask, &r.lines) })
	r.pending = 0
	distinct := 0
	for _, s := range r.shards {
		distinct += len(s.seen)
	}
	if distinct > maxHashes {
		r.mask = r.mask<<1 | 1
	}
}

func (s *repeatShard) check(mask uint64, lines *lineCount) {
	if len(s.pending) == 0 && mask == 0 {
		return
	}
	seen := slices.DeleteFunc(s.seen, func(row hashedRow) bool { return row.hash&mask != 0 })
	// slots is an open-addressing hash table of 1-based indices into seen.
	slots := make([]uint32, 2<<bits.Len(uint(len(seen)+len(s.pending))))
	find := func(hash uint64) *uint32 {
		for i := hash >> 32; ; i++ {
			if slot := &slots[i&uint64(len(slots)-1)]; *slot == 0 || seen[*slot-1].hash == hash {
				return slot
			}
		}
	}
	for i, row := range seen {
		*find(row.hash) = uint32(i + 1)
	}
	for _, row := range s.pending {
		slot := find(row.hash)
		if *slot == 0 {
			seen = append(seen, row)
			*slot = uint32(len(seen))
			continue
		}
		weight := int(mask + 1) // the number of rows that a sampled row represents now
		if seen[*slot-1].line <= lines.file(row.line).before {
			s.acrossFiles += weight
		} else {
			s.withinFiles += weight
		}
		s.count++
		if s.count == 1 {
			s.first = row.line
		}
	}
	s.seen = seen
	s.pending = s.pending[:0]
}

// finish returns the tally of repeated rows and frees the shards.
func (r *repeats) finish() (twice tally) {
	r.check()
	first := math.MaxInt
	for _, s := range r.shards {
		twice.count += s.count
		r.withinFiles += s.withinFiles
		r.acrossFiles += s.acrossFiles
		if s.count > 0 && s.first < first {
			first = s.first
			twice.first = r.lines.place(first)
		}
	}
	clear(r.shards[:])
	return twice
}

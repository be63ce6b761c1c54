package convert

import (
	"cmp"
	"hash/maphash"
	"math/bits"
	"slices"

	"riskprop/cmd/riskprop/internal/convert/cell"
	"riskprop/party/parallel"
)

// Limits on the memory used to detect repeated rows.
const (
	maxDistinct = 1 << 18
	maxPending  = 1 << 17
)

// repeats detects payments with the same accounts, day, direction and amount. Beyond maxDistinct
// distinct payments it checks only a sample, which still reveals a day or file exported twice. Rows
// are queued in shards that fit in a CPU cache and are checked concurrently.
type repeats struct {
	seed    maphash.Seed
	shards  [256]repeatShard
	pending int    // number of unchecked rows across all shards
	mask    uint64 // a row is sampled if hash&mask == 0
	lines   lineCount

	// These fields are set by finish.
	acrossFiles int              // estimated number of rows that repeat a payment of an earlier file
	distinct    map[cell.Day]int // number of distinct payments in the sample
	recurring   []hashedRow      // the sample's payments that occur again
}

type repeatShard struct {
	seen        []hashedRow
	pending     []hashedRow
	count       int // estimated number of repeated rows
	acrossFiles int
}

type hashedRow struct {
	hash  uint64
	line  int    // line number across all files
	again int    // line number of the first repeat, or 0
	pair  uint32 // hash of the payer and the payee
	day   cell.Day
}

// add queues p, the payment in the current row, for checking if its checksum is in the sample.
func (r *repeats) add(row *cursor, p payment, checksum uint64) {
	if checksum&r.mask != 0 {
		return
	}
	// The low bits are used for sampling, and the high bits select a slot.
	s := &r.shards[uint8(checksum>>24)]
	pair := uint32(maphash.Comparable(r.seed, p.pair()))
	s.pending = append(s.pending, hashedRow{hash: checksum, line: r.lines.of(row), pair: pair, day: p.day})
	r.pending++
	if r.pending == maxPending {
		r.check()
	}
}

// check counts the repeats among the pending rows. It halves the sampling rate if more than
// maxDistinct hashes are stored.
func (r *repeats) check() {
	parallel.For(len(r.shards), func(i int) { r.shards[i].check(r.mask, &r.lines) })
	r.pending = 0
	distinct := 0
	for _, s := range r.shards {
		distinct += len(s.seen)
	}
	if distinct > maxDistinct {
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
		original := &seen[*slot-1]
		original.again = cmp.Or(original.again, row.line)
		weight := int(mask + 1) // the number of rows that a sampled row represents now
		s.count += weight
		if lines.file(original.line) != lines.file(row.line) {
			s.acrossFiles += weight
		}
	}
	s.seen = seen
	s.pending = s.pending[:0]
}

// finish returns the tally of repeated rows and frees the shards.
func (r *repeats) finish() (twice tally) {
	r.check()
	r.distinct = make(map[cell.Day]int)
	for _, s := range r.shards {
		twice.count += s.count
		r.acrossFiles += s.acrossFiles
		for _, row := range s.seen {
			r.distinct[row.day]++
			if row.again != 0 {
				r.recurring = append(r.recurring, row)
			}
		}
	}
	clear(r.shards[:])
	if r.recurring == nil { // the sample may have shrunk since
		return tally{}
	}
	slices.SortFunc(r.recurring, func(a, b hashedRow) int { return a.again - b.again })
	twice.first = r.lines.place(r.recurring[0].again)
	return twice
}

// firstCopy returns the place of the first repeat on a day, or in an export, that has too many
// repeats to be real, or else "". If withinFiles is set, it ignores repeats of an earlier file.
func (r *repeats) firstCopy(withinFiles bool) string {
	all := slices.DeleteFunc(slices.Clone(r.recurring), func(row hashedRow) bool {
		return withinFiles && r.isAcrossFiles(row)
	})
	byDay := make(map[cell.Day][]hashedRow)
	for _, row := range all {
		byDay[row.day] = append(byDay[row.day], row)
	}
	for _, row := range all {
		if r.areCopies(byDay[row.day], r.distinct[row.day], 5) {
			return r.lines.place(row.again)
		}
		delete(byDay, row.day)
	}
	distinct := 0
	for _, count := range r.distinct {
		distinct += count
	}
	if r.areCopies(all, distinct, 2) {
		return r.lines.place(all[0].again)
	}
	return ""
}

// areCopies reports whether too many of the distinct payments recur: a third, so that a quarter of
// the rows are repeats, between ten pairs of accounts; or all, between fewestPairs. A few customers
// may well repeat their payments, and that may be laundering. They would not do so in another file,
// where a pair therefore counts once for each day.
func (r *repeats) areCopies(recurring []hashedRow, distinct, fewestPairs int) bool {
	pairs := make(map[hashedRow]bool)
	for _, row := range recurring {
		key := hashedRow{pair: row.pair}
		if r.isAcrossFiles(row) {
			key.day = row.day
		}
		pairs[key] = true
	}
	isThird, isAll := 3*len(recurring) >= distinct, len(recurring) == distinct
	return (isThird && len(pairs) >= 10) || (isAll && len(pairs) >= fewestPairs)
}

func (r *repeats) isAcrossFiles(row hashedRow) bool {
	return r.lines.file(row.line) != r.lines.file(row.again)
}

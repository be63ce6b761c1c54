package convert

import (
	"cmp"
	"hash/maphash"
)

// copies finds files that list the same payments as an earlier file, such as a corrected export
// beside the one that it replaces. It compares whole days, since two files may well have a few
// payments between the same accounts. Rows with a transaction id are never copies: the id either
// merges them or tells them apart.
type copies struct {
	files  map[uint64]string // first file in which each checksum of a fileDay was seen
	rows   int               // rows that can affect the sums, with or without an id
	copied tally             // rows that an earlier file also has
}

// fileDay summarizes one file's rows without a transaction id for a slot of [daySums].
type fileDay struct {
	rows     int
	payments uint64 // sum of the rows' checksums, as in daySums
	bookings uint64 // like payments, but it omits the amounts, and covers the kinds and the source system
}

// addToCopies records p, the payment in the current row. Its slot and checksum are those of
// [daySums].
func (c *duplicateChecker) addToCopies(p payment, hasID bool, slot uint, checksum uint64) {
	c.seen.copies.rows++
	if hasID {
		return
	}
	day := &c.days[slot]
	day.rows++
	day.payments += checksum
	day.bookings += maphash.Comparable(c.seen.repeats.seed, [3]uint64{
		uint64(p.source)<<32 | uint64(p.destination), uint64(p.day)<<8 | uint64(p.flags),
		uint64(c.row.layout.system)<<16 | uint64(p.kind)})
}

// addFile counts the rows of each day that equals a day of an earlier file, with or without its
// amounts.
func (c *copies) addFile(name string, days []fileDay) {
	for _, day := range days {
		if day.rows == 0 {
			continue
		}
		original := cmp.Or(c.files[day.payments], c.files[day.bookings])
		if original == "" {
			c.files[day.payments] = name
			c.files[day.bookings] = name
			continue
		}
		c.copied.count += day.rows
		c.copied.first = cmp.Or(c.copied.first, original+" and "+name)
	}
}

// exportedTwice reports whether at least a quarter of the rows count twice because two files list
// them. A correction may change a row on most days, so once the files agree on one day, it also
// counts identical rows.
func (d *duplicates) exportedTwice() bool {
	copied := d.copies.copied.count
	return copied > 0 && 4*max(copied, d.repeats.acrossFiles) >= d.copies.rows
}

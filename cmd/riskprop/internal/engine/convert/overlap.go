package convert

import (
	"hash/maphash"

	"riskprop/cmd/riskprop/internal/engine/convert/columns"
)

// daySums has a file's checksums of the cash deposits and of the other payments of each day, modulo
// 512 days. They reveal overlapping files that no transaction id connects.
type daySums [2 * 512]uint64

// origin is the file that first had a checksum.
type origin struct {
	file   string
	layout *layout
	hasIDs bool
}

// addToDay adds a payment to the checksum of its day. It leaves out the kind, for which each system
// has its own words.
func (c *duplicateChecker) addToDay(p payment) {
	slot := 2 * uint(p.day)
	if p.source == 0 && p.flags&notCash == 0 {
		slot++
	}
	c.sums[slot%uint(len(c.sums))] += maphash.Comparable(c.seen.repeats.seed, [3]uint64{
		uint64(p.source)<<32 | uint64(p.destination), uint64(p.day)<<8 | uint64(p.flags), uint64(p.amount)})
}

// compareDays notes if the file has a day with the same payments as an earlier file.
func (c *duplicateChecker) compareDays() {
	own := &origin{c.row.Name, c.row.layout, c.row.has(columns.ID)}
	twin := ""
	for _, sum := range c.sums {
		switch first := c.seen.origins[sum]; {
		case sum == 0:
		case first == nil:
			c.seen.origins[sum] = own
		case !first.hasIDs || !own.hasIDs || first.layout.system != c.row.layout.system:
			twin = first.file
		}
	}
	if twin != "" {
		c.seen.overlaps.addAt(c.row.Name + ", also in " + twin)
	}
}

// exportedTwice reports whether files overlap, and at least a quarter of the rows are repeats.
func (d *duplicates) exportedTwice(rows int) bool {
	repeated := d.identical.count * int(d.repeats.mask+1) // the count is that of a sample
	return d.overlaps.count > 0 && 4*repeated >= rows
}

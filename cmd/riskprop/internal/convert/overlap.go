package convert

import (
	"hash/maphash"

	"riskprop/cmd/riskprop/internal/convert/columns"
)

// daySums holds a file's daily checksums, indexed by day modulo 512. Each day has one for cash
// deposits and one for other payments. The checksums detect overlapping files without relying on
// transaction ids.
type daySums [2 * 512]uint64

// origin describes the first file in which a daily checksum was seen.
type origin struct {
	file   string
	layout *layout
	hasIDs bool
}

// addToDay adds r's payment, which must be able to affect the sums, to the checksum of its day. The
// checksum omits the kind, because two source systems may name one transaction type differently.
// The payment is also compared with the earlier ones.
func (c *duplicateChecker) addToDay(r *parsedRow) {
	p := r.payment
	slot := 2 * uint(p.day)
	if p.source == 0 && p.flags&notCash == 0 {
		slot++
	}
	slot %= uint(len(c.sums))
	checksum := maphash.Comparable(c.seen.repeats.seed, [3]uint64{
		uint64(p.source)<<32 | uint64(p.destination), uint64(p.day)<<8 | uint64(p.flags), uint64(p.amount)})
	c.sums[slot] += checksum
	c.addToCopies(p, r.identity.hasID, slot, checksum)
	// Without days, only its id distinguishes a standing order from a copy.
	if !r.identity.hasID || c.hasDays {
		c.seen.repeats.add(c.row, p, checksum)
	}
}

// compareDays records an overlap if the current file shares a daily checksum with an earlier file,
// unless both have transaction ids from the same system.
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
	c.seen.copies.addFile(c.row.Name, c.days[:])
}

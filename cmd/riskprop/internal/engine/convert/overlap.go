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

// addToDay leaves out the payment's kind, for which each system has its own words.
func (t *table) addToDay(p payment) {
	slot := 2 * uint(p.day)
	if p.source == 0 && p.flags&notCash == 0 {
		slot++
	}
	t.sums[slot%uint(len(t.sums))] += maphash.Comparable(t.repeats.seed, [3]uint64{
		uint64(p.source)<<32 | uint64(p.destination), uint64(p.day)<<8 | uint64(p.flags), uint64(p.amount)})
}

// compareDays notes if the file repeats a day of an earlier one.
func (t *table) compareDays() {
	own := &origin{t.Name, t.layout, t.has(columns.ID)}
	twin := ""
	for _, sum := range t.sums {
		switch first := t.origins[sum]; {
		case sum == 0:
		case first == nil:
			t.origins[sum] = own
		case !first.hasIDs || !own.hasIDs || first.layout.system != t.layout.system:
			twin = first.file
		}
	}
	if twin != "" {
		t.left.overlaps.addAt(t.Name + ", also in " + twin)
	}
}

// exportedTwice reports whether files overlap, and at least a quarter of the rows are repeats.
func (n *network) exportedTwice(rows int) bool {
	repeated := n.left.twice.count * int(n.repeats.mask+1) // the count is that of a sample
	return n.left.overlaps.count > 0 && 4*repeated >= rows
}

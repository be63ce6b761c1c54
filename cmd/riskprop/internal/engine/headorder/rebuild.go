package headorder

import (
	"slices"
	"time"

	"riskprop/bus"
	"riskprop/schema"
)

// Rebuild returns a common stream containing all heads of the members' streams in causal order, or
// nil if common needs no repair.
// The order of the existing common stream is preserved up to its first out-of-order head, because
// that order alone decides races, such as between an abort and a vote. The remaining heads follow
// in timestamp order, except that a head always comes after its dependencies, even if the servers'
// clocks disagree.
func Rebuild(rosters []*schema.Roster, common []bus.Record, members [][]bus.Record) []bus.Record {
	stored, found := mergeByTime(members), New(rosters...)
	for _, r := range slices.Concat(common, stored) {
		found.Add(r)
	}
	early, _ := found.firstEarly()
	kept := common
	if i := slices.IndexFunc(common, func(r bus.Record) bool { return r.Subject == early }); i >= 0 {
		kept = common[:i]
	}
	order := New(rosters...)
	var heads []bus.Record // parallel to order.heads
	add := func(records []bus.Record) {
		for _, r := range records {
			if order.Add(r) {
				heads = append(heads, r)
			}
		}
	}
	add(kept)
	placed := slices.Repeat([]bool{true}, len(heads))
	add(stored)
	add(common) // add skips duplicates, so this adds only heads missing from the members' streams
	if len(placed) == len(heads) {
		return nil
	}
	placed = append(placed, make([]bool, len(heads)-len(placed))...)

	rebuilt, needs := slices.Clone(kept), order.dependencies()
	var place func(i int)
	place = func(i int) {
		if placed[i] {
			return
		}
		placed[i] = true
		for _, needed := range needs[i] {
			place(needed)
		}
		rebuilt = append(rebuilt, heads[i])
	}
	for i := range heads {
		place(i)
	}
	if len(kept) < len(common) { // undo the later timestamps that heads got when copied back into common
		backdate(rebuilt, stored)
	}
	return makeMonotonic(rebuilt)
}

// mergeByTime merges streams by timestamp, preserving the order within each stream.
func mergeByTime(streams [][]bus.Record) (merged []bus.Record) {
	for _, records := range streams {
		merged = append(merged, makeMonotonic(slices.Clone(records))...)
	}
	slices.SortStableFunc(merged, func(a, b bus.Record) int { return a.Time.Compare(b.Time) })
	return merged
}

// makeMonotonic raises timestamps in place so that they never decrease, since clocks within a
// cluster may differ.
func makeMonotonic(records []bus.Record) []bus.Record {
	for i := 1; i < len(records); i++ {
		if records[i].Time.Before(records[i-1].Time) {
			records[i].Time = records[i-1].Time
		}
	}
	return records
}

// backdate resets each record's timestamp to that of the original with the same subject.
func backdate(records, originals []bus.Record) {
	times := make(map[string]time.Time)
	for _, r := range originals {
		times[r.Subject] = r.Time
	}
	for i, r := range records {
		if at, ok := times[r.Subject]; ok {
			records[i].Time = at
		}
	}
}

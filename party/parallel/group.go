package parallel

// Groups maps each key to a list of indices, stored in compressed sparse row format.
type Groups struct {
	starts  []int // offset of each key's group in members, followed by len(members)
	members []uint32
}

// Of returns the indices grouped under key, in ascending order. The caller must not modify the
// slice.
func (g Groups) Of(key uint32) []uint32 { return g.members[g.starts[key]:g.starts[key+1]] }

// Group lists each index i in [0, n) under both keys returned by keys(i), such as the endpoints of
// an edge. If the keys are equal, i is listed once. Keys >= limit are ignored. Group uses a
// parallel counting sort and calls keys twice per index.
func Group(n int, limit uint32, keys func(i int) (a, b uint32)) Groups {
	// The indices are split into ranges that are counted in parallel. Each range needs one counter
	// per key, so use fewer ranges when there are many keys.
	ranges := 2 * min(max(n/(2*int(limit)+1), 1), 32)
	size := max(n/ranges+1, maxSerialSort)
	each := func(from, to int, do func(key uint32, i int)) {
		for i := from; i < to; i++ {
			a, b := keys(i)
			if a < limit {
				do(a, i)
			}
			if b < limit && b != a {
				do(b, i)
			}
		}
	}
	counters := Map(n, size, func(from, to int) []uint32 {
		counts := make([]uint32, limit)
		each(from, to, func(key uint32, _ int) { counts[key]++ })
		return counts
	})
	g := Groups{starts: make([]int, limit+1)}
	for key := range limit { // convert each range's count to its starting offset within the group
		var total uint32
		for _, counts := range counters {
			counts[key], total = total, total+counts[key]
		}
		g.starts[key+1] = g.starts[key] + int(total)
	}
	g.members = make([]uint32, g.starts[limit])
	Ranges(n, size, func(from, to int) {
		next := counters[from/size]
		each(from, to, func(key uint32, i int) {
			g.members[g.starts[key]+int(next[key])] = uint32(i)
			next[key]++
		})
	})
	return g
}

package parallel

// Groups lists numbers by key, as compressed sparse rows.
type Groups struct {
	starts  []int // by key, and one more
	members []uint32
}

// Of returns the numbers that have a key, ascending. The caller must not change them.
func (g Groups) Of(key uint32) []uint32 { return g.members[g.starts[key]:g.starts[key+1]] }

// Group lists each number below n under its two keys, such as the ends of an edge. Equal keys count
// once, and those from limit on not at all. This is a counting sort, which calls keys twice.
func Group(n int, limit uint32, keys func(i int) (a, b uint32)) Groups {
	// Each range has a counter for each key, so there are few ranges if there are many keys.
	ranges := 2 * min(max(n/(2*int(limit)+1), 1), 32)
	size := max(n/ranges+1, sortedAlone)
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
	for key := range limit { // turns each count into the range's first place in the group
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

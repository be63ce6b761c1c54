package convert

import (
	"cmp"
	"math/bits"
	"slices"

	"riskprop/party/parallel"
)

// order selects the primary sort key for payments. compareBookings breaks ties.
type order bool

const (
	byPair   order = false
	byPeriod order = true
)

func (o order) key(p *payment) uint64 {
	if o == byPair {
		return p.pair()
	}
	return uint64(int64(p.day)+1<<31)<<32 | uint64(p.destination)
}

func (o order) less(a, b *payment) bool {
	if x, y := o.key(a), o.key(b); x != y {
		return x < y
	}
	return compareBookings(*a, *b) < 0
}

func compareBookings(a, b payment) int {
	switch {
	case a.day != b.day:
		return cmp.Compare(a.day, b.day)
	case a.destination != b.destination:
		return cmp.Compare(a.destination, b.destination)
	}
	return cmp.Or(cmp.Compare(a.source, b.source), cmp.Compare(a.kind, b.kind), cmp.Compare(a.flags, b.flags))
}

// resort sorts payments. If at least the first half is already sorted, it sorts only the remainder
// and merges the two.
func (o order) resort(payments []payment) {
	breaks := parallel.Map(len(payments), rangeSize, func(from, to int) int {
		for i := max(1, from); i < to; i++ {
			if o.less(&payments[i], &payments[i-1]) {
				return i
			}
		}
		return len(payments)
	})
	sorted := slices.Min(append(breaks, len(payments)))
	if sorted < len(payments)/2 {
		o.sort(payments)
		return
	}
	rest := parallel.Clone(payments[sorted:], len(payments)-sorted)
	o.sort(rest)
	for i := len(rest) - 1; i >= 0; i-- {
		for ; sorted > 0 && o.less(&rest[i], &payments[sorted-1]); sorted-- {
			payments[sorted+i] = payments[sorted-1]
		}
		payments[sorted+i] = rest[i]
	}
}

// sort is an in-place radix sort that begins with the most significant digit (American flag sort).
func (o order) sort(payments []payment) {
	if len(payments) <= 24 {
		o.insertionSort(payments)
		return
	}
	low, high := ^uint64(0), uint64(0)
	for i := range payments {
		key := o.key(&payments[i])
		low, high = min(low, key), max(high, key)
	}
	if low == high {
		parallel.Sort(payments, compareBookings)
		return
	}
	bounds := o.distribute(payments, low, max(0, bits.Len64(high-low)-8))
	if len(payments) > 8*rangeSize {
		shared := bounds // copy, so that bounds itself does not escape to the heap
		parallel.For(256, func(i int) { o.sort(payments[shared[i]:shared[i+1]]) })
		return
	}
	for i := range 256 {
		if bucket := payments[bounds[i]:bounds[i+1]]; len(bucket) > 1 {
			o.sort(bucket)
		}
	}
}

// distribute groups payments into 256 buckets and returns the buckets' bounds. A payment goes into
// bucket (key-low)>>shift.
func (o order) distribute(payments []payment, low uint64, shift int) (bounds [257]int) {
	digit := func(at int) int { return int((o.key(&payments[at]) - low) >> shift) }
	for at := range payments {
		bounds[digit(at)+1]++
	}
	for i := range 256 {
		bounds[i+1] += bounds[i]
	}
	// Each swap moves one payment into its bucket. The displaced payment is left for the next pass,
	// so that the CPU can overlap cache misses.
	next := bounds
	for placed := 0; placed < len(payments); {
		for i := range 256 {
			for at := next[i]; at < bounds[i+1]; at++ {
				to := &next[digit(at)]
				payments[at], payments[*to] = payments[*to], payments[at]
				*to++
				placed++
			}
		}
	}
	return bounds
}

func (o order) insertionSort(payments []payment) {
	for i, p := range payments {
		for ; i > 0 && o.less(&p, &payments[i-1]); i-- {
			payments[i] = payments[i-1]
		}
		payments[i] = p
	}
}

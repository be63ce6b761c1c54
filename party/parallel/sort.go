package parallel

import "slices"

// sortedAlone is the length up to which a list is sorted on one processor.
const sortedAlone = 1 << 12

// Sort sorts a list in place, like [slices.SortFunc]. It splits the list around pivots until the
// pieces are small, and takes no memory that grows with them.
func Sort[T any](list []T, compare func(a, b T) int) {
	if len(list) <= sortedAlone {
		slices.SortFunc(list, compare)
		return
	}
	// The limit on the depth leaves input that defeats the choice of pivots to the standard sort.
	pieces, small := [][]T{list}, max(sortedAlone, len(list)/512)
	for depth := 0; len(pieces) > 0; depth++ {
		next := make([][]T, 2*len(pieces))
		For(len(pieces), func(i int) {
			if piece := pieces[i]; len(piece) <= small || depth == 16 {
				slices.SortFunc(piece, compare)
			} else {
				next[2*i], next[2*i+1] = partition(piece, compare)
			}
		})
		pieces = slices.DeleteFunc(next, func(piece []T) bool { return len(piece) < 2 })
	}
}

// partition rearranges a list into two pieces, of which the first has no element above any of the
// second. This is Hoare's scheme, around the median of a sample.
func partition[T any](list []T, compare func(a, b T) int) (low, high []T) {
	sample := make([]T, 63)
	for i := range sample {
		sample[i] = list[i*(len(list)/len(sample))]
	}
	slices.SortFunc(sample, compare)
	pivot := sample[len(sample)/2]
	for i, j := 0, len(list)-1; ; i, j = i+1, j-1 {
		for compare(list[i], pivot) < 0 {
			i++
		}
		for compare(list[j], pivot) > 0 {
			j--
		}
		if i >= j {
			return list[:j+1], list[j+1:]
		}
		list[i], list[j] = list[j], list[i]
	}
}

package parallel

import "slices"

// maxSerialSort is the maximum length of a list that is sorted without parallelism.
const maxSerialSort = 1 << 12

// Sort sorts list in place, like [slices.SortFunc]. It partitions list around pivots and sorts the
// pieces in parallel, without allocating a copy of them.
func Sort[T any](list []T, compare func(a, b T) int) {
	if len(list) <= maxSerialSort {
		slices.SortFunc(list, compare)
		return
	}
	// The depth is limited, so input that keeps producing bad pivots falls back to the standard
	// sort.
	pieces, small := [][]T{list}, max(maxSerialSort, len(list)/512)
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

// partition rearranges and splits list so that no element of low is greater than any element of
// high. It uses Hoare's scheme, with the median of a sample as the pivot.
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

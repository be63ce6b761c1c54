package parallel

import (
	"slices"
	"testing"
)

func TestGroup(t *testing.T) {
	keys := func(i int) (a, b uint32) { return uint32(i % 13), uint32(i * i % 11) }
	for _, n := range []int{0, 1, 5*maxSerialSort + 1} {
		g := Group(n, 10, keys)
		for key := range uint32(10) {
			var want []uint32
			for i := range n {
				if a, b := keys(i); a == key || b == key {
					want = append(want, uint32(i))
				}
			}
			if !slices.Equal(g.Of(key), want) {
				t.Errorf("%d numbers: key %d has %v, want %v", n, key, g.Of(key), want)
			}
		}
	}
}

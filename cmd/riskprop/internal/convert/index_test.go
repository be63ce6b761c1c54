package convert

import (
	"strconv"
	"testing"
)

func TestIndex(t *testing.T) {
	const count = 10_000
	x := newIndex()
	keyOf := func(i uint32) key { return key{i % 7, strconv.Itoa(int(i / 7))} }
	for i := range uint32(count) {
		if got := x.get(keyOf(i)); got != 0 {
			t.Fatalf("new key %v has account %d", keyOf(i), got)
		}
		x.add(keyOf(i), i+1)
	}
	for i := range uint32(count) {
		if got := x.get(keyOf(i)); got != i+1 {
			t.Fatalf("%v has account %d, want %d", keyOf(i), got, i+1)
		}
	}
}

package idtable

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
)

func TestTableIsAMap(t *testing.T) {
	var table Table
	want, random := make(map[string]uint32), rand.New(rand.NewPCG(58, 2))
	for number := range uint32(20_000) {
		id := fmt.Sprint(strings.Repeat("𝔸", random.IntN(98)), random.IntN(100))
		if got := table.Get(id); got != want[id] {
			t.Fatalf("%s has the number %d, want %d", id, got, want[id])
		}
		if want[id] == 0 {
			want[id] = number + 1
			table.Add(id, number+1)
		}
	}
}

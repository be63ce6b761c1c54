package ledger

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
)

func TestIDTableIsAMap(t *testing.T) {
	var table idTable
	want, random := make(map[string]uint32), rand.New(rand.NewPCG(58, 2))
	for number := range uint32(20_000) {
		id := fmt.Sprint(strings.Repeat("𝔸", random.IntN(MaxID-2)), random.IntN(100))
		if got := table.get(id); got != want[id] {
			t.Fatalf("%s has the number %d, want %d", id, got, want[id])
		}
		if want[id] == 0 {
			want[id] = number + 1
			table.add(id, number+1)
		}
	}
}

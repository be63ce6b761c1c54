package fixed

import (
	"math/big"
	"math/rand/v2"
	"testing"
)

func TestSqrtIsExact(t *testing.T) {
	random := rand.New(rand.NewPCG(58, 3))
	for range 5000 {
		root := random.Uint64() >> (32 + random.IntN(32))
		power := uint64(1) << random.IntN(64)
		for _, n := range []uint64{root*root - 1, root * root, root*root + 1, power - 1, power, random.Uint64N(power)} {
			want := new(big.Int).Lsh(Units(n).Big(), 2*weightFraction)
			if got := Units(n).Sqrt().Big(); got.Cmp(want.Sqrt(want)) != 0 {
				t.Fatalf("the root of %d is %v, want %v", n, got, want)
			}
		}
	}
}

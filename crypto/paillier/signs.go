package paillier

import (
	"io"
	"math/big"

	"riskprop/crypto/modular"
	"riskprop/crypto/sample"
)

// Signs randomizes the Jacobi symbol of ciphertexts. [Key.Rerandomize] keeps the symbol, so a sender
// could use it as a mark that anybody can read.
type Signs struct{ table *modular.FixedBase }

// Signs precomputes u^N, an encryption of 0, for the smallest u with Jacobi symbol -1. It panics if
// there is no small one: N must not be a square.
func (k *Key) Signs() *Signs {
	for u := int64(2); u < 1<<16; u++ {
		if big.Jacobi(big.NewInt(u), k.N) == -1 {
			return &Signs{k.ring.FixedBase(k.ring.Vector([]*big.Int{big.NewInt(u)}).Exp(k.N).At(0), 1)}
		}
	}
	panic("paillier: no number has the Jacobi symbol -1")
}

// Randomize multiplies ciphertext i by u^N if the first bit of stream(i) is set.
func (s *Signs) Randomize(stream func(i int) io.Reader, v *modular.Vector) *modular.Vector {
	coins := make([]*big.Int, v.Len())
	for i := range coins {
		coins[i] = sample.Bits(stream(i), 1)
	}
	return v.Mul(s.table.Exp(coins))
}

package paillier

import (
	"io"
	"math/big"

	"riskprop/crypto/modular"
	"riskprop/crypto/sample"
)

// Signs randomizes the Jacobi symbol of ciphertexts. [Key.Rerandomize] preserves the symbol, so a
// sender could otherwise use it to mark a ciphertext in a way that anyone can detect.
type Signs struct {
	flip *modular.Vector // one encryption of 0 with the Jacobi symbol -1
}

// Signs precomputes u^N, an encryption of 0, for the smallest u with Jacobi symbol -1 modulo N. It
// panics if there is no such u below 2^16, as happens when N is a square.
func (k *Key) Signs() *Signs {
	for u := int64(2); u < 1<<16; u++ {
		if big.Jacobi(big.NewInt(u), k.N) == -1 {
			return &Signs{k.ring.Vector([]*big.Int{big.NewInt(u)}).Exp(k.N)}
		}
	}
	panic("paillier: no number has the Jacobi symbol -1")
}

// Randomize reads a random bit from stream(i) for each ciphertext i, and flips the ciphertext's
// Jacobi symbol if the bit is set. The plaintexts do not change.
func (s *Signs) Randomize(stream func(i int) io.Reader, v *modular.Vector) *modular.Vector {
	coins := make([]*big.Int, v.Len())
	for i := range coins {
		coins[i] = sample.Bits(stream(i), 1)
	}
	flips := s.flip.Select(make([]int, v.Len()))
	return v.Mul(flips.ExpSecretEach(coins, 1))
}

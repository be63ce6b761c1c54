// Package naive is a textbook implementation of the encrypted computation, using only math/big. It
// is the baseline for riskprop bench. Every ciphertext has its own random factor r^N, every network
// edge costs an exponentiation, and every account is decrypted separately, modulo N². It has no
// precomputed tables, multi-exponentiation, packing or parallelism, and is not constant-time.
//
// Given a session's key and key shares, it produces the same scores as that session. Decryption
// follows [TNO19] (Veugen, Attema and Spini, IACR eprint 2019/1136).
package naive

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"math/big"
)

// ErrPartials is returned when partial decryptions come from different ciphertexts, or from a wrong
// share.
var ErrPartials = errors.New("the partial decryptions are inconsistent")

// Key is a public key. It is safe for concurrent use.
type Key struct {
	n, square    *big.Int
	factorial    *big.Int // Δ, the factorial of the number of parties
	factorialInv *big.Int // Δ^-1 mod N
}

// NewKey returns the key with modulus n. It returns an error if n has a prime factor no larger than
// the number of parties.
func NewKey(n *big.Int, parties int) (*Key, error) {
	k := &Key{n: n, square: new(big.Int).Mul(n, n), factorial: new(big.Int).MulRange(1, int64(parties))}
	k.factorialInv = new(big.Int).ModInverse(k.factorial, n)
	if k.factorialInv == nil {
		return nil, errors.New("naive: the modulus has a prime factor no larger than the number of parties")
	}
	return k, nil
}

// Encrypt returns (1+N)^m·r^N mod N², with r drawn from random. It panics if reading from random
// fails.
func (k *Key) Encrypt(random io.Reader, m *big.Int) *big.Int {
	c := new(big.Int).Mul(m, k.n)
	return k.Rerandomize(random, c.Add(c, big.NewInt(1)))
}

// Rerandomize returns c·r^N mod N² for a random r.
func (k *Key) Rerandomize(random io.Reader, c *big.Int) *big.Int {
	r, err := rand.Int(random, k.n)
	if err != nil {
		panic("naive: " + err.Error())
	}
	r.Exp(r, k.n, k.square) // r is coprime to N, except with negligible probability
	return r.Mod(r.Mul(r, c), k.square)
}

// WeightedSum returns ∏ c_j^w_j mod N², a ciphertext of Σ w_j·m_j. There must be as many weights as
// ciphertexts.
func (k *Key) WeightedSum(ciphertexts []*big.Int, weights []uint64) *big.Int {
	sum := big.NewInt(1)
	power := new(big.Int)
	weight := new(big.Int)
	for j, c := range ciphertexts {
		power.Exp(c, weight.SetUint64(weights[j]), k.square)
		sum.Mod(sum.Mul(sum, power), k.square)
	}
	return sum
}

// Partial returns one party's partial decryption c^S mod N², where S = N·share + (Δ^-1 mod N) and
// share is a key share from package paillier. The parties' exponents S form a secret sharing of a
// multiple of φ(N) that is congruent to Δ^-1 modulo N.
func (k *Key) Partial(c, share *big.Int) *big.Int {
	exponent := new(big.Int).Mul(share, k.n)
	return new(big.Int).Exp(c, exponent.Add(exponent, k.factorialInv), k.square)
}

// Combine returns the plaintext, in [0, N), from the partial decryptions of parties 1, 2, …, t+1:
//
//	m = (∏ partial_j^(Δ·λ_j) - 1)/N
//
// Any error wraps ErrPartials.
func (k *Key) Combine(partials []*big.Int) (*big.Int, error) {
	x := big.NewInt(1)
	for j, partial := range partials {
		power := new(big.Int).Exp(partial, k.lagrange(j+1, len(partials)), k.square)
		if power == nil {
			return nil, fmt.Errorf("%w: the value from party %d is not a unit", ErrPartials, j+1)
		}
		x.Mod(x.Mul(x, power), k.square)
	}
	m, rest := new(big.Int).QuoRem(x.Sub(x, big.NewInt(1)), k.n, new(big.Int))
	if rest.Sign() != 0 {
		return nil, ErrPartials
	}
	return m, nil
}

// lagrange returns the scaled Lagrange coefficient Δ·λ_j, the integer Δ·∏ i/(i-j) over i ≠ j in
// 1..count.
func (k *Key) lagrange(j, count int) *big.Int {
	value, divisor := new(big.Int).Set(k.factorial), big.NewInt(1)
	for i := 1; i <= count; i++ {
		if i != j {
			value.Mul(value, big.NewInt(int64(i)))
			divisor.Mul(divisor, big.NewInt(int64(i-j)))
		}
	}
	return value.Quo(value, divisor)
}

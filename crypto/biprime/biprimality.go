package biprime

import (
	"encoding/binary"
	"fmt"
	"io"
	"math/big"

	"riskprop/crypto/modular"
	"riskprop/crypto/sample"
)

// Trial performs trial division by the odd primes in a range. It holds only public data and is safe
// for concurrent use.
type Trial struct{ divisors *modular.Divisors }

// NewTrial returns a Trial that divides by the odd primes in (b1, b2]. Its tables take about 7·b2
// bytes. The range may be empty.
func NewTrial(b1, b2 int) *Trial { return &Trial{modular.NewDivisors(primes(max(b1, 2), b2))} }

// Survivors reports, for each number in ns, whether none of t's primes divides it. The numbers must
// be positive.
func (t *Trial) Survivors(ns []*big.Int) []bool { return t.divisors.Coprime(ns) }

// ScreenBase returns 4, the base for the preliminary biprimality test. It suits every modulus,
// because the Jacobi symbol (4/n) is 1 for every odd n. As 4 = 2², this base only tests whether
// 2^((p-1)(q-1)/2) ≡ ±1 (mod n). Nearly all n that are not a product of two primes fail the test.
// That is enough to discard a modulus but not to accept it; moduli that pass are tested again with
// [Bases].
func ScreenBase() *big.Int { return big.NewInt(4) }

// Bases returns one biprimality test base for each n in ns. A base is an integer g in [2, n) with
// Jacobi symbol (g/n) = 1. It depends only on seed, n and index, which numbers the tests. During
// key generation, seed is the transcript before the "confirm" round. That transcript covers all
// messages that determine ns, so nobody can choose a modulus after seeing its bases. The base is
// the first g = 2 + sample.Below(n-2) with symbol 1 drawn from the stream
//
//	sample.Hash("riskprop/biprime base", seed, n big-endian, index as 64 bits big-endian).
//
// Bases panics unless all ns are odd and above 3 and index is not negative.
func Bases(seed []byte, ns []*big.Int, index int) []*big.Int {
	streams := make([]io.Reader, len(ns))
	pending := make([]int, len(ns))
	for k, n := range ns {
		if n.Cmp(big.NewInt(3)) <= 0 || n.Bit(0) == 0 {
			panic(fmt.Sprintf("biprime: the modulus %v is not odd and above 3", n))
		}
		streams[k] = baseStream(seed, n, index)
		pending[k] = k
	}
	bases := make([]*big.Int, len(ns))
	for len(pending) > 0 {
		drawn, mods := make([]*big.Int, len(pending)), make([]*big.Int, len(pending))
		for i, k := range pending {
			bases[k] = drawBase(streams[k], ns[k])
			drawn[i], mods[i] = bases[k], ns[k]
		}
		var retry []int
		for i, symbol := range modular.JacobiBatch(drawn, mods) {
			if symbol != 1 {
				retry = append(retry, pending[i])
			}
		}
		pending = retry
	}
	return bases
}

func baseStream(seed []byte, n *big.Int, index int) io.Reader {
	if index < 0 {
		panic("biprime: the index of a base must not be negative")
	}
	return sample.Hash("riskprop/biprime base", seed, n.Bytes(), binary.BigEndian.AppendUint64(nil, uint64(index)))
}

// drawBase returns the next integer in [2, n) from the stream.
func drawBase(stream io.Reader, n *big.Int) *big.Int {
	two := big.NewInt(2)
	g := sample.Below(stream, new(big.Int).Sub(n, two))
	return g.Add(g, two)
}

// Exponent returns party i's secret exponent for the biprimality test of n [BF97]. pi and qi are
// the party's additive shares (pieces) of the two factors. The exponent is (n+1-pi-qi)/4 for party
// 1 and (pi+qi)/4 for the others; parties are numbered from 1. Exponent panics if the dividend is
// negative or not a multiple of 4, which means that the pieces are malformed or do not belong to n.
func Exponent(i int, n, pi, qi *big.Int) *big.Int {
	e := new(big.Int).Add(pi, qi)
	if i == 1 {
		e.Sub(n, e)
		e.Add(e, big.NewInt(1))
	}
	if e.Sign() < 0 || e.Bit(0) != 0 || e.Bit(1) != 0 {
		panic(fmt.Sprintf("biprime: the pieces of party %d do not belong to this modulus", i))
	}
	return e.Rsh(e, 2)
}

// Passes reports whether n passes the biprimality test [BF97] for one base g, which must have
// Jacobi symbol 1. v[i] is g raised to the [Exponent] of party i+1, modulo n. The test requires
// that v[0] ≡ ±v[1]·v[2]·… (mod n) and that the values are coprime to n. A product of two different
// primes ≡ 3 (mod 4) passes for every such g. Passes panics if there are fewer than two values.
func Passes(n *big.Int, v []*big.Int) bool {
	if len(v) < 2 {
		panic("biprime: the test needs the powers of at least two parties")
	}
	rest := big.NewInt(1)
	for _, x := range v[1:] {
		rest.Mod(rest.Mul(rest, x), n)
	}
	first := new(big.Int).Mod(v[0], n)
	if first.Cmp(rest) != 0 && new(big.Int).Add(first, rest).Cmp(n) != 0 {
		return false
	}
	return new(big.Int).GCD(nil, nil, first, n).Cmp(big.NewInt(1)) == 0
}

// Tests returns how many independent bases are needed so that a modulus that is not a biprime
// passes them all with a probability of at most 2^-kappa. If gcd(N, p+q-1) = 1 and N is not the
// product of two different primes, N passes for at most one base in four (IACR eprint 2024/2072).
// That gcd is checked when the decryption key is derived. The bound assumes that every party
// publishes its true powers.
func Tests(kappa int) int { return (max(kappa, 0) + 1) / 2 }

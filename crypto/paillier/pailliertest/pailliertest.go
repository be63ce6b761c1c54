// Package pailliertest generates Paillier keys for tests by acting as a trusted dealer. The keys
// have the same form as jointly generated ones but are much faster to create. [Subsets] lists the
// coalitions of parties that a test should try.
//
// This package is exported for riskprop's own tests. Programs should use [riskprop/party/riskprop].
package pailliertest

import (
	"io"
	"math/big"

	"riskprop/crypto/paillier"
	"riskprop/crypto/sample"
	"riskprop/crypto/shamir"
)

// Deal returns a key whose modulus has the given bit length, and the key shares of all parties. It
// panics if the parameters are invalid.
func Deal(r io.Reader, bits, parties, threshold int) (*paillier.Key, []*big.Int) {
	p, q := blumPrime(r, bits/2), blumPrime(r, bits-bits/2)
	return dealFrom(r, p, q, parties, threshold)
}

// dealFrom is like Deal but uses the primes p and q, which must both be 3 modulo 4.
func dealFrom(r io.Reader, p, q *big.Int, parties, threshold int) (*paillier.Key, []*big.Int) {
	one, n := big.NewInt(1), new(big.Int).Mul(p, q)
	d := paillier.Derivation{Parties: parties, Threshold: threshold, Kappa: shamir.MinKappa, N: n}
	sharing := shamir.Integer{Parties: parties, Threshold: threshold, Kappa: d.Kappa}
	phi := new(big.Int).Mul(new(big.Int).Sub(p, one), new(big.Int).Sub(q, one))
	// Let Δ = parties!. KeyShare requires shares of a multiple of φ(N) that is congruent to Δ^-1
	// modulo N. Share multiplies the secret by Δ, so we need Δ·secret ≡ Δ^-1 (mod N).
	secret := new(big.Int).Mul(phi, sharing.Delta())
	secret.Mul(secret, sharing.Delta()).ModInverse(secret, n).Mul(secret, phi)
	sums := sharing.Share(r, secret, secret)
	published := make([]*big.Int, parties)
	for i, sum := range sums {
		published[i] = new(big.Int).Mod(sum, n)
	}
	params := paillier.Params{N: n, HS: paillier.RandomizerBase(sample.Unit(r, n), n), Y: sample.Unit(r, n),
		Parties: parties, Threshold: threshold, Kappa: d.Kappa}
	shares := make([]*big.Int, parties)
	for i, sum := range sums {
		shares[i] = d.KeyShare(i+1, sum, published)
		params.Verification = append(params.Verification, d.VerificationKey(params.Y, shares[i]))
	}
	key, err := paillier.NewKey(params)
	if err != nil {
		panic("pailliertest: " + err.Error())
	}
	return key, shares
}

// blumPrime returns a random prime of the given bit length that is 3 modulo 4 and has its two
// highest bits set.
func blumPrime(r io.Reader, bits int) *big.Int {
	for {
		p := sample.Bits(r, bits)
		p.SetBit(p, 0, 1).SetBit(p, 1, 1).SetBit(p, bits-1, 1).SetBit(p, bits-2, 1)
		if p.ProbablyPrime(20) {
			return p
		}
	}
}

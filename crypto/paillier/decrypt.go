package paillier

import (
	"errors"
	"fmt"
	"math/big"

	"riskprop/crypto/modular"
)

// ErrPartials is returned when partial decryptions do not match a ciphertext, for example because
// one of them was computed with the wrong key share or for a different ciphertext.
var ErrPartials = errors.New("the partial decryptions do not fit the ciphertext")

// Residues returns c mod N for every ciphertext c. Since c = (1+N)^m·r^N mod N², that is r^N mod N,
// which does not depend on the plaintext m.
func (k *Key) Residues(v *modular.Vector) *modular.Vector { return k.residues.Vector(v.Ints()) }

// ResidueRing returns the ring of integers modulo N, which contains the results of Residues and
// PartialDecrypt.
func (k *Key) ResidueRing() *modular.Ring { return k.residues }

// PartialDecrypt returns R^share mod N for every residue R of v, one party's contribution to the
// decryption. The residues must have passed Check.
//
// The running time depends on the bit length of the public [Derivation.KeyShareBound] and on the
// sign of share. The magnitude of share is protected by the constant-time guarantees of
// modular.Vector.ExpSecret. The sign reveals little, because a share is negative with a probability
// of at most about 2^-Kappa.
//
// PartialDecrypt panics if share has more bits than that bound, or if share is negative and a value
// of v is not a unit.
func (k *Key) PartialDecrypt(share *big.Int, v *modular.Vector) *modular.Vector {
	return secretPower(v, share, k.shareBits)
}

// secretPower returns v^share, treating |share| as secret. bits is a public bound on the bit length
// of share.
func secretPower(v *modular.Vector, share *big.Int, bits int) *modular.Vector {
	if share.BitLen() > bits {
		panic(fmt.Sprintf("paillier: a key share of %d bits exceeds the bound of %d", share.BitLen(), bits))
	}
	if share.Sign() < 0 {
		inverse, err := v.Inverse()
		if err != nil {
			panic(fmt.Sprintf("paillier: unchecked residues: %v", err))
		}
		v = inverse
	}
	return v.ExpSecret(new(big.Int).Abs(share), bits)
}

// Decrypt returns the plaintexts, each in [0, N), of the ciphertexts in v. It combines partial
// decryptions from Threshold+1 parties; partials[i] comes from party points[i]. Let u_j be party
// j's key share, Δ = n! for n parties, and λ_j be Δ times j's Lagrange coefficient. For each
// ciphertext c, with R = c mod N = r^N, Decrypt computes
//
//	ρ = R^w·∏ (R^u_j)^λ_j = r^-1 mod N      w = (Δ·(Δ^-1 mod N) - 1)/N < Δ
//	c·ρ^N = (1+N)^m = 1 + m·N mod N²
//
// Incorrect partial decryptions cannot yield a wrong plaintext: y → y^N is a bijection of the units
// of Z_N, so c·ρ^N is 1 modulo N only if ρ = r^-1. If just the sign of ρ is wrong, Decrypt corrects
// it. For any other incorrect ρ, Decrypt returns a wrapped *modular.ElementError with the
// ciphertext's index. The underlying error is ErrPartials, or modular.ErrNotUnit if inverting the
// partial decryptions fails.
//
// Decrypt panics unless points lists Threshold+1 distinct parties and partials has one batch for
// each, with the same length as v.
func (k *Key) Decrypt(v *modular.Vector, points []int, partials []*modular.Vector) ([]*big.Int, error) {
	k.checkPartials(v, points, partials)
	root, err := k.interpolate(points, partials)
	if err != nil {
		return nil, err
	}
	root = root.Mul(k.Residues(v).Exp(k.correction))
	plaintexts := v.Mul(k.ring.Vector(root.Ints()).Exp(k.N)).Ints()
	one := big.NewInt(1)
	last := new(big.Int).Sub(k.N, big.NewInt(1))
	rest := new(big.Int)
	for i, m := range plaintexts {
		m.QuoRem(m, k.N, rest)
		switch {
		case rest.Cmp(last) == 0: // ρ has the wrong sign, so the product was -(1 + m·N) mod N²
			m.Sub(last, m)
		case rest.Cmp(one) != 0:
			return nil, fmt.Errorf("decrypt: %w", &modular.ElementError{Index: i, Err: ErrPartials})
		}
	}
	return plaintexts, nil
}

// interpolate returns ∏ partials[i]^λ_i, where λ_i is the Lagrange coefficient of points[i], scaled
// by Δ = n! to an integer. Factors with negative exponents are collected in a denominator, which is
// inverted once.
func (k *Key) interpolate(points []int, partials []*modular.Vector) (*modular.Vector, error) {
	var numerator, denominator *modular.Vector
	for i, exponent := range k.derivation().sharing().Lagrange(points) {
		power := partials[i].Exp(new(big.Int).Abs(exponent))
		if exponent.Sign() > 0 {
			numerator = times(numerator, power)
		} else {
			denominator = times(denominator, power)
		}
	}
	// With two or more points, Lagrange coefficients of both signs occur, so neither numerator nor
	// denominator is nil.
	inverse, err := denominator.Inverse()
	if err != nil {
		return nil, fmt.Errorf("combine partial decryptions: %w", err)
	}
	return numerator.Mul(inverse), nil
}

// times returns v·w, treating a nil v as a vector of ones.
func times(v, w *modular.Vector) *modular.Vector {
	if v == nil {
		return w
	}
	return v.Mul(w)
}

func (k *Key) checkPartials(v *modular.Vector, points []int, partials []*modular.Vector) {
	if len(points) != k.Threshold+1 || len(partials) != len(points) {
		panic(fmt.Sprintf("paillier: %d points and %d partial decryptions, need %d of each",
			len(points), len(partials), k.Threshold+1))
	}
	for _, p := range partials {
		if p.Len() != v.Len() {
			panic(fmt.Sprintf("paillier: partial decryptions of %d residues for %d ciphertexts", p.Len(), v.Len()))
		}
	}
}

package shamir

import (
	"fmt"
	"io"
	"math/big"
	"slices"

	"riskprop/crypto/sample"
)

// Limits on the parameters of [Integer].
const (
	MaxParties = 31  // with more parties, the scaling factor n! would dominate the size of every share
	MinKappa   = 40  // customary minimum for statistical security, in bits
	MaxKappa   = 256 // more bits would lengthen the shares for no benefit
)

// Integer is a secret sharing scheme over the integers, for n = Parties and t = Threshold. Any t+1
// shares determine the secret, and t shares hide it up to a statistical distance of 2^-Kappa
// [TNO19]. A secret with |secret| <= bound is shared by the polynomial
//
//	f(x) = Δ·secret + Σ_{k=1..t} a_k·x^k,   a_k uniform in [0, 2^Kappa·Δ²·bound),   Δ = n!
//
// To see why t shares hide the secret, take the shares at a set C of t points and any other secret
// s' within the bound. The same shares belong to s' if each a_k moves by ±(secret-s')·Δ·e_k, where
// e_k is the k-th elementary symmetric polynomial of the reciprocals of C. Since Σ e_k <= t, the
// coefficients move by at most 2t·Δ·bound in total, which is at most a fraction 2^-Kappa of their
// range because 2t <= Δ.
//
// The methods panic if Validate returns an error.
type Integer struct{ Parties, Threshold, Kappa int }

// Validate returns an error unless 1 <= Threshold < Parties <= MaxParties and MinKappa <= Kappa <=
// MaxKappa.
func (s Integer) Validate() error {
	switch {
	case s.Parties > MaxParties:
		return fmt.Errorf("at most %d parties can share a secret, got %d", MaxParties, s.Parties)
	case s.Threshold < 1 || s.Threshold >= s.Parties:
		return fmt.Errorf("threshold must be between 1 and %d (below the number of parties), got %d",
			s.Parties-1, s.Threshold)
	case s.Kappa < MinKappa || s.Kappa > MaxKappa:
		return fmt.Errorf("statistical security must be between %d and %d bits, got %d", MinKappa, MaxKappa, s.Kappa)
	}
	return nil
}

// Delta returns Δ = n!, which clears the denominators of the Lagrange coefficients for all points
// in 1..n.
func (s Integer) Delta() *big.Int {
	s.mustBeValid()
	return new(big.Int).MulRange(1, int64(s.Parties))
}

// Share returns the shares f(1), ..., f(n) of secret, for a random polynomial f with f(0) =
// Δ·secret (see [Integer]). Adding the shares of several secrets gives shares of their sum, also
// scaled by Δ. The coefficients of x, ..., x^t are read from r in this order with sample.Below.
// Share panics unless |secret| <= bound and bound > 0.
func (s Integer) Share(r io.Reader, secret, bound *big.Int) []*big.Int {
	if bound.Sign() <= 0 || secret.CmpAbs(bound) > 0 {
		panic("shamir: the secret exceeds its bound")
	}
	mask := s.maskRange(bound)
	coefficients := make([]*big.Int, s.Threshold+1)
	coefficients[0] = new(big.Int).Mul(s.Delta(), secret)
	for k := 1; k <= s.Threshold; k++ {
		coefficients[k] = sample.Below(r, mask)
	}
	shares := make([]*big.Int, s.Parties)
	for j := range shares {
		shares[j] = evaluate(coefficients, j+1)
	}
	return shares
}

// ShareBound returns the largest absolute value of a share that Share can return for this bound:
// Δ·bound + Σ_{k=1..t} (2^Kappa·Δ²·bound - 1)·n^k. The result does not depend on the secret.
func (s Integer) ShareBound(bound *big.Int) *big.Int {
	largest := s.maskRange(bound)
	largest.Sub(largest, big.NewInt(1))
	coefficients := slices.Repeat([]*big.Int{largest}, s.Threshold+1)
	coefficients[0] = new(big.Int).Mul(s.Delta(), bound)
	return evaluate(coefficients, s.Parties)
}

// Lagrange returns the Lagrange coefficients λ_j of points, in order, multiplied by Δ = n! to make
// them integers. For every polynomial f of degree below len(points), Δ·f(0) = Σ Δ·λ_j·f(j). The
// results can be negative, and their sum is Δ. Lagrange panics if a point is not in 1..n or appears
// twice.
func (s Integer) Lagrange(points []int) []*big.Int {
	checkPoints(points)
	delta := s.Delta()
	coefficients := make([]*big.Int, len(points))
	for k, p := range points {
		if p > s.Parties {
			panic(fmt.Sprintf("shamir: point %d is beyond the %d parties", p, s.Parties))
		}
		numerator, denominator := fraction(0, points, k)
		quotient, remainder := numerator.QuoRem(numerator.Mul(numerator, delta), denominator, new(big.Int))
		if remainder.Sign() != 0 {
			panic("shamir: Δ does not clear a denominator")
		}
		coefficients[k] = quotient
	}
	return coefficients
}

// maskRange returns 2^Kappa·Δ²·bound, the exclusive upper limit of the random coefficients.
func (s Integer) maskRange(bound *big.Int) *big.Int {
	delta := s.Delta()
	mask := delta.Mul(delta, delta)
	mask.Mul(mask, bound)
	return mask.Lsh(mask, uint(s.Kappa))
}

func (s Integer) mustBeValid() {
	if err := s.Validate(); err != nil {
		panic("shamir: " + err.Error())
	}
}

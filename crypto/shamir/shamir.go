// Package shamir splits a secret among n parties so that any t+1 of them can use it together, while
// t of them learn nothing about it.
//
// Party j, counted from 1, holds the value at j of a polynomial of degree t whose value at 0 is the
// secret. There are two kinds of sharing:
//
//   - Over Z_m ([Share], [Lagrange], [Combine], [Consistent]) the coefficients are uniform and
//     secrecy is perfect. The modulus m may be composite if all its prime factors exceed n, so that
//     differences of points are units.
//   - Over the integers ([Integer]) nothing is reduced, because the order of the group in which the
//     secret will be used is unknown. The coefficients come from a range so large that t shares
//     hide the secret statistically, and Δ = n! clears the denominators of the Lagrange
//     coefficients.
//
// Adding the shares of two secrets gives shares of their sum. Multiplying them gives shares of the
// product on a polynomial of twice the degree.
//
// The number of parties and the points are public. Invalid ones are programming errors and panic
// ("shamir: ...").
//
// This package is exported for riskprop's own protocol. Programs should use
// [riskprop/party/riskprop].
package shamir

import (
	"fmt"
	"io"
	"math/big"

	"riskprop/crypto/sample"
)

// Share splits secret with a polynomial of degree t over Z_m and returns the shares at the points
// 1..n, each in [0, m). The secret is reduced modulo m. The coefficients of x, x², ..., x^t are
// read from r in this order with sample.Below(r, m). Share panics unless 0 <= t < n and m > 0.
func Share(r io.Reader, secret *big.Int, t, n int, m *big.Int) []*big.Int {
	if t < 0 || t >= n || m.Sign() <= 0 {
		panic(fmt.Sprintf("shamir: cannot share with degree %d among %d parties modulo %v", t, n, m))
	}
	coefficients := make([]*big.Int, t+1)
	coefficients[0] = new(big.Int).Mod(secret, m)
	for k := 1; k <= t; k++ {
		coefficients[k] = sample.Below(r, m)
	}
	shares, quotient := make([]*big.Int, n), new(big.Int)
	for j := range shares {
		shares[j] = evaluate(coefficients, j+1)
		quotient.QuoRem(shares[j], m, shares[j])
	}
	return shares
}

// Points returns 1, ..., count, the evaluation points of the first count parties.
func Points(count int) []int {
	list := make([]int, count)
	for i := range list {
		list[i] = i + 1
	}
	return list
}

// Lagrange returns the coefficients λ_j mod m, in the order of points, such that f(0) = Σ λ_j·f(j)
// for every polynomial f over Z_m of degree below len(points). It panics if a point is not positive
// or appears twice, or if the difference of two points is not a unit of Z_m.
func Lagrange(points []int, m *big.Int) []*big.Int {
	checkPoints(points)
	return lagrangeAt(0, points, m)
}

// Combine returns f(0) in [0, m), where f is the polynomial over Z_m of degree below len(points)
// with the value shares[k] at points[k]. It panics if the points are invalid (see [Lagrange]) or
// len(shares) != len(points).
func Combine(points []int, shares []*big.Int, m *big.Int) *big.Int {
	checkShares(points, shares)
	return dot(Lagrange(points, m), shares, m)
}

// Consistent reports whether some polynomial over Z_m of at most the given degree has the value
// shares[k] (mod m) at points[k] for every k. Up to degree+1 points are always consistent. The
// arguments must be valid for [Combine]. Consistent panics if degree is negative.
func Consistent(points []int, shares []*big.Int, degree int, m *big.Int) bool {
	checkPoints(points)
	checkShares(points, shares)
	if degree < 0 {
		panic("shamir: the degree must not be negative")
	}
	for k := degree + 1; k < len(points); k++ {
		want := dot(lagrangeAt(points[k], points[:degree+1], m), shares, m)
		if want.Cmp(new(big.Int).Mod(shares[k], m)) != 0 {
			return false
		}
	}
	return true
}

// evaluate returns Σ coefficients[k]·x^k over the integers, using Horner's rule.
func evaluate(coefficients []*big.Int, x int) *big.Int {
	last := len(coefficients) - 1
	y, at := new(big.Int).Set(coefficients[last]), big.NewInt(int64(x))
	for k := last - 1; k >= 0; k-- {
		y.Mul(y, at)
		y.Add(y, coefficients[k])
	}
	return y
}

// dot returns Σ coefficients[k]·shares[k] mod m, summed over all coefficients.
func dot(coefficients, shares []*big.Int, m *big.Int) *big.Int {
	sum, term := new(big.Int), new(big.Int)
	for k, c := range coefficients {
		sum.Add(sum, term.Mul(c, shares[k]))
	}
	return sum.Mod(sum, m)
}

// lagrangeAt returns the Lagrange coefficients modulo m for interpolating at x.
func lagrangeAt(x int, points []int, m *big.Int) []*big.Int {
	coefficients := make([]*big.Int, len(points))
	for k := range points {
		numerator, denominator := fraction(x, points, k)
		inverse := new(big.Int).ModInverse(denominator, m)
		if inverse == nil {
			panic(fmt.Sprintf("shamir: the differences of the points %v are not units of the modulus", points))
		}
		coefficients[k] = inverse.Mod(inverse.Mul(inverse, numerator), m)
	}
	return coefficients
}

// fraction returns the numerator ∏ (x - j) and the denominator ∏ (points[k] - j) of the k-th
// Lagrange coefficient for the value at x. Both products run over the other points j.
func fraction(x int, points []int, k int) (numerator, denominator *big.Int) {
	numerator, denominator = big.NewInt(1), big.NewInt(1)
	for i, j := range points {
		if i != k {
			numerator.Mul(numerator, big.NewInt(int64(x-j)))
			denominator.Mul(denominator, big.NewInt(int64(points[k]-j)))
		}
	}
	return numerator, denominator
}

func checkPoints(points []int) {
	for k, p := range points {
		if p < 1 {
			panic(fmt.Sprintf("shamir: point %d is not positive", p))
		}
		for _, q := range points[:k] {
			if p == q {
				panic(fmt.Sprintf("shamir: point %d appears twice", p))
			}
		}
	}
}

func checkShares(points []int, shares []*big.Int) {
	if len(points) != len(shares) {
		panic(fmt.Sprintf("shamir: %d shares for %d points", len(shares), len(points)))
	}
}

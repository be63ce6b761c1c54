package paillier_test

import (
	"math/big"
	"slices"
	"testing"

	"riskprop/crypto/sample"
)

// This file implements the algorithms used by the attack in leak_test.go: lattice reduction, and
// Coppersmith's method for quadratic polynomials modulo N.

// reduce applies LLL (Lenstra, Lenstra and Lovász) reduction with parameter 3/4 to b in place,
// using integer arithmetic. It follows [Cohen, A Course in Computational Algebraic Number Theory,
// algorithm 2.6.7], without the transformation matrix. The rows of b must be linearly independent.
func reduce(b [][]*big.Int) {
	l := newLattice(b)
	for k := 1; k < len(b); {
		l.sizeReduce(k, k-1)
		if l.swapNeeded(k) {
			l.swap(k)
			k = max(k-1, 1)
			continue
		}
		for j := k - 2; j >= 0; j-- {
			l.sizeReduce(k, j)
		}
		k++
	}
}

// lattice is a basis with its Gram-Schmidt coefficients µ_ij = lambda[i][j]/d[j+1], where d[j] is
// the Gram determinant of the first j rows.
type lattice struct {
	b, lambda [][]*big.Int
	d         []*big.Int
}

func newLattice(b [][]*big.Int) *lattice {
	l := &lattice{b: b, d: append([]*big.Int{big.NewInt(1)}, zeros(len(b))...)}
	for i := range b {
		l.lambda = append(l.lambda, zeros(len(b)))
		for j := 0; j <= i; j++ {
			u := inner(b[i], b[j])
			for k := range j {
				u.Mul(u, l.d[k+1])
				u.Sub(u, new(big.Int).Mul(l.lambda[i][k], l.lambda[j][k]))
				u.Quo(u, l.d[k])
			}
			if j < i {
				l.lambda[i][j] = u
			} else {
				l.d[i+1] = u
			}
		}
	}
	return l
}

func inner(x, y []*big.Int) *big.Int {
	s := new(big.Int)
	for i := range x {
		s.Add(s, new(big.Int).Mul(x[i], y[i]))
	}
	return s
}

// sizeReduce subtracts a multiple of row j from row k such that |µ_kj| <= 1/2.
func (l *lattice) sizeReduce(k, j int) {
	// q = floor(lambda/d + 1/2)
	q := new(big.Int).Lsh(l.lambda[k][j], 1)
	q.Add(q, l.d[j+1])
	q.Div(q, new(big.Int).Lsh(l.d[j+1], 1))
	if q.Sign() == 0 {
		return
	}
	for i := range l.b[k] {
		l.b[k][i].Sub(l.b[k][i], new(big.Int).Mul(q, l.b[j][i]))
	}
	for i := range j {
		l.lambda[k][i].Sub(l.lambda[k][i], new(big.Int).Mul(q, l.lambda[j][i]))
	}
	l.lambda[k][j].Sub(l.lambda[k][j], new(big.Int).Mul(q, l.d[j+1]))
}

// swapNeeded reports whether rows k-1 and k violate the Lovász condition, that is, whether
// d_{k+1}·d_{k-1} < 3/4·d_k² - λ².
func (l *lattice) swapNeeded(k int) bool {
	left := new(big.Int).Mul(l.d[k+1], l.d[k-1])
	left.Add(left, new(big.Int).Mul(l.lambda[k][k-1], l.lambda[k][k-1])).Lsh(left, 2)
	right := new(big.Int).Mul(l.d[k], l.d[k])
	return left.Cmp(right.Mul(right, big.NewInt(3))) < 0
}

func (l *lattice) swap(k int) {
	l.b[k], l.b[k-1] = l.b[k-1], l.b[k]
	for j := range k - 1 {
		l.lambda[k][j], l.lambda[k-1][j] = l.lambda[k-1][j], l.lambda[k][j]
	}
	mu := l.lambda[k][k-1]
	d := new(big.Int).Mul(l.d[k-1], l.d[k+1])
	d.Add(d, new(big.Int).Mul(mu, mu)).Quo(d, l.d[k])
	for i := k + 1; i < len(l.b); i++ {
		old := l.lambda[i][k]
		// λ_ik = (d_{k+1}·λ_{i,k-1} - µ·λ_ik)/d_k
		// λ_{i,k-1} = (d'·λ_ik(old) + µ·λ_ik(new))/d_{k+1}
		a := new(big.Int).Mul(l.d[k+1], l.lambda[i][k-1])
		a.Sub(a, new(big.Int).Mul(mu, old)).Quo(a, l.d[k])
		c := new(big.Int).Mul(d, old)
		c.Add(c, new(big.Int).Mul(mu, a)).Quo(c, l.d[k+1])
		l.lambda[i][k], l.lambda[i][k-1] = a, c
	}
	l.d[k] = d
}

// smallRoots returns candidate solutions y in [0, limit] of f(y) = y² + b·y + c ≡ 0 (mod n), using
// Coppersmith's method with powers of f up to 4. If limit is well below n^(4/9), the candidates
// include every solution in that range.
func smallRoots(b, c, n, limit *big.Int) []*big.Int {
	const powers = 5
	modulus := new(big.Int).Exp(n, big.NewInt(powers-1), nil)
	var basis [][]*big.Int
	power := []*big.Int{modulus} // coefficients of f^i·n^(powers-1-i), constant term first
	for range powers {
		for shift := range 2 {
			row := zeros(2 * powers)
			scale := new(big.Int).Exp(limit, big.NewInt(int64(shift)), nil)
			for k, x := range power {
				row[k+shift].Mul(x, scale)
				scale.Mul(scale, limit)
			}
			basis = append(basis, row)
		}
		next := zeros(len(power) + 2)
		for k, x := range power {
			next[k].Add(next[k], new(big.Int).Mul(x, c))
			next[k+1].Add(next[k+1], new(big.Int).Mul(x, b))
			next[k+2].Add(next[k+2], x)
		}
		for k := range next {
			next[k].Quo(next[k], n)
		}
		power = next
	}
	reduce(basis)
	// The first reduced row gives a polynomial that is 0 over the integers at the small roots of f
	// modulo n.
	short := make([]*big.Int, 2*powers)
	scale := big.NewInt(1)
	for k := range short {
		short[k] = new(big.Int).Quo(basis[0][k], scale)
		scale.Mul(scale, limit)
	}
	return integerRoots(short, limit)
}

// integerRoots returns the integer roots of poly in [0, limit]. The coefficients in poly start with
// the constant term.
func integerRoots(poly []*big.Int, limit *big.Int) []*big.Int {
	var roots []*big.Int
	for _, x := range bracketRoots(poly, limit) {
		if evaluate(poly, x).Sign() == 0 {
			roots = append(roots, x)
		}
	}
	return roots
}

// bracketRoots returns sorted integers in [0, limit] that include each integer root of poly and the
// two integers around each other root. It first brackets the roots of the derivative. Between
// consecutive results that are more than 1 apart, poly is monotonic, so bisection finds any root
// there.
func bracketRoots(poly []*big.Int, limit *big.Int) []*big.Int {
	points := []*big.Int{new(big.Int), limit}
	if len(poly) <= 1 {
		return points
	}
	derivative := make([]*big.Int, len(poly)-1)
	for k := range derivative {
		derivative[k] = new(big.Int).Mul(poly[k+1], big.NewInt(int64(k+1)))
	}
	points = bracketRoots(derivative, limit)
	found := slices.Clone(points)
	for k := range points[1:] {
		low, high := points[k], points[k+1]
		sign := evaluate(poly, low).Sign()
		if sign*evaluate(poly, high).Sign() >= 0 {
			continue
		}
		for new(big.Int).Sub(high, low).Cmp(one) > 0 {
			middle := new(big.Int).Add(low, high)
			middle.Rsh(middle, 1)
			if evaluate(poly, middle).Sign() == sign {
				low = middle
			} else {
				high = middle
			}
		}
		found = append(found, low, high)
	}
	slices.SortFunc(found, (*big.Int).Cmp)
	return slices.CompactFunc(found, func(x, y *big.Int) bool { return x.Cmp(y) == 0 })
}

func evaluate(poly []*big.Int, x *big.Int) *big.Int {
	y := new(big.Int)
	for k := len(poly) - 1; k >= 0; k-- {
		y.Mul(y, x).Add(y, poly[k])
	}
	return y
}

// smallRoots must find a planted root below 2^39, about n^0.4, modulo a prime of 97 bits.
func TestSmallRootsAreFound(t *testing.T) {
	n, _ := new(big.Int).SetString("79228162514264337593543950397", 10) // 2^96 + 61
	limit := new(big.Int).Lsh(one, 39)
	r := stream("roots")
	for range 10 {
		y, other := sample.Below(r, limit), sample.Below(r, n)
		// (x - y)·(x - other)
		b := new(big.Int).Add(y, other)
		c := new(big.Int).Mul(y, other)
		found := smallRoots(b.Mod(b.Neg(b), n), c.Mod(c, n), n, limit)
		if !slices.ContainsFunc(found, func(x *big.Int) bool { return x.Cmp(y) == 0 }) {
			t.Errorf("found %v, want %v", found, y)
		}
	}
}

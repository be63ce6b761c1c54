package shamir_test

import (
	"bytes"
	"fmt"
	"io"
	"math/big"
	"strings"
	"testing"

	"riskprop/crypto/paillier/pailliertest"
	"riskprop/crypto/sample"
	"riskprop/crypto/shamir"
)

// These tests check the properties of secret sharing that are assumed by party/PROTOCOL.md and the
// papers it cites.

// scripted returns a stream that makes successive calls to sample.Below with this bound return
// values in order. Each value is padded to the number of bytes that Below reads.
func scripted(bound *big.Int, values ...*big.Int) io.Reader {
	width := (new(big.Int).Sub(bound, big.NewInt(1)).BitLen() + 7) / 8
	var data []byte
	for _, v := range values {
		data = append(data, v.FillBytes(make([]byte, width))...)
	}
	return bytes.NewReader(data)
}

// The sieve multiplies secret-shared units pairwise in a tree, with a degree reduction after each
// level (party/PROTOCOL.md, section 8.2; [GRR98, section 3]). Parties 1..2t+1 re-share their local
// products with degree t. Combining these subshares with the Lagrange coefficients for degree 2t
// must give degree-t shares of the product. As in the sieve, the modulus is composite.
func TestDegreeReductionModuloM(t *testing.T) {
	m := big.NewInt(11 * 13 * 17 * 19 * 23)
	for _, c := range []struct{ n, t int }{{3, 1}, {5, 2}, {6, 2}, {7, 3}, {9, 3}} {
		r := sample.Hash("degree reduction", fmt.Append(nil, c))
		x, y := sample.Unit(r, m), sample.Unit(r, m)
		shares := multiplyAndReduce(r, m, c.t, shamir.Share(r, x, c.t, c.n, m), shamir.Share(r, y, c.t, c.n, m))
		want := new(big.Int).Mul(x, y)
		want.Mod(want, m)
		for points := range pailliertest.Subsets(c.n, c.t+1) {
			if got := shamir.Combine(points, pick(shares, points), m); got.Cmp(want) != 0 {
				t.Errorf("n = %d, t = %d: the parties %v hold shares of %v, want %v", c.n, c.t, points, got, want)
			}
		}
		// The reduced shares can be multiplied again, for the next level of the tree.
		again := multiplyAndReduce(r, m, c.t, shares, shares)
		want.Mul(want, want).Mod(want, m)
		if got := shamir.Combine(shamir.Points(c.t+1), again[:c.t+1], m); got.Cmp(want) != 0 {
			t.Errorf("n = %d, t = %d: the second level holds %v, want %v", c.n, c.t, got, want)
		}
	}
}

// multiplyAndReduce multiplies the sharings x and y over Z_m and reduces the degree of the result
// to threshold [GRR98].
func multiplyAndReduce(r io.Reader, m *big.Int, threshold int, x, y []*big.Int) []*big.Int {
	n, multipliers := len(x), shamir.Points(2*threshold+1)
	reduced := zeroInts(n)
	for k, lambda := range shamir.Lagrange(multipliers, m) {
		product := new(big.Int).Mul(x[k], y[k])
		for j, share := range shamir.Share(r, product, threshold, n, m) {
			reduced[j].Add(reduced[j], share.Mul(share, lambda)).Mod(reduced[j], m)
		}
	}
	return reduced
}

func zeroInts(n int) []*big.Int {
	zeros := make([]*big.Int, n)
	for i := range zeros {
		zeros[i] = new(big.Int)
	}
	return zeros
}

// Before publishing the product of its shares, each party masks it with a degree-2t share of zero
// (party/PROTOCOL.md, sections 2.4 and 2.5; [BF97, section 2]). The published values must be
// uniformly distributed over all vectors that interpolate to N = p·q, regardless of p, q and their
// shares. The test enumerates all sharings of zero in Z_7 with t = 1 and n = 3.
func TestMaskedSharesRevealOnlyTheProduct(t *testing.T) {
	const m, n, threshold = 7, 3, 1
	field := big.NewInt(m)
	points := shamir.Points(n)
	for trial := range 40 {
		r := sample.Hash("zero masks", fmt.Append(nil, trial))
		p, q := sample.Unit(r, field), sample.Unit(r, field)
		ps, qs := shamir.Share(r, p, threshold, n, field), shamir.Share(r, q, threshold, n, field)
		counts := map[string]int{}
		for a := range byte(m) {
			for b := range byte(m) {
				published := make([]*big.Int, n)
				for j, zero := range shamir.Share(bytes.NewReader([]byte{a, b}), new(big.Int), 2*threshold, n, field) {
					published[j] = zero.Add(zero, new(big.Int).Mul(ps[j], qs[j])).Mod(zero, field)
				}
				opened := shamir.Combine(points, published, field)
				if want := new(big.Int).Mul(p, q); opened.Cmp(want.Mod(want, field)) != 0 {
					t.Fatalf("the masked products open to %v, want %v", opened, want)
				}
				counts[fmt.Sprint(published)]++
			}
		}
		// Of the 7³ possible vectors, 7² interpolate to p·q. Each of these must result from exactly
		// one of the 7² sharings of zero.
		if len(counts) != m*m {
			t.Errorf("%v·%v: the published values take %d of the %d values that open to the product",
				p, q, len(counts), m*m)
		}
	}
}

// This shows why the products must be masked with a sharing of zero (party/PROTOCOL.md, section
// 2.5). Without the mask, the published values are a function of the shares, and they reveal the
// whole polynomial W(x) = p(x)·q(x). Let t = 1. Party 1 has the shares u = p(1) and v = q(1), so it
// knows p(x) = p + (u-p)·x and q(x) = q + (v-q)·x up to p and q. W reveals pq = N and
// (u-p)(v-q) = W_2, the coefficient of x². Multiplying the latter by p gives
//
//	v·p² + (W_2 - N - u·v)·p + u·N = 0,
//
// a quadratic equation over a prime field. It has at most two solutions for p, unless u = v = 0.
// The test enumerates all p and q in Z_7 with pq = 6, and all their sharings.
func TestUnmaskedProductsAreDeterminedByTheShares(t *testing.T) {
	const m = 7
	field := big.NewInt(m)
	views := map[string]map[int64]bool{} // maps party 1's view to the values of p consistent with it
	for p := int64(1); p < m; p++ {
		q := new(big.Int).ModInverse(big.NewInt(p), field)
		q.Mul(q, big.NewInt(6)).Mod(q, field)
		for a := range byte(m) {
			for b := range byte(m) {
				ps := shamir.Share(bytes.NewReader([]byte{a}), big.NewInt(p), 1, 3, field)
				qs := shamir.Share(bytes.NewReader([]byte{b}), q, 1, 3, field)
				// The adversary is party 1. It sees its own two shares and all published products.
				view := fmt.Sprint(ps[0], " ", qs[0], " ")
				for j := range ps {
					view += fmt.Sprint(" ", new(big.Int).Mod(new(big.Int).Mul(ps[j], qs[j]), field))
				}
				if views[view] == nil {
					views[view] = map[int64]bool{}
				}
				views[view][p] = true
			}
		}
	}
	for view, fits := range views {
		if len(fits) > 2 && !strings.HasPrefix(view, "0 0 ") {
			t.Errorf("view %s leaves %d values of p", view, len(fits))
		}
	}
	if len(views) < 6*7*7/2 {
		t.Errorf("%d views for %d sharings", len(views), 6*7*7)
	}
}

// Integer.Share must evaluate f(x) = Δ·secret + Σ a_k·x^k, with a_k uniform in [0, 2^κ·Δ²·bound)
// (party/PROTOCOL.md, section 2.8; [TNO19, section 4]). The test computes the expected shares
// directly from this formula.
func TestIntegerSharingIsTheDocumentedPolynomial(t *testing.T) {
	for _, s := range []shamir.Integer{
		{Parties: 3, Threshold: 1, Kappa: 40}, {Parties: 5, Threshold: 2, Kappa: 80}, {Parties: 7, Threshold: 3, Kappa: 80}, {Parties: 9, Threshold: 8, Kappa: 128},
	} {
		bound := new(big.Int).Lsh(big.NewInt(5), 200)
		r := sample.Hash("polynomial", fmt.Append(nil, s))
		secret := new(big.Int).Neg(sample.Below(r, bound))
		delta := new(big.Int).MulRange(1, int64(s.Parties))
		limit := new(big.Int).Mul(delta, delta)
		limit.Mul(limit, bound).Lsh(limit, uint(s.Kappa))
		coefficients := make([]*big.Int, s.Threshold)
		for k := range coefficients {
			coefficients[k] = sample.Below(r, limit)
		}
		// Set the last coefficient to the maximum of the documented range.
		coefficients[s.Threshold-1].Sub(limit, big.NewInt(1))
		shares := s.Share(scripted(limit, coefficients...), secret, bound)
		for j, got := range shares {
			want := new(big.Int).Mul(delta, secret)
			for k, a := range coefficients {
				power := new(big.Int).Exp(big.NewInt(int64(j+1)), big.NewInt(int64(k+1)), nil)
				want.Add(want, power.Mul(power, a))
			}
			if got.Cmp(want) != 0 {
				t.Errorf("%+v: f(%d) = %v, want %v", s, j+1, got, want)
			}
		}
	}
}

// An integer sharing statistically hides its secret from up to t colluding parties [TNO19, section
// 4]. Given t shares and any other secret within the bound, some polynomial for that secret yields
// the same shares. Its coefficients are integers and, except with probability 2^-κ, lie in the
// valid range [0, 2^κ·Δ²·bound). The test splits both secrets with Share and compares the shares.
func TestThresholdSharesFitEverySecretWithinTheRange(t *testing.T) {
	for _, s := range []shamir.Integer{{Parties: 3, Threshold: 1, Kappa: 80}, {Parties: 5, Threshold: 2, Kappa: 80}, {Parties: 7, Threshold: 3, Kappa: 80}} {
		bound := new(big.Int).Lsh(big.NewInt(1), 128)
		limit := new(big.Int).Mul(s.Delta(), s.Delta())
		limit.Mul(limit, bound).Lsh(limit, uint(s.Kappa))
		r := sample.Hash("every secret", fmt.Append(nil, s))
		secret := sample.Below(r, bound)
		coefficients := make([]*big.Int, s.Threshold)
		for k := range coefficients {
			coefficients[k] = sample.Below(r, limit)
		}
		shares := s.Share(scripted(limit, coefficients...), secret, bound)
		others := []*big.Int{new(big.Int).Neg(bound), bound, new(big.Int), sample.Below(r, bound)}
		for points := range pailliertest.Subsets(s.Parties, s.Threshold) {
			for _, other := range others {
				moved := movedCoefficients(s, coefficients, points, new(big.Int).Sub(other, secret))
				for k, a := range moved {
					if a.Sign() < 0 || a.Cmp(limit) >= 0 {
						t.Fatalf("%+v: coefficient %d leaves its range for the secret %v", s, k+1, other)
					}
				}
				again := s.Share(scripted(limit, moved...), other, bound)
				for _, point := range points {
					if again[point-1].Cmp(shares[point-1]) != 0 {
						t.Errorf("%+v: party %d of %v can distinguish %v from %v", s, point, points, other, secret)
					}
				}
			}
		}
	}
}

// movedCoefficients returns the coefficients of Σ a_k·x^k + difference·Δ·(∏ (1 - x/c) - 1), where c
// runs over the points. If the constant term grows by Δ·difference as well, the values at the
// points stay the same.
func movedCoefficients(s shamir.Integer, coefficients []*big.Int, points []int, difference *big.Int) []*big.Int {
	product := []*big.Rat{big.NewRat(1, 1)} // coefficients of ∏ (1 - x/c)
	for _, c := range points {
		next := append(product, new(big.Rat))
		for k := len(next) - 1; k > 0; k-- {
			next[k] = new(big.Rat).Sub(next[k], new(big.Rat).Mul(next[k-1], big.NewRat(1, int64(c))))
		}
		product = next
	}
	moved := make([]*big.Int, len(coefficients))
	for k, a := range coefficients {
		move := new(big.Rat).SetInt(new(big.Int).Mul(difference, s.Delta()))
		move.Mul(move, product[k+1])
		if !move.IsInt() {
			panic("Δ does not clear the reciprocals of the points")
		}
		moved[k] = new(big.Int).Add(a, move.Num())
	}
	return moved
}

// Parties 1..2t+1 multiply their local product w_j by the integer Lagrange coefficient L_j and
// re-share the result with a new integer polynomial of degree t (party/PROTOCOL.md, section 2.9).
// This is [GRR98] over the integers. Since f(0) = Δ·secret, the sums of the subshares must be a
// degree-t sharing of Δ²·f_x(0)·f_y(0) = Δ⁴·x·y.
func TestDegreeReductionOverTheIntegers(t *testing.T) {
	for _, s := range []shamir.Integer{
		{Parties: 3, Threshold: 1, Kappa: 80}, {Parties: 5, Threshold: 2, Kappa: 80}, {Parties: 7, Threshold: 2, Kappa: 80}, {Parties: 7, Threshold: 3, Kappa: 80},
	} {
		bound := new(big.Int).Lsh(big.NewInt(1), 100)
		r := sample.Hash("integer reduction", fmt.Append(nil, s))
		x, y := sample.Below(r, bound), new(big.Int).Neg(sample.Below(r, bound))
		xs, ys := s.Share(r, x, bound), s.Share(r, y, bound)
		largest := s.ShareBound(bound)
		largest.Mul(largest, largest)
		sums := zeroInts(s.Parties)
		for k, l := range s.Lagrange(shamir.Points(2*s.Threshold + 1)) {
			w := new(big.Int).Mul(xs[k], ys[k])
			w.Mul(w, l)
			for j, share := range s.Share(r, w, new(big.Int).Mul(largest, new(big.Int).Abs(l))) {
				sums[j].Add(sums[j], share)
			}
		}
		want := new(big.Int).Exp(s.Delta(), big.NewInt(4), nil)
		want.Mul(want, x).Mul(want, y)
		for points := range pailliertest.Subsets(s.Parties, s.Threshold+1) {
			if got := interpolateRat(points, pick(sums, points)); !got.IsInt() || got.Num().Cmp(want) != 0 {
				t.Errorf("%+v: the parties %v hold shares of %v, want Δ⁴·x·y = %v", s, points, got, want)
			}
		}
		if got := interpolateRat(shamir.Points(s.Threshold), sums[:s.Threshold]); got.IsInt() && got.Num().Cmp(want) == 0 {
			t.Errorf("%+v: t parties open the product", s)
		}
	}
}

// The local products w_j lie on a polynomial of degree 2t (party/PROTOCOL.md, section 2.9).
// Interpolating any 2t+1 of them recovers the product, but interpolating fewer does not.
func TestLocalProductsNeedTwiceTheDegree(t *testing.T) {
	s := shamir.Integer{Parties: 7, Threshold: 2, Kappa: 80}
	bound := big.NewInt(1 << 30)
	r := sample.Hash("twice the degree")
	xs, ys := s.Share(r, big.NewInt(1234), bound), s.Share(r, big.NewInt(-4321), bound)
	products := make([]*big.Int, s.Parties)
	for j := range products {
		products[j] = new(big.Int).Mul(xs[j], ys[j])
	}
	want := new(big.Int).Mul(s.Delta(), s.Delta())
	want.Mul(want, big.NewInt(-1234*4321))
	for size := 1; size <= s.Parties; size++ {
		for points := range pailliertest.Subsets(s.Parties, size) {
			got := interpolateRat(points, pick(products, points))
			if opens := got.IsInt() && got.Num().Cmp(want) == 0; opens != (size >= 2*s.Threshold+1) {
				t.Errorf("the products of %v open the secret: %v", points, opens)
			}
		}
	}
}

package shamir_test

import (
	"math/big"
	"testing"

	"pgregory.net/rapid"

	"riskprop/crypto/paillier/pailliertest"
	"riskprop/crypto/sample"
	"riskprop/crypto/shamir"
)

var integer = shamir.Integer{Parties: 5, Threshold: 2, Kappa: 80}

func drawInteger(t *rapid.T) shamir.Integer {
	n := rapid.IntRange(2, 9).Draw(t, "n")
	return shamir.Integer{Parties: n, Threshold: rapid.IntRange(1, n-1).Draw(t, "t"), Kappa: rapid.IntRange(40, 256).Draw(t, "kappa")}
}

func TestIntegerSharesCombine(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := drawInteger(t)
		bound := new(big.Int).Lsh(big.NewInt(1), uint(rapid.IntRange(63, 700).Draw(t, "bound")))
		secret := big.NewInt(rapid.Int64().Draw(t, "secret"))
		shares := s.Share(sample.Hash("test", bound.Bytes()), secret, bound)
		points := rapid.Permutation(shamir.Points(s.Parties)).Draw(t, "order")[:rapid.IntRange(s.Threshold+1, s.Parties).Draw(t, "size")]

		want := new(big.Int).Mul(s.Delta(), secret)
		if got := interpolateRat(points, pick(shares, points)); !got.IsInt() || got.Num().Cmp(want) != 0 {
			t.Fatalf("points %v interpolate to %v, want Δ·secret = %v", points, got, want)
		}
		sum := new(big.Int)
		for k, l := range s.Lagrange(points) {
			sum.Add(sum, new(big.Int).Mul(l, shares[points[k]-1]))
		}
		if want.Mul(want, s.Delta()); sum.Cmp(want) != 0 {
			t.Fatalf("Lagrange at %v gives %v, want Δ²·secret = %v", points, sum, want)
		}
		limit := s.ShareBound(bound)
		for j, x := range shares {
			if x.CmpAbs(limit) > 0 {
				t.Fatalf("share %d exceeds its bound", j+1)
			}
		}
	})
}

func TestIntegerLagrangeSumsToDelta(t *testing.T) {
	for n := 2; n <= 7; n++ {
		s := shamir.Integer{Parties: n, Threshold: 1, Kappa: 80}
		for size := 1; size <= n; size++ {
			for points := range pailliertest.Subsets(n, size) {
				sum := new(big.Int)
				for _, l := range s.Lagrange(points) {
					sum.Add(sum, l)
				}
				if sum.Cmp(s.Delta()) != 0 {
					t.Errorf("n = %d: the coefficients for %v sum to %v, want %v", n, points, sum, s.Delta())
				}
			}
		}
	}
}

// The last party's share equals ShareBound when the secret and all random coefficients are at their
// maximum. The smallest possible share is -Δ·bound.
func TestShareBoundIsAttained(t *testing.T) {
	for _, s := range []shamir.Integer{
		{Parties: 2, Threshold: 1, Kappa: 40}, {Parties: 3, Threshold: 1, Kappa: 80}, {Parties: 5, Threshold: 2, Kappa: 80}, {Parties: 31, Threshold: 15, Kappa: 80},
	} {
		bound := new(big.Int).Lsh(big.NewInt(3), 300)
		mask := new(big.Int).Mul(s.Delta(), s.Delta())
		mask.Mul(mask, bound).Lsh(mask, uint(s.Kappa))
		largest := repeat(mask.Sub(mask, big.NewInt(1)))

		shares := s.Share(largest, bound, bound)
		if got, want := shares[s.Parties-1], s.ShareBound(bound); got.Cmp(want) != 0 {
			t.Errorf("%+v: the largest share is %v, want %v", s, got, want)
		}
		lowest := s.Share(zeros{}, new(big.Int).Neg(bound), bound)
		want := new(big.Int).Mul(s.Delta(), bound)
		for j, x := range lowest {
			if x.Sign() >= 0 || x.CmpAbs(want) != 0 {
				t.Errorf("%+v: the smallest share of party %d is %v, want -%v", s, j+1, x, want)
			}
		}
	}
}

// This test checks the two inequalities in the secrecy proof documented on Integer. First, Σ e_k <=
// t for the reciprocals of any t points, so changing the secret shifts the coefficients by at most
// 2t·Δ·bound. Second, 2t <= Δ, so that shift is at most a fraction 2^-Kappa of their range,
// 2^Kappa·Δ²·bound.
func TestSecrecyProofInequalities(t *testing.T) {
	for n := 2; n <= 8; n++ {
		for threshold := 1; threshold < n; threshold++ {
			for points := range pailliertest.Subsets(n, threshold) {
				sum := big.NewRat(1, 1) // ∏ (1 + 1/c) = 1 + Σ e_k
				for _, c := range points {
					sum.Mul(sum, big.NewRat(int64(c+1), int64(c)))
				}
				if sum.Cmp(big.NewRat(int64(threshold+1), 1)) > 0 {
					t.Errorf("the points %v move the coefficients by %v", points, sum)
				}
			}
			if delta := new(big.Int).MulRange(1, int64(n)); delta.Cmp(big.NewInt(int64(2*threshold))) < 0 {
				t.Errorf("n = %d, t = %d: Δ is below 2t", n, threshold)
			}
		}
	}
}

// Any t shares of one secret are also consistent with any other secret: the polynomial that passes
// through those shares and encodes the other secret has integer coefficients.
func TestThresholdIntegerSharesFitOtherSecrets(t *testing.T) {
	bound := big.NewInt(1 << 40)
	shares := integer.Share(sample.Hash("hide"), big.NewInt(17), bound)
	for points := range pailliertest.Subsets(integer.Parties, integer.Threshold) {
		// To replace secret s with s', use f(x) + Δ·(s'-s)·∏(1 - x/c). It has integer coefficients
		// and equals f at each point c.
		other := big.NewRat(-12345678-17, 1)
		other.Mul(other, new(big.Rat).SetInt(integer.Delta()))
		moved := func(x int64) *big.Rat {
			y := new(big.Rat).Set(other)
			for _, c := range points {
				y.Mul(y, big.NewRat(int64(c)-x, int64(c)))
			}
			return y
		}
		all := make([]*big.Int, integer.Parties)
		for j := range all {
			d := moved(int64(j + 1))
			if !d.IsInt() {
				t.Fatalf("the polynomial through %v does not have integer coefficients", points)
			}
			all[j] = new(big.Int).Add(shares[j], d.Num())
		}
		for _, p := range points {
			if all[p-1].Cmp(shares[p-1]) != 0 {
				t.Errorf("party %d can distinguish the secrets", p)
			}
		}
		want := new(big.Int).Mul(integer.Delta(), big.NewInt(-12345678))
		if got := interpolateRat(shamir.Points(integer.Parties), all); got.Num().Cmp(want) != 0 || !got.IsInt() {
			t.Errorf("the other polynomial shares %v, want %v", got, want)
		}
	}
}

func TestIntegerValidate(t *testing.T) {
	for _, c := range []struct {
		s    shamir.Integer
		good bool
	}{
		{shamir.Integer{Parties: 3, Threshold: 1, Kappa: 80}, true},
		{shamir.Integer{Parties: 2, Threshold: 1, Kappa: 40}, true},
		{shamir.Integer{Parties: 31, Threshold: 30, Kappa: 256}, true},
		{shamir.Integer{Parties: 32, Threshold: 1, Kappa: 80}, false},
		{shamir.Integer{Parties: 3, Threshold: 3, Kappa: 80}, false},
		{shamir.Integer{Parties: 3, Threshold: 0, Kappa: 80}, false},
		{shamir.Integer{Parties: 0, Threshold: 0, Kappa: 80}, false},
		{shamir.Integer{Parties: 3, Threshold: 1, Kappa: 39}, false},
		{shamir.Integer{Parties: 3, Threshold: 1, Kappa: 257}, false},
	} {
		if err := c.s.Validate(); (err == nil) != c.good {
			t.Errorf("%+v: %v", c.s, err)
		}
	}
}

package paillier_test

import (
	"errors"
	"fmt"
	"math/big"
	"slices"
	"testing"

	"riskprop/crypto/biprime"
	"riskprop/crypto/modular"
	"riskprop/crypto/paillier"
	"riskprop/crypto/sample"
	"riskprop/crypto/shamir"
	"riskprop/party/partytest/long"
)

// These tests check statements of party/PROTOCOL.md, sections 2.8 to 2.13, that the other files do
// not cover. For every subset of t+1 parties, key_test.go checks that it can decrypt. The values of
// the key shares and θ are checked in derivation_test.go, and section 2.9 in leak_test.go.

// whole returns pieces for n parties where party 1 has the whole number.
func whole(x int64, n int) []*big.Int {
	pieces := zeros(n)
	pieces[0].SetInt64(x)
	return pieces
}

// party/PROTOCOL.md, section 2.10: gcd(θ, N) = 1 implies the condition gcd(N, p+q-1) = 1 of [BF97],
// because φ(N) ≡ -(p+q-1) (mod N); otherwise N is discarded. Checked for all products of two
// numbers ≡ 3 (mod 4) up to 150 that Derivation accepts, prime or not. Theta must discard N if and
// only if N has a common factor with p+q-1 or with β. The latter has a probability of about
// 1/p + 1/q.
func TestThetaDiscardsExactlyTheCommonFactors(t *testing.T) {
	discarded, kept := 0, 0
	for p := int64(7); p < 150; p += 4 {
		for q := p; q < 150; q += 4 {
			n := big.NewInt(p * q)
			if p%3 == 0 || q%3 == 0 {
				continue
			}
			d := paillier.Derivation{Parties: 3, Threshold: 1, Kappa: 40, N: n}
			a := derive(d, whole(p, 3), whole(q, 3), stream)
			theta, err := d.Theta(residues(a.shares, n))
			factor := new(big.Int).GCD(nil, nil, n, big.NewInt(p+q-1)).Cmp(one) != 0
			betaFactor := new(big.Int).GCD(nil, nil, n, a.beta()).Cmp(one) != 0
			discard := errors.Is(err, paillier.ErrDiscard)
			if discard != (factor || betaFactor) || (err != nil && !discard) {
				t.Errorf("%d·%d: common factor with p+q-1: %v, with β: %v; Theta returns %v, %v",
					p, q, factor, betaFactor, theta, err)
			}
			if err != nil {
				discarded++
				continue
			}
			kept++
			want := new(big.Int).Mul(big.NewInt(1296*(p-1)*(q-1)), a.beta()) // Δ⁴ = 6⁴
			if theta.Cmp(want.Mod(want, n)) != 0 {
				t.Errorf("%d·%d: θ = %v, want Δ⁴·(p-1)(q-1)·β = %v", p, q, theta, want)
			}
		}
	}
	if discarded < 50 || kept < 50 {
		t.Errorf("%d discarded, %d kept, want at least 50 each", discarded, kept)
	}
}

// Some composites pass the biprimality test for every base, so only Theta can discard them. It must
// do so whatever β is. TestGCDRejectsCompositesThatPassForEveryBase in package biprime finds these
// composites.
func TestThetaDiscardsCompositesThatPassForEveryBase(t *testing.T) {
	for _, c := range []struct{ p, q int64 }{{343, 491}, {1331, 2663}, {1331, 7019}, {12167, 17987}} {
		n := big.NewInt(c.p * c.q)
		p, q := whole(c.p, 3), whole(c.q, 3)
		for index := range biprime.Tests(testKappa) {
			if !isBiprime(n, biprime.Bases([]byte("liars"), []*big.Int{n}, index)[0], p, q) {
				t.Fatalf("%d·%d fails the biprimality test", c.p, c.q)
			}
		}
		d := paillier.Derivation{Parties: 3, Threshold: 1, Kappa: testKappa, N: n}
		for trial := range 20 {
			random := drawCoins(d, stream("liars", trial))
			a := derive(d, p, q, random.stream(t, d))
			if theta, err := d.Theta(residues(a.shares, n)); !errors.Is(err, paillier.ErrDiscard) {
				t.Errorf("%d·%d: θ = %v, %v", c.p, c.q, theta, err)
			}
		}
	}
}

// party/PROTOCOL.md, section 2.13: any t+1 parties can decrypt, and t colluding ones cannot.
// Combine takes t+1 partial decryptions, so t parties have to forge one. They try everything they
// have: no share, a share of 1, their own shares under another number, public exponents, and the
// residue modulo N of the missing share, which was published. Checked for n = 3, 5 and 7, for every
// coalition of t parties and every party whose contribution they forge. Without slow tests, n = 7
// takes the first and every seventh of its 35 coalitions.
func TestThresholdPartiesCannotDecrypt(t *testing.T) {
	for _, c := range []struct{ n, t int }{{3, 1}, {5, 2}, {7, 3}} {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			s := newSession(t, c.n, c.t)
			r := stream("no threshold", c.n)
			secret := []*big.Int{sample.Below(r, s.N)}
			ciphertext := s.key.RerandomizeFull(r, s.key.Embed(secret))
			count := 0
			for coalition := range shamir.Subsets(c.n, c.t) {
				count++
				if c.n == 7 && !long.Enabled() && count != 1 && count%7 != 0 {
					continue
				}
				own := s.partials(coalition, ciphertext)
				for _, missing := range honest(c.n, coalition) {
					points := append(slices.Clone(coalition), missing)
					for name, partial := range s.forged(coalition, missing, ciphertext) {
						got, err := s.key.Decrypt(ciphertext, points, append(slices.Clone(own), partial))
						if err == nil && got[0].Cmp(secret[0]) == 0 {
							t.Errorf("parties %v decrypt with %s in place of party %d", coalition, name, missing)
						}
					}
					// The real contribution is all that they lack: with it they can decrypt.
					genuine := s.partials([]int{missing}, ciphertext)
					got, err := s.key.Decrypt(ciphertext, points, append(slices.Clone(own), genuine...))
					if err != nil || got[0].Cmp(secret[0]) != 0 {
						t.Errorf("parties %v decrypt to %v, %v", points, got, err)
					}
				}
			}
		})
	}
}

// forged returns the values that a coalition can use in place of another party's partial
// decryption.
func (s *session) forged(coalition []int, missing int, ciphertext *modular.Vector) map[string]*modular.Vector {
	residue, published := s.key.Residues(ciphertext), residues(s.last.shares, s.N)[missing-1]
	list := map[string]*modular.Vector{
		"no share":     residue.Exp(new(big.Int)),
		"a share of 1": residue,
		"N":            residue.Exp(s.N),
		"S mod N":      residue.Exp(published),
		"S mod N + N":  residue.Exp(new(big.Int).Add(published, s.N)),
	}
	sum := new(big.Int)
	for _, c := range coalition {
		list[fmt.Sprintf("the share of party %d", c)] = s.key.PartialDecrypt(s.shares[c-1], residue)
		sum.Add(sum, s.shares[c-1])
	}
	if sum.BitLen() <= s.key.ShareBits() {
		list["the sum of their shares"] = s.key.PartialDecrypt(sum, residue)
	}
	return list
}

// Until the verification keys are published, the view of t colluding parties is consistent with
// other keys. Let S_c be their sums; S_i mod N is public for all i. For every d' ≡ d (mod Δ·N) the
// polynomial S(x) + (d'-d)·∏ (1 - x/c) has the same S_c and the same S_i mod N but shares d'. Its
// coefficients are integers, because Δ divides d'-d and clears the denominators.
func TestThresholdKeySharesFitOtherKeys(t *testing.T) {
	for _, c := range []struct{ n, t int }{{3, 1}, {5, 2}, {7, 3}} {
		s := newSession(t, c.n, c.t)
		delta := s.sharing().Delta()
		difference := sample.Bits(stream("another key", c.n), 600)
		difference.Mul(difference, s.N) // (d'-d)/Δ
		for coalition := range shamir.Subsets(c.n, c.t) {
			shares := make([]*big.Int, c.n)
			for i := range shares {
				shares[i] = new(big.Int).Mul(difference, vanishingAt(c.n, coalition, i+1))
				shares[i].Add(shares[i], s.last.shares[i])
			}
			for _, i := range coalition {
				if shares[i-1].Cmp(s.last.shares[i-1]) != 0 {
					t.Errorf("party %d of %v sees another key share", i, coalition)
				}
			}
			if !equal(residues(shares, s.N), residues(s.last.shares, s.N)) {
				t.Errorf("%v: the public sees other values", coalition)
			}
			want := new(big.Int).Mul(difference, delta)
			want.Add(want, s.secretKey(s.last)).Mul(want, delta)
			for points := range shamir.Subsets(c.n, c.t+1) {
				got := new(big.Int)
				for k, l := range s.sharing().Lagrange(points) {
					got.Add(got, new(big.Int).Mul(l, shares[points[k]-1]))
				}
				if got.Cmp(want) != 0 {
					t.Errorf("%v: the shares of %v are not those of another key", coalition, points)
				}
			}
		}
	}
}

// Whatever the parties decrypt together must be what the factors of N give by Paillier's formula,
// m = (c^φ mod N² - 1)/N·φ^-1 mod N.
func TestDecryptionMatchesTheFormula(t *testing.T) {
	for _, c := range []struct{ n, t int }{{3, 1}, {5, 2}} {
		s := newSession(t, c.n, c.t)
		r := stream("formula", c.n)
		ms := s.messages(r)
		v := s.key.Rerandomize(r, s.key.Embed(ms))
		square := new(big.Int).Mul(s.N, s.N)
		phi := new(big.Int).Mul(new(big.Int).Sub(s.p, one), new(big.Int).Sub(s.q, one))
		inverse := new(big.Int).ModInverse(phi, s.N)
		for i := range ms {
			l, rest := new(big.Int).QuoRem(new(big.Int).Sub(power(v.At(i), phi, square), one), s.N, new(big.Int))
			if l.Mul(l, inverse).Mod(l, s.N); rest.Sign() != 0 || l.Cmp(ms[i]) != 0 {
				t.Errorf("%d parties: (c^φ-1)/N·φ^-1 = %v, rest %v, want %v", c.n, l, rest, ms[i])
			}
		}
		if got := s.decrypt(t, v); !equal(got, ms) {
			t.Errorf("%d parties decrypt to %v, want %v", c.n, got, ms)
		}
	}
}

// party/PROTOCOL.md, section 3.5: the partial decryptions of everybody else follow from the root r
// and the sums S_c of t parties. With M_j = ∏ (1 - j/c), the number I_j = S_j - Δ⁴·φ·β·M_j depends
// on the S_c alone. It is an integer, because Δ divides out the denominators. As φ vanishes in the
// exponent of r,
//
//	R^u_j = r^(S_j - P(j)) = r^(I_j - P(j)).
//
// So no number of partial decryptions reveals more about the key than the roots themselves.
func TestPartialDecryptionsFollowFromTheRoot(t *testing.T) {
	for _, c := range []struct{ n, t int }{{3, 1}, {4, 1}, {5, 2}, {7, 3}} {
		s := newSession(t, c.n, c.t)
		root := sample.Unit(stream("root", c.n), s.N)
		residue := s.key.ResidueRing().Vector([]*big.Int{power(root, s.N, s.N)})
		for coalition := range shamir.Subsets(c.n, c.t) {
			for _, j := range honest(c.n, coalition) {
				follows := new(big.Rat)
				for k, point := range coalition {
					share := new(big.Rat).SetInt(s.last.shares[point-1])
					follows.Add(follows, share.Mul(share, lagrangeWithZero(coalition, k, j)))
				}
				if !follows.IsInt() {
					t.Fatalf("%d parties: I_%d of %v is no integer", c.n, j, coalition)
				}
				public := new(big.Int).Sub(s.last.shares[j-1], new(big.Int).Mul(s.N, s.shares[j-1])) // P(j)
				want := power(root, new(big.Int).Sub(follows.Num(), public), s.N)
				if got := s.key.PartialDecrypt(s.shares[j-1], residue).At(0); got.Cmp(want) != 0 {
					t.Errorf("%d parties: %v cannot compute the partial decryption of party %d", c.n, coalition, j)
				}
			}
		}
	}
}

// lagrangeWithZero returns the value at x of the basis polynomial that is 1 at points[k], and 0 at
// the other points and at 0.
func lagrangeWithZero(points []int, k, x int) *big.Rat {
	value := big.NewRat(int64(x), int64(points[k]))
	for i, point := range points {
		if i != k {
			value.Mul(value, big.NewRat(int64(x-point), int64(points[k]-point)))
		}
	}
	return value
}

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
	"riskprop/crypto/paillier/pailliertest"
	"riskprop/crypto/sample"
	"riskprop/party/partytest/long"
)

// These tests check the claims in party/PROTOCOL.md, sections 2.8 to 2.13, that other files do not
// cover. See key_test.go for decryption by every subset of t+1 parties, derivation_test.go for the
// key shares and θ, and leak_test.go for section 2.9.

// trivialPieces splits x into n additive pieces: x for party 1 and zero for the others.
func trivialPieces(x int64, n int) []*big.Int {
	pieces := zeros(n)
	pieces[0].SetInt64(x)
	return pieces
}

// Theta must discard N if and only if N shares a factor with p+q-1 or with β; the latter has
// probability about 1/p + 1/q. Since φ(N) ≡ -(p+q-1) (mod N), requiring gcd(θ, N) = 1 enforces the
// condition gcd(N, p+q-1) = 1 of [BF97] (party/PROTOCOL.md, section 2.10). The test covers all p ≡
// q ≡ 3 (mod 4) up to 150, prime or not, whose product Derivation accepts.
func TestThetaDiscardsExactlyTheCommonFactors(t *testing.T) {
	discarded, kept := 0, 0
	for p := int64(7); p < 150; p += 4 {
		for q := p; q < 150; q += 4 {
			n := big.NewInt(p * q)
			if p%3 == 0 || q%3 == 0 {
				continue
			}
			d := paillier.Derivation{Parties: 3, Threshold: 1, Kappa: 40, N: n}
			a := derive(d, trivialPieces(p, 3), trivialPieces(q, 3), stream)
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
		p, q := trivialPieces(c.p, 3), trivialPieces(c.q, 3)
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

// Any t+1 parties can decrypt, but t colluding parties cannot (party/PROTOCOL.md, section 2.13).
// Decrypt needs t+1 partial decryptions, so the coalition must forge one. In place of the missing
// key share it tries 0, 1, its own shares, and public values such as the missing party's S_i mod N.
//
// The test covers every coalition and missing party for n = 3, 5 and 7. Unless slow tests are
// enabled, n = 7 uses only the first and every seventh of its 35 coalitions.
func TestThresholdPartiesCannotDecrypt(t *testing.T) {
	for _, c := range []struct{ n, t int }{{3, 1}, {5, 2}, {7, 3}} {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			s := newSession(t, c.n, c.t)
			r := stream("no threshold", c.n)
			secret := []*big.Int{sample.Below(r, s.N)}
			ciphertext := s.key.RerandomizeFullEach(shared(r), s.key.Embed(secret))
			count := 0
			for coalition := range pailliertest.Subsets(c.n, c.t) {
				count++
				if c.n == 7 && !long.Enabled() && count != 1 && count%7 != 0 {
					continue
				}
				own := s.partials(coalition, ciphertext)
				for _, missing := range honestParties(c.n, coalition) {
					points := append(slices.Clone(coalition), missing)
					for name, partial := range s.forged(coalition, missing, ciphertext) {
						got, err := s.key.Decrypt(ciphertext, points, append(slices.Clone(own), partial))
						if err == nil && got[0].Cmp(secret[0]) == 0 {
							t.Errorf("parties %v decrypt with %s in place of party %d", coalition, name, missing)
						}
					}
					// As a control, decryption must succeed with the genuine partial decryption.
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

// forged returns the coalition's attempts at forging the missing party's partial decryption, keyed
// by description.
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
// keys other than the real key d. They know their own sums S_c and every party's S_i mod N. For any
// d' ≡ d (mod Δ·N), the polynomial S(x) + (d'-d)·∏ (1 - x/c) yields those same values but is a
// sharing of d'. Its coefficients are integers, because Δ divides d'-d and clears the denominators.
func TestThresholdKeySharesFitOtherKeys(t *testing.T) {
	for _, c := range []struct{ n, t int }{{3, 1}, {5, 2}, {7, 3}} {
		s := newSession(t, c.n, c.t)
		delta := s.sharing().Delta()
		difference := sample.Bits(stream("another key", c.n), 600)
		difference.Mul(difference, s.N) // (d'-d)/Δ
		for coalition := range pailliertest.Subsets(c.n, c.t) {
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
			for points := range pailliertest.Subsets(c.n, c.t+1) {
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

// Threshold decryption must agree with Paillier's formula, m = (c^φ mod N² - 1)/N·φ^-1 mod N,
// computed from the factors of N.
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
// Partial decryptions therefore reveal no more about the key than the roots do, however many are
// published.
func TestPartialDecryptionsFollowFromTheRoot(t *testing.T) {
	for _, c := range []struct{ n, t int }{{3, 1}, {4, 1}, {5, 2}, {7, 3}} {
		s := newSession(t, c.n, c.t)
		root := sample.Unit(stream("root", c.n), s.N)
		residue := s.key.ResidueRing().Vector([]*big.Int{power(root, s.N, s.N)})
		for coalition := range pailliertest.Subsets(c.n, c.t) {
			for _, j := range honestParties(c.n, coalition) {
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

package paillier_test

import (
	"errors"
	"fmt"
	"io"
	"math/big"
	"testing"

	"riskprop/crypto/paillier"
	"riskprop/crypto/paillier/pailliertest"
	"riskprop/crypto/shamir"
)

// In both passes of the derivation, the parties' sums S_i must be an integer sharing of Δ⁴·φ·β. The
// key shares must be an integer sharing of (Δ⁴·φ·β - P(0))/N, where P(0) = Δ^-1 mod N, and must
// stay within their public bounds.
func TestKeySharesShareTheSecretKey(t *testing.T) {
	for _, c := range []struct{ n, t int }{{3, 1}, {4, 1}, {5, 2}, {7, 3}} {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			s := newSession(t, c.n, c.t)
			if !s.p.ProbablyPrime(20) || !s.q.ProbablyPrime(20) || s.p.Cmp(s.q) == 0 {
				t.Fatalf("N = %v·%v is not the product of two primes", s.p, s.q)
			}
			delta := s.sharing().Delta()
			for _, pass := range []*passValues{s.first, s.last} {
				s.checkSharing(t, pass.shares, new(big.Int).Mul(delta, s.secretKey(pass)))
			}
			unit := new(big.Int).ModInverse(delta, s.N)
			key, rest := new(big.Int).QuoRem(new(big.Int).Sub(s.secretKey(s.last), unit), s.N, new(big.Int))
			if rest.Sign() != 0 {
				t.Errorf("Δ⁴·φ·β is not Δ^-1 modulo N after the second pass")
			}
			s.checkSharing(t, s.shares, key.Mul(key, delta))
			for i, x := range s.shares {
				if x.CmpAbs(s.KeyShareBound()) > 0 || x.BitLen() > s.key.ShareBits() {
					t.Errorf("the key share of party %d exceeds its bound", i+1)
				}
			}
		})
	}
}

// checkSharing checks that every subset of t+1 shares interpolates to want. The integer Lagrange
// coefficients are scaled by Δ, so want must be Δ times the shared value.
func (s *session) checkSharing(t *testing.T, shares []*big.Int, want *big.Int) {
	t.Helper()
	for points := range pailliertest.Subsets(s.Parties, s.Threshold+1) {
		got := new(big.Int)
		for k, l := range s.sharing().Lagrange(points) {
			got.Add(got, new(big.Int).Mul(l, shares[points[k]-1]))
		}
		if got.Cmp(want) != 0 {
			t.Errorf("the shares at %v share another number", points)
		}
	}
}

func TestPhiPiecesSumToTotient(t *testing.T) {
	n, p, q := findModulus(t, stream("phi"), 3)
	d := paillier.Derivation{Parties: 3, Threshold: 1, Kappa: testKappa, N: n}
	total := new(big.Int)
	for i := range p {
		phi := d.Phi(i+1, p[i], q[i])
		if phi.CmpAbs(n) > 0 {
			t.Errorf("|φ_%d| exceeds N", i+1)
		}
		total.Add(total, phi)
	}
	want := new(big.Int).Mul(new(big.Int).Sub(sum(p), one), new(big.Int).Sub(sum(q), one))
	if total.Cmp(want) != 0 {
		t.Errorf("Σφ_i = %v, want φ(N) = %v", total, want)
	}
	mustPanic(t, "party 0", func() { d.Phi(0, one, one) })
	mustPanic(t, "party 4", func() { d.Phi(4, one, one) })
}

// repeater is an io.Reader that repeats data endlessly.
type repeater struct {
	data []byte
	at   int
}

func (r *repeater) Read(p []byte) (int, error) {
	for i := range p {
		p[i] = r.data[r.at%len(r.data)]
		r.at++
	}
	return len(p), nil
}

// maxCoefficientStream returns a stream that makes every random polynomial coefficient as large as
// possible when a secret with the given bound is shared.
func maxCoefficientStream(d paillier.Derivation, bound *big.Int) io.Reader {
	delta := new(big.Int).MulRange(1, int64(d.Parties))
	mask := delta.Mul(delta, delta)
	mask.Mul(mask, bound)
	mask.Lsh(mask, uint(d.Kappa))
	return &repeater{data: mask.Sub(mask, one).Bytes()}
}

// anyDerivation returns a Derivation whose modulus passes Validate but need not be a product of two
// primes, since the share arithmetic does not require that.
func anyDerivation(bits, parties, threshold int) paillier.Derivation {
	n := new(big.Int).Lsh(one, uint(bits-1))
	n.Sub(n, new(big.Int).Mod(n, new(big.Int).MulRange(1, 31)))
	n.Add(n, new(big.Int).MulRange(1, 31)).Add(n, one)
	return paillier.Derivation{Parties: parties, Threshold: threshold, Kappa: testKappa, N: n}
}

func TestBoundsHoldAtTheExtremes(t *testing.T) {
	for _, d := range []paillier.Derivation{
		anyDerivation(256, 3, 1), anyDerivation(256, 5, 2), anyDerivation(256, 31, 15),
	} {
		sharing := shamir.Integer{Parties: d.Parties, Threshold: d.Threshold, Kappa: d.Kappa}
		for _, phi := range []*big.Int{d.N, new(big.Int).Neg(d.N)} {
			// An all-zero stream yields the smallest coefficients. Package shamir tests the
			// largest.
			for _, share := range d.Share(&repeater{data: []byte{0}}, phi) {
				if share.CmpAbs(d.ShareBound()) > 0 {
					t.Errorf("%d parties: a share from Share exceeds its bound", d.Parties)
				}
			}
		}
		if got := sharing.Share(maxCoefficientStream(d, d.N), d.N, d.N)[d.Parties-1]; got.Cmp(d.ShareBound()) != 0 {
			t.Errorf("%d parties: ShareBound is %v, the largest share %v", d.Parties, d.ShareBound(), got)
		}
		checkReshareBounds(t, d)
	}
}

// productBound returns max|L_j|·(n·ShareBound)², a bound on the products that Reshare splits into
// shares.
func productBound(d paillier.Derivation) *big.Int {
	largest := new(big.Int)
	sharing := shamir.Integer{Parties: d.Parties, Threshold: d.Threshold, Kappa: d.Kappa}
	for _, l := range sharing.Lagrange(shamir.Points(2*d.Threshold + 1)) {
		if l.CmpAbs(largest) > 0 {
			largest.Abs(l)
		}
	}
	sum := new(big.Int).Mul(d.ShareBound(), big.NewInt(int64(d.Parties)))
	return largest.Mul(largest, sum.Mul(sum, sum))
}

func checkReshareBounds(t *testing.T, d paillier.Derivation) {
	t.Helper()
	sumBound := new(big.Int).Mul(d.ShareBound(), big.NewInt(int64(d.Parties)))
	points := shamir.Points(2*d.Threshold + 1)
	secretBound := productBound(d)

	total, attained := new(big.Int), false
	for _, j := range points {
		for _, x := range []*big.Int{sumBound, new(big.Int).Neg(sumBound)} {
			shares := d.Reshare(maxCoefficientStream(d, secretBound), j, sumBound, x)
			for _, y := range shares {
				if y.CmpAbs(d.ReshareBound()) > 0 {
					t.Errorf("%d parties: a share from Reshare exceeds its bound", d.Parties)
				}
			}
			attained = attained || shares[d.Parties-1].Cmp(d.ReshareBound()) == 0
		}
		total.Add(total, d.ReshareBound())
	}
	if !attained {
		t.Errorf("%d parties: no share attains ReshareBound", d.Parties)
	}
	total.Quo(total, d.N).Add(total, new(big.Int).Lsh(one, uint(d.Parties)))
	if total.Cmp(d.KeyShareBound()) != 0 {
		t.Errorf("%d parties: KeyShareBound is %v, want %v", d.Parties, d.KeyShareBound(), total)
	}
}

// The bounds are public: they depend only on the modulus, the number of parties, the threshold and
// kappa. For a modulus of 2,048 bits, a key share has about 2,320 bits.
func TestSizeOfKeyShares(t *testing.T) {
	if bits := anyDerivation(2048, 3, 1).KeyShareBound().BitLen(); bits < 2300 || bits > 2340 {
		t.Errorf("key shares of %d bits", bits)
	}
}

func TestReshareMisusePanics(t *testing.T) {
	d := anyDerivation(256, 5, 1)
	tooMuch := new(big.Int).Mul(d.ShareBound(), big.NewInt(5))
	tooMuch.Add(tooMuch, one)
	r := stream("misuse")
	mustPanic(t, "party beyond 2t+1", func() { d.Reshare(r, 4, one, one) })
	mustPanic(t, "party 0", func() { d.Reshare(r, 0, one, one) })
	mustPanic(t, "sum beyond its bound", func() { d.Reshare(r, 1, tooMuch, one) })
	mustPanic(t, "negative sum beyond its bound", func() { d.Reshare(r, 1, one, tooMuch.Neg(tooMuch)) })
	mustPanic(t, "too few shares", func() { _, _ = d.Theta(zeros(4)) })
	d.Threshold = 3
	mustPanic(t, "invalid", func() { d.ShareBound() })
}

func TestThetaFindsWrongShares(t *testing.T) {
	d := anyDerivation(256, 5, 2)
	shares := shamir.Share(stream("theta"), big.NewInt(4711), d.Threshold, d.Parties, d.N)
	if theta, err := d.Theta(shares); err != nil || theta.Int64() != 4711 {
		t.Fatalf("Theta = %v, %v", theta, err)
	}
	for i := range shares {
		honest := shares[i]
		shares[i] = new(big.Int).Add(honest, one)
		if _, err := d.Theta(shares); !errors.Is(err, paillier.ErrInconsistent) {
			t.Errorf("a wrong share of party %d: %v", i+1, err)
		}
		shares[i] = honest
	}
}

func TestThetaDiscardsModuliWithACommonFactor(t *testing.T) {
	p, q := big.NewInt(1000003), big.NewInt(1000039) // both ≡ 3 (mod 4)
	d := paillier.Derivation{Parties: 3, Threshold: 1, Kappa: testKappa, N: new(big.Int).Mul(p, q)}
	for _, c := range []struct {
		theta *big.Int
		want  error
	}{
		{big.NewInt(6), nil}, {new(big.Int), paillier.ErrDiscard}, {p, paillier.ErrDiscard}, {q, paillier.ErrDiscard},
	} {
		theta, err := d.Theta(shamir.Share(stream("discard"), c.theta, 1, 3, d.N))
		if !errors.Is(err, c.want) || (err == nil && theta.Cmp(c.theta) != 0) {
			t.Errorf("Theta = %v, %v, want %v, %v", theta, err, c.theta, c.want)
		}
	}
}

func TestDerivationValidate(t *testing.T) {
	good := anyDerivation(256, 5, 2)
	for _, c := range []struct {
		name   string
		change func(d *paillier.Derivation)
		good   bool
	}{
		{"good", func(*paillier.Derivation) {}, true},
		{"smaller threshold", func(d *paillier.Derivation) { d.Threshold = 1 }, true},
		{"threshold 0", func(d *paillier.Derivation) { d.Threshold = 0 }, false},
		{"threshold too large for products", func(d *paillier.Derivation) { d.Threshold = 3 }, false},
		{"two parties", func(d *paillier.Derivation) { d.Parties, d.Threshold = 2, 1 }, false},
		{"32 parties", func(d *paillier.Derivation) { d.Parties = 32 }, false},
		{"kappa too small", func(d *paillier.Derivation) { d.Kappa = 39 }, false},
		{"no modulus", func(d *paillier.Derivation) { d.N = nil }, false},
		{"modulus 1", func(d *paillier.Derivation) { d.N = one }, false},
		{"negative modulus", func(d *paillier.Derivation) { d.N = big.NewInt(-7) }, false},
		{"even modulus", func(d *paillier.Derivation) { d.N = big.NewInt(154) }, false},
		{"modulus 3 mod 4", func(d *paillier.Derivation) { d.N = big.NewInt(11 * 13) }, false},
		{"modulus divisible by 5", func(d *paillier.Derivation) { d.N = big.NewInt(5 * 13) }, false},
		{"modulus divisible by 7", func(d *paillier.Derivation) { d.N = big.NewInt(7 * 11) }, true},
	} {
		d := good
		c.change(&d)
		if err := d.Validate(); (err == nil) != c.good {
			t.Errorf("%s: %v", c.name, err)
		}
	}
}

// CheckRescaled must reject published values whose polynomial is not Δ^-1 mod N at 0, such as the
// first pass's values, or the second pass's values plus 1.
func TestCheckRescaled(t *testing.T) {
	s := newSession(t, 5, 2)
	published := residues(s.last.shares, s.N)
	if err := s.CheckRescaled(residues(s.first.shares, s.N)); !errors.Is(err, paillier.ErrInconsistent) {
		t.Errorf("the values of the first pass: %v", err)
	}
	for i := range published {
		published[i].Add(published[i], one).Mod(published[i], s.N)
	}
	if err := s.CheckRescaled(published); !errors.Is(err, paillier.ErrInconsistent) {
		t.Errorf("all values moved by 1: %v", err)
	}
	mustPanic(t, "values of another sharing", func() { s.KeyShare(1, s.last.shares[0], published) })
}

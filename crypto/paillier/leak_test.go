package paillier_test

import (
	"bytes"
	"fmt"
	"io"
	"math/big"
	"slices"
	"testing"

	"riskprop/crypto/paillier"
	"riskprop/crypto/paillier/pailliertest"
	"riskprop/crypto/sample"
	"riskprop/crypto/shamir"
	"riskprop/party/partytest/long"
)

// The products w_j = f_φ(j)·f_β(j) lie on a polynomial of degree 2t that must never be opened, not
// even modulo N (party/PROTOCOL.md, section 2.9). Otherwise, colluding parties could combine the
// opened values with their own shares into a quadratic equation modulo N whose small root, p+q-1,
// Coppersmith's method can find. The tests below run that attack, and show that the transcript of
// the real derivation does not determine the attack's inputs.
//
// # The attack
//
// Let C be a coalition of t parties who share what they know: f_φ(c) and f_β(c) for all c in C.
// Modulo N, the unknowns are X = f_φ(0) = Δ·φ(N) and Y = f_β(0) = Δ·β. Interpolation at the t+1
// points {0} ∪ C gives both polynomials at any other point x:
//
//	f_φ(x) = l·X + A   with l = ∏ (c-x)/c and A = Σ f_φ(c)·ℓ_c(x)
//	f_β(x) = l·Y + B   with B = Σ f_β(c)·ℓ_c(x)
//
// Here ℓ_c is the Lagrange basis polynomial for c. The coalition knows l, A and B. If W = f_φ·f_β
// is opened modulo N, it also knows W(0) = X·Y and W(x). Multiply W(x) = (lX + A)(lY + B) by X and
// replace X·Y by W(0):
//
//	l·B·X² + (l²·W(0) + A·B - W(x))·X + l·A·W(0) ≡ 0   (mod N)
//
// Since φ(N) = N+1-p-q ≡ -s with s = p+q-1, the root is X ≡ -Δ·s. Coppersmith's method finds roots
// of a quadratic below N^(1/2) without the factors of N. The unknown part of s is even smaller.
// Both p and q lie between √½·2^(k/2) and 2^(k/2), so 0 <= p+q - 2√N = (√p - √q)² <= 0.0302·√N. The
// form of the candidates implies s ≡ -3 (mod m0). Writing s = s0 + m0·y leaves an unknown y below
// 0.0302·√N/m0.
//
// # Why the transcript does not determine W
//
// In sections 2.8 to 2.10 the coalition C sees its own numbers, the shares that honest parties deal
// to it in sections 2.8 and 2.9, and S_i mod N for all i.
//
// Replace φ by any other unit φ' of Z_N by giving the difference to one honest party k, and replace
// β by the β' with φ'·β' ≡ φ·β (mod N). The polynomials
//
//	f + Δ·(difference)·∏ (1 - x/c)
//
// agree with f on C, have integer coefficients and share the new secrets. In section 2.9 the
// products w_j of the honest parties change to w_j'. Polynomials changed in the same way share
// these products and agree on C. Then S(x) changes by Δ⁴·(φ'β' - φβ)·∏ (1 - x/c), which is 0 modulo
// N at every point.
//
// So every φ' gives the same view. The coefficients stay in their ranges except with a probability
// of 2^-κ. The view therefore says nothing about φ that N does not, whereas W(x) differs at every
// honest x.
//
// The second pass multiplies every β_i by the public z = (Δ·θ)^-1 modulo N. Since φ'·zβ' ≡ φ·zβ,
// the same argument applies to it, with fresh coefficients.
//
// This argument covers sections 2.8 to 2.10. TestPartialDecryptionsFollowFromTheRoot covers the
// later use of the key shares in decryption.

// attackInput holds the inputs to the factoring attack: the coalition's shares, and the product
// polynomial W evaluated at 0 and at one honest party's point.
type attackInput struct {
	n                *big.Int
	parties          int
	coalition        []int
	phi, beta        []*big.Int // f_φ(c) and f_β(c) for all c in the coalition
	point            int
	atZero, atPoint  *big.Int // W(0) and W(point) mod N
	m0, firstResidue int64
}

// quadratic returns the coefficients of the attack's quadratic equation in X, highest degree first.
func (o attackInput) quadratic() [3]*big.Int {
	points := append([]int{0}, o.coalition...)
	l := basis(points, 0, o.point, o.n)
	a, b := new(big.Int), new(big.Int)
	for k := range o.coalition {
		c := basis(points, k+1, o.point, o.n)
		a.Add(a, new(big.Int).Mul(c, o.phi[k]))
		b.Add(b, new(big.Int).Mul(c, o.beta[k]))
	}
	first := new(big.Int).Mul(l, b)
	middle := new(big.Int).Mul(l, l)
	middle.Mul(middle, o.atZero).Add(middle, new(big.Int).Mul(a, b)).Sub(middle, o.atPoint)
	last := new(big.Int).Mul(l, a)
	last.Mul(last, o.atZero)
	return [3]*big.Int{first.Mod(first, o.n), middle.Mod(middle, o.n), last.Mod(last, o.n)}
}

// basis evaluates the k-th Lagrange basis polynomial for points at x, modulo n.
func basis(points []int, k, x int, n *big.Int) *big.Int {
	value := big.NewInt(1)
	for i, j := range points {
		if i != k {
			inverse := new(big.Int).ModInverse(new(big.Int).Mod(big.NewInt(int64(points[k]-j)), n), n)
			value.Mul(value, inverse.Mul(inverse, big.NewInt(int64(x-j)))).Mod(value, n)
		}
	}
	return value
}

// isConsistentWith reports whether X = Δ·phi solves the attack's quadratic equation.
func (o attackInput) isConsistentWith(phi *big.Int) bool {
	q := o.quadratic()
	x := new(big.Int).MulRange(1, int64(o.parties))
	x.Mul(x, phi)
	y := new(big.Int).Mul(q[0], x)
	y.Add(y, q[1]).Mul(y, x).Add(y, q[2])
	return y.Mod(y, o.n).Sign() == 0
}

// factor runs the attack. It returns the factors of N, or nil if it does not find them.
func (o attackInput) factor() []*big.Int {
	q := o.quadratic()
	delta := new(big.Int).MulRange(1, int64(o.parties))
	// Write s = p+q-1 as s0 + m0·y, where s0 is the smallest integer ≥ ⌊2√N⌋-1 that is congruent to
	// s modulo m0.
	m0, s0 := big.NewInt(o.m0), new(big.Int).Sqrt(new(big.Int).Lsh(o.n, 2))
	s0.Sub(s0, one)
	s0.Add(s0, new(big.Int).Mod(new(big.Int).Sub(big.NewInt(o.firstResidue), s0), m0))
	limit := new(big.Int).Sqrt(o.n)
	limit.Mul(limit, big.NewInt(302)).Quo(limit, big.NewInt(10000)).Quo(limit, m0).Add(limit, one)

	// Substitute X = -Δ·(s0 + m0·y) into the quadratic and make it monic in y.
	slope := new(big.Int).Neg(new(big.Int).Mul(delta, m0))
	start := new(big.Int).Neg(new(big.Int).Mul(delta, s0))
	square := new(big.Int).Mul(q[0], new(big.Int).Mul(slope, slope))
	inverse := new(big.Int).ModInverse(square.Mod(square, o.n), o.n)
	if inverse == nil {
		return nil
	}
	b := new(big.Int).Lsh(new(big.Int).Mul(q[0], start), 1)
	b.Add(b, q[1]).Mul(b, slope).Mul(b, inverse).Mod(b, o.n)
	c := new(big.Int).Mul(q[0], start)
	c.Add(c, q[1]).Mul(c, start).Add(c, q[2]).Mul(c, inverse).Mod(c, o.n)
	for _, y := range smallRoots(b, c, o.n, limit) {
		total := new(big.Int).Add(y.Mul(y, m0), s0)
		total.Add(total, one) // p+q
		root := new(big.Int).Mul(total, total)
		root.Sub(root, new(big.Int).Lsh(o.n, 2))
		if root.Sign() < 0 {
			continue
		}
		root.Sqrt(root) // q-p
		p := new(big.Int).Rsh(root.Sub(total, root), 1)
		if r := new(big.Int); p.Sign() > 0 && p.Cmp(one) != 0 && r.Mod(o.n, p).Sign() == 0 {
			return []*big.Int{p, new(big.Int).Quo(o.n, p)}
		}
	}
	return nil
}

// toyDerivation returns a Derivation with a 96-bit modulus, and each party's additive pieces of its
// factors p and q. As in party/PROTOCOL.md, section 2.4, p ≡ q ≡ -1 (mod m0); both lie between
// √½·2^48 and 2^48.
//
// The attack's unknown y has up to 39 bits. Exhaustive search (Fermat factorization) would find it
// without a leak, but takes far longer than these tests, so it cannot explain the attack's success.
func toyDerivation(parties int, label string) (d paillier.Derivation, p, q []*big.Int) {
	const bits = 48
	m0, _ := formOf(parties)
	prime := func(r io.Reader) *big.Int {
		lowest := new(big.Int).Sqrt(new(big.Int).Lsh(one, 2*bits-1))
		for {
			x := sample.Bits(r, bits)
			x.Sub(x, new(big.Int).Mod(x, big.NewInt(m0))).Sub(x, one)
			if x.Cmp(lowest) > 0 && x.ProbablyPrime(20) {
				return x
			}
		}
	}
	split := func(r io.Reader, x *big.Int) []*big.Int {
		pieces, rest := make([]*big.Int, parties), new(big.Int).Set(x)
		for i := 1; i < parties; i++ {
			pieces[i] = sample.Below(r, new(big.Int).Quo(x, big.NewInt(int64(parties))))
			rest.Sub(rest, pieces[i])
		}
		pieces[0] = rest
		return pieces
	}
	r := stream(label, parties)
	x, y := prime(r), prime(r)
	d = paillier.Derivation{Parties: parties, Threshold: (parties - 1) / 2, Kappa: testKappa, N: new(big.Int).Mul(x, y)}
	return d, split(r, x), split(r, y)
}

// formOf returns the modulus m0 for which candidate primes satisfy p ≡ q ≡ -1, and the resulting
// value of p+q-1 mod m0.
func formOf(parties int) (m0, residue int64) {
	m0 = map[int]int64{3: 12, 5: 60, 7: 420}[parties]
	return m0, m0 - 3
}

// attack collects the inputs for coalition's factoring attack, taking atZero as W(0) and atPoint as
// W(point).
func attack(
	d paillier.Derivation, a *passValues, coalition []int, atZero *big.Int, point int, atPoint *big.Int,
) attackInput {
	o := attackInput{n: d.N, parties: d.Parties, coalition: coalition, point: point, atZero: atZero, atPoint: atPoint}
	o.m0, o.firstResidue = formOf(d.Parties)
	for _, c := range coalition {
		o.phi = append(o.phi, a.phi[c-1])
		o.beta = append(o.beta, a.betas[c-1])
	}
	return o
}

// unmasked returns the products w_j mod N that the parties would publish if they skipped
// re-sharing, and the value W(0) interpolated from them.
func unmasked(d paillier.Derivation, a *passValues) (values []*big.Int, atZero *big.Int) {
	for j := range d.Parties {
		values = append(values, new(big.Int).Mul(a.phi[j], a.betas[j]))
	}
	values = residues(values, d.N)
	multipliers := 2*d.Threshold + 1
	return values, shamir.Combine(shamir.Points(multipliers), values[:multipliers], d.N)
}

func honestParties(parties int, coalition []int) (list []int) {
	for _, j := range shamir.Points(parties) {
		if !slices.Contains(coalition, j) {
			list = append(list, j)
		}
	}
	return list
}

// Each tested coalition of t parties must be able to factor N if the products are opened. The
// attack must fail if W(x) is replaced by a value that the real derivation reveals, such as another
// party's S_i mod N (scaled or not), a coalition member's own product or sum S_c, a share received
// from Reshare, or zero.
func TestOnlyOpenedProductsRevealTheFactors(t *testing.T) {
	long.Test(t)
	for _, c := range []struct {
		parties int
		label   string
	}{{3, "a"}, {5, "a"}} {
		d, p, q := toyDerivation(c.parties, c.label)
		a := derive(d, p, q, stream)
		values, atZero := unmasked(d, a)
		coalitions := slices.Collect(pailliertest.Subsets(c.parties, d.Threshold))
		for _, coalition := range coalitions[:3] {
			point := honestParties(c.parties, coalition)[0]
			found := attack(d, a, coalition, atZero, point, values[point-1]).factor()
			if len(found) != 2 || new(big.Int).Mul(found[0], found[1]).Cmp(d.N) != 0 ||
				found[0].Cmp(one) <= 0 || found[1].Cmp(one) <= 0 {
				t.Errorf("%d parties: %v do not find the factors of %v from the opened products: %v",
					c.parties, coalition, d.N, found)
			}
		}
		coalition := coalitions[0]
		point := honestParties(c.parties, coalition)[0]
		for name, atPoint := range substitutes(t, d, a, coalition, point) {
			// W(0) = Δ²·φ·β is public in the actual derivation as well, because it equals θ/Δ².
			o := attack(d, a, coalition, atZero, point, atPoint)
			if o.isConsistentWith(phiOf(d, p, q)) {
				t.Errorf("%d parties: %s is W(x)", c.parties, name)
			}
			if found := o.factor(); found != nil {
				t.Errorf("%d parties: %v factor N with %s in place of W(x)", c.parties, coalition, name)
			}
		}
	}
}

func phiOf(d paillier.Derivation, p, q []*big.Int) *big.Int {
	phi := new(big.Int).Add(d.N, one)
	return phi.Sub(phi, sum(p)).Sub(phi, sum(q))
}

// substitutes returns plausible guesses for W(point), built from values that the coalition knows
// after section 2.10 of party/PROTOCOL.md.
func substitutes(t *testing.T, d paillier.Derivation, a *passValues, coalition []int, point int) map[string]*big.Int {
	t.Helper()
	public := residues(a.shares, d.N)
	theta, err := d.Theta(public)
	if err != nil {
		t.Fatal(err)
	}
	delta := new(big.Int).MulRange(1, int64(d.Parties))
	scale := new(big.Int).ModInverse(new(big.Int).Mul(delta, delta), d.N)
	own := coalition[0] - 1
	received := a.reshares[point-1][own]
	overL := divideByLagrange(d, received, point)
	list := map[string]*big.Int{
		"S(x)":                         public[point-1],
		"S(x)/Δ²":                      new(big.Int).Mul(public[point-1], scale),
		"θ":                            theta,
		"θ/Δ²":                         new(big.Int).Mul(theta, scale),
		"the coalition's own product":  new(big.Int).Mul(a.phi[own], a.betas[own]),
		"the coalition's key share":    a.shares[own],
		"a received share":             received,
		"a received share, over L_j":   overL,
		"a received share, over Δ·L_j": new(big.Int).Mul(overL, new(big.Int).ModInverse(delta, d.N)),
		"zero":                         new(big.Int),
	}
	for name, x := range list {
		list[name] = new(big.Int).Mod(x, d.N)
	}
	return list
}

// divideByLagrange divides x by party j's integer Lagrange coefficient L_j, modulo N.
func divideByLagrange(d paillier.Derivation, x *big.Int, j int) *big.Int {
	l := shamir.Integer{Parties: d.Parties, Threshold: d.Threshold, Kappa: d.Kappa}.Lagrange(shamir.Points(2*d.Threshold + 1))[j-1]
	inverse := new(big.Int).ModInverse(new(big.Int).Mod(l, d.N), d.N)
	return inverse.Mul(inverse, x)
}

// coins holds every random number that the parties draw for Share and Reshare, so that tests can
// change them.
type coins struct {
	beta             []*big.Int   // each party's random piece β_i
	phiCoefficients  [][]*big.Int // each party's coefficients of x, x², ... for sharing φ_i
	betaCoefficients [][]*big.Int
	reshare          [][]*big.Int // each party's polynomial coefficients for Reshare
	rescale          [][]*big.Int // like betaCoefficients, in the second pass
	reshareAgain     [][]*big.Int // like reshare, in the second pass
}

// drawCoins draws from r all the random values that honest parties use in a derivation.
func drawCoins(d paillier.Derivation, r io.Reader) *coins {
	secretRange, productRange := maskRange(d, d.N), maskRange(d, productBound(d))
	draw := func(limit *big.Int) (list []*big.Int) {
		for range d.Threshold {
			list = append(list, sample.Below(r, limit))
		}
		return list
	}
	c := &coins{}
	for range d.Parties {
		c.beta = append(c.beta, sample.Below(r, d.N))
		c.phiCoefficients = append(c.phiCoefficients, draw(secretRange))
		c.betaCoefficients = append(c.betaCoefficients, draw(secretRange))
		c.rescale = append(c.rescale, draw(secretRange))
	}
	for range 2*d.Threshold + 1 {
		c.reshare = append(c.reshare, draw(productRange))
		c.reshareAgain = append(c.reshareAgain, draw(productRange))
	}
	return c
}

// maskRange returns 2^κ·Δ²·bound, the exclusive upper limit on a sharing polynomial's random
// coefficients.
func maskRange(d paillier.Derivation, bound *big.Int) *big.Int {
	delta := new(big.Int).MulRange(1, int64(d.Parties))
	limit := delta.Mul(delta, delta)
	return limit.Mul(limit, bound).Lsh(limit, uint(d.Kappa))
}

// stream returns a stream factory that makes derive and rescale draw exactly the values in c. It
// fails the test if a value is out of range, because a real party could never draw it.
func (c *coins) stream(t *testing.T, d paillier.Derivation) func(string, ...int) io.Reader {
	return func(label string, parts ...int) io.Reader {
		var data []byte
		add := func(limit *big.Int, values ...*big.Int) {
			for _, x := range values {
				if x.Sign() < 0 || x.Cmp(limit) >= 0 {
					t.Fatalf("%v is not in [0, %v)", x, limit)
				}
				width := (new(big.Int).Sub(limit, one).BitLen() + 7) / 8
				data = append(data, x.FillBytes(make([]byte, width))...)
			}
		}
		i := parts[0]
		switch label {
		case "secrets":
			add(d.N, c.beta[i])
			add(maskRange(d, d.N), append(slices.Clone(c.phiCoefficients[i]), c.betaCoefficients[i]...)...)
		case "reshare":
			add(maskRange(d, productBound(d)), c.reshare[i]...)
		case "rescale":
			add(maskRange(d, d.N), c.rescale[i]...)
		case "reshare again":
			add(maskRange(d, productBound(d)), c.reshareAgain[i]...)
		}
		return bytes.NewReader(data)
	}
}

// vanishing returns the coefficients of x, x², ... of Δ·∏ (1 - x/c), where c runs over the points.
// The product of the points divides Δ.
func vanishing(parties int, points []int) []*big.Int {
	scale := new(big.Int).MulRange(1, int64(parties))
	coefficients := []*big.Int{big.NewInt(1)} // ∏ (c - x)
	for _, c := range points {
		scale.Quo(scale, big.NewInt(int64(c)))
		next := append(zeros(1), coefficients...)
		for k := range next {
			next[k] = new(big.Int).Neg(next[k])
			if k < len(coefficients) {
				next[k].Add(next[k], new(big.Int).Mul(coefficients[k], big.NewInt(int64(c))))
			}
		}
		coefficients = next
	}
	for _, x := range coefficients {
		x.Mul(x, scale)
	}
	return coefficients[1:]
}

// addScaled returns coefficients + difference·vanishing, computed element by element.
func addScaled(coefficients []*big.Int, difference *big.Int, vanishing []*big.Int) []*big.Int {
	moved := make([]*big.Int, len(coefficients))
	for k := range moved {
		moved[k] = new(big.Int).Mul(difference, vanishing[k])
		moved[k].Add(moved[k], coefficients[k])
	}
	return moved
}

// passes holds both passes of a derivation.
type passes struct{ first, last *passValues }

// run executes both passes of the derivation with the random values in c.
func (c *coins) run(t *testing.T, d paillier.Derivation, p, q []*big.Int) passes {
	t.Helper()
	first := derive(d, p, q, c.stream(t, d))
	return passes{first, rescale(d, first, thetaOf(t, d, first), c.stream(t, d))}
}

func thetaOf(t *testing.T, d paillier.Derivation, a *passValues) *big.Int {
	t.Helper()
	theta, err := d.Theta(residues(a.shares, d.N))
	if err != nil {
		t.Fatal(err)
	}
	return theta
}

// forOtherPhi returns random values and pieces of p for a derivation in which φ is larger by
// difference but the coalition's view is unchanged. The difference is added to the last honest
// party's piece of φ.
func (c *coins) forOtherPhi(
	t *testing.T, d paillier.Derivation, p, q []*big.Int, a passes, coalition []int, difference *big.Int,
) (*coins, []*big.Int) {
	t.Helper()
	honest := honestParties(d.Parties, coalition)
	k := honest[len(honest)-1] - 1
	zero := vanishing(d.Parties, coalition)
	phi := phiOf(d, p, q)
	pieces := slices.Clone(p)
	pieces[k] = new(big.Int).Sub(p[k], difference) // φ_k = -(p_k+q_k)

	// Choose β' such that (φ + difference)·β' ≡ φ·β (mod N).
	beta := new(big.Int).ModInverse(new(big.Int).Mod(new(big.Int).Add(phi, difference), d.N), d.N)
	beta.Mul(beta, phi).Mul(beta, a.first.beta()).Sub(beta, a.first.beta()).Add(beta, c.beta[k]).Mod(beta, d.N)
	moved := new(big.Int).Sub(beta, c.beta[k])
	rescaled := d.Rescale(beta, thetaOf(t, d, a.first))
	movedAgain := rescaled.Sub(rescaled, a.last.pieces[k])

	v := &coins{
		beta:             slices.Clone(c.beta),
		phiCoefficients:  slices.Clone(c.phiCoefficients),
		betaCoefficients: slices.Clone(c.betaCoefficients),
		reshare:          otherReshare(d, a.first, c.reshare, coalition, difference, moved),
		rescale:          slices.Clone(c.rescale),
		reshareAgain:     otherReshare(d, a.last, c.reshareAgain, coalition, difference, movedAgain),
	}
	v.beta[k] = beta
	v.phiCoefficients[k] = addScaled(c.phiCoefficients[k], difference, zero)
	v.betaCoefficients[k] = addScaled(c.betaCoefficients[k], moved, zero)
	v.rescale[k] = addScaled(c.rescale[k], movedAgain, zero)
	return v, pieces
}

// otherReshare adjusts one pass's Reshare coefficients so that the coalition receives the same
// shares after φ and β increase by phi and beta. One honest party absorbs both increases, so the
// sums f_φ and f_β change exactly as that party's polynomials do.
func otherReshare(d paillier.Derivation, a *passValues, coefficients [][]*big.Int, coalition []int, phi, beta *big.Int) (moved [][]*big.Int) {
	lagrange := shamir.Integer{Parties: d.Parties, Threshold: d.Threshold, Kappa: d.Kappa}.Lagrange(shamir.Points(2*d.Threshold + 1))
	for j, l := range lagrange {
		at := vanishingAt(d.Parties, coalition, j+1)
		phiShare := new(big.Int).Add(a.phi[j], new(big.Int).Mul(phi, at))
		betaShare := new(big.Int).Add(a.betas[j], new(big.Int).Mul(beta, at))
		product := phiShare.Mul(phiShare, betaShare)
		product.Sub(product, new(big.Int).Mul(a.phi[j], a.betas[j])).Mul(product, l)
		moved = append(moved, addScaled(coefficients[j], product, vanishing(d.Parties, coalition)))
	}
	return moved
}

// vanishingAt returns Δ·∏ (1 - x/c), where c ranges over points.
func vanishingAt(parties int, points []int, x int) *big.Int {
	value := new(big.Int).MulRange(1, int64(parties))
	for _, c := range points {
		value.Quo(value, big.NewInt(int64(c)))
	}
	for _, c := range points {
		value.Mul(value, big.NewInt(int64(c-x)))
	}
	return value
}

// view lists the values that coalition sees in one pass (party/PROTOCOL.md, sections 2.8 to 2.10):
// the shares it receives, their sums, and the published S_i mod N.
func view(d paillier.Derivation, a *passValues, coalition []int) []string {
	var seen []string
	for _, c := range coalition {
		for i, dealt := range a.secrets {
			for at := c - 1; at < len(dealt); at += d.Parties {
				seen = append(seen, fmt.Sprintf("share of party %d for %d: %v", i+1, c, dealt[at]))
			}
		}
		for j, dealt := range a.reshares {
			seen = append(seen, fmt.Sprintf("share of the product of party %d for %d: %v", j+1, c, dealt[c-1]))
		}
		seen = append(seen, fmt.Sprintf("sums of party %d: %v, %v, %v", c, a.phi[c-1], a.betas[c-1], a.shares[c-1]))
	}
	return append(seen, fmt.Sprint("public: ", residues(a.shares, d.N)))
}

// view lists the values that coalition sees in both passes.
func (a passes) view(d paillier.Derivation, coalition []int) []string {
	return append(view(d, a.first, coalition), view(d, a.last, coalition)...)
}

// The view of any coalition of t parties must be equally consistent with the real φ and with a
// different φ'. The test tries φ±1 and random values. Opening the products would distinguish the
// two runs, because each run's products match only its own φ.
func TestViewOfDerivationFitsEveryPhi(t *testing.T) {
	for _, parties := range []int{3, 5, 7} {
		d, p, q := toyDerivation(parties, "view")
		r := stream("worlds", parties)
		c := drawCoins(d, r)
		a := c.run(t, d, p, q)
		phi := phiOf(d, p, q)
		for coalition := range pailliertest.Subsets(parties, d.Threshold) {
			want := a.view(d, coalition)
			half := new(big.Int).Rsh(d.N, 1)
			for _, difference := range []*big.Int{
				one, big.NewInt(-1), sample.Below(r, half), new(big.Int).Neg(sample.Below(r, half)),
			} {
				v, pieces := c.forOtherPhi(t, d, p, q, a, coalition, difference)
				b := v.run(t, d, pieces, q)
				if got := b.view(d, coalition); !slices.Equal(got, want) {
					t.Fatalf("%d parties: %v can distinguish φ from φ%+d:\n%v\nwant\n%v",
						parties, coalition, difference, got, want)
				}
				phis := [2]*big.Int{phi, new(big.Int).Add(phi, difference)}
				compareRuns(t, d, [2]*passValues{a.first, b.first}, coalition, phis)
				compareRuns(t, d, [2]*passValues{a.last, b.last}, coalition, phis)
			}
		}
	}
}

// compareRuns checks that each run's product W(x) is consistent with that run's φ but not with the
// other run's, even though both have the same W(0).
func compareRuns(t *testing.T, d paillier.Derivation, runs [2]*passValues, coalition []int, phis [2]*big.Int) {
	t.Helper()
	for _, x := range honestParties(d.Parties, coalition) {
		for i, a := range runs {
			values, atZero := unmasked(d, a)
			o := attack(d, a, coalition, atZero, x, values[x-1])
			if !o.isConsistentWith(phis[i]) || o.isConsistentWith(phis[1-i]) {
				t.Errorf("%d parties: the product at %d of run %d fits φ: %v, φ': %v",
					d.Parties, x, i, o.isConsistentWith(phis[0]), o.isConsistentWith(phis[1]))
			}
		}
	}
}

package paillier_test

import (
	"fmt"
	"io"
	"math/big"
	"strings"
	"testing"

	"riskprop/crypto/biprime"
	"riskprop/crypto/modular"
	"riskprop/crypto/paillier"
	"riskprop/crypto/sample"
	"riskprop/crypto/shamir"
)

const (
	testBits  = 256
	testKappa = 80
)

// session holds the result of a key derivation simulated for all parties, including secrets that no
// real party may know.
type session struct {
	paillier.Derivation
	key         *paillier.Key
	first, last *passValues // values from the derivation's first and second pass
	shares      []*big.Int  // key shares; shares[i] belongs to party i+1
	p, q        *big.Int
}

var one = big.NewInt(1)

func stream(label string, parts ...int) io.Reader {
	return sample.Hash("paillier test", []byte(label), fmt.Append(nil, parts))
}

// shared returns a source of streams that yields r for every ciphertext.
func shared(r io.Reader) func(int) io.Reader {
	return func(int) io.Reader { return r }
}

func sum(xs []*big.Int) *big.Int {
	total := new(big.Int)
	for _, x := range xs {
		total.Add(total, x)
	}
	return total
}

// candidate draws a candidate prime and returns its additive pieces, one per party.
func candidate(f *biprime.Form, r io.Reader) []*big.Int {
	pieces, rest := make([]*big.Int, f.Parties), sample.Unit(r, f.M)
	for i := range pieces[1:] {
		b := sample.Below(r, f.M)
		rest.Sub(rest, b)
		pieces[i+1] = f.Piece(i+2, b, r)
	}
	pieces[0] = f.Piece(1, rest.Mod(rest, f.M), r)
	return pieces
}

// isBiprime reports whether n passes the distributed biprimality test for a single base.
func isBiprime(n, base *big.Int, p, q []*big.Int) bool {
	bases, exps := make([]*big.Int, len(p)), make([]*big.Int, len(p))
	for i := range p {
		bases[i], exps[i] = base, biprime.Exponent(i+1, n, p[i], q[i])
	}
	return biprime.Passes(n, modular.ExpBatch(bases, exps, []*big.Int{n}))
}

// findModulus searches for a modulus as the protocol does (party/PROTOCOL.md, section 8.2).
// It returns the modulus and each party's additive pieces of the two prime factors.
func findModulus(t testing.TB, r io.Reader, parties int) (n *big.Int, p, q []*big.Int) {
	t.Helper()
	f, err := biprime.NewForm(testBits, parties)
	if err != nil {
		t.Fatal(err)
	}
	trial := biprime.NewTrial(f.B1, 1000)
	for range 100000 {
		p, q = candidate(f, r), candidate(f, r)
		n = new(big.Int).Mul(sum(p), sum(q))
		if err := f.CheckModulus(n); err != nil {
			t.Fatal(err)
		}
		passed := trial.Survivors([]*big.Int{n})[0]
		for index := 0; passed && index <= biprime.Tests(testKappa); index++ {
			passed = isBiprime(n, biprime.Bases([]byte("seed"), []*big.Int{n}, index)[0], p, q)
		}
		if passed {
			return n, p, q
		}
	}
	t.Fatal("no modulus among 100,000 candidates")
	return nil, nil, nil
}

// newSession derives a key for all parties (party/PROTOCOL.md, sections 2.8 to 2.12).
func newSession(t testing.TB, parties, threshold int) *session {
	t.Helper()
	n, p, q := findModulus(t, stream("modulus", parties, threshold), parties)
	return sessionOf(t, paillier.Derivation{Parties: parties, Threshold: threshold, Kappa: testKappa, N: n}, p, q)
}

// sessionOf derives a key from the parties' pieces of p and q.
func sessionOf(t testing.TB, d paillier.Derivation, p, q []*big.Int) *session {
	t.Helper()
	n := d.N
	s := &session{Derivation: d, first: derive(d, p, q, stream), p: sum(p), q: sum(q)}
	theta, err := s.Theta(residues(s.first.shares, n))
	if err != nil {
		t.Fatal(err)
	}
	s.last = rescale(d, s.first, theta, stream)
	published := residues(s.last.shares, n)
	if err := d.CheckRescaled(published); err != nil {
		t.Fatal(err)
	}
	y := sample.Unit(stream("y", d.Parties), n)
	params := paillier.Params{N: n, HS: paillier.RandomizerBase(y, n), Parties: d.Parties, Threshold: d.Threshold,
		Kappa: d.Kappa, Y: sample.Unit(stream("verification", d.Parties), n)}
	for j, x := range s.last.shares {
		s.shares = append(s.shares, d.KeyShare(j+1, x, published))
		params.Verification = append(params.Verification, power(params.Y, new(big.Int).Mul(n, s.shares[j]), n))
	}
	s.key, err = paillier.NewKey(params)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// passValues holds the values that all parties compute in one pass of the key derivation
// (party/PROTOCOL.md, sections 2.8 to 2.10).
type passValues struct {
	pieces     []*big.Int   // each party's piece β_i of β
	phi, betas []*big.Int   // f_φ(j) and f_β(j), the sums of the shares that party j received
	secrets    [][]*big.Int // each party's output from Share: shares of φ_i (first pass only), then of β_i
	reshares   [][]*big.Int // output of Reshare for parties 1..2t+1
	shares     []*big.Int   // S_i, the sum of the shares that party i received from Reshare
}

// beta returns β, the sum of the parties' pieces β_i.
func (a *passValues) beta() *big.Int { return sum(a.pieces) }

// derive runs the first pass for all parties, given their pieces of p and q. The party with
// zero-based index i reads its randomness from stream("secrets", i) and stream("reshare", i).
func derive(d paillier.Derivation, p, q []*big.Int, stream func(label string, parts ...int) io.Reader) *passValues {
	a := &passValues{phi: zeros(d.Parties)}
	for i := range d.Parties {
		r := stream("secrets", i)
		a.pieces = append(a.pieces, sample.Below(r, d.N))
		a.secrets = append(a.secrets, d.Share(r, d.Phi(i+1, p[i], q[i])))
		addTo(a.phi, a.secrets[i])
		a.secrets[i] = append(a.secrets[i], d.Share(r, a.pieces[i])...)
	}
	a.multiply(d, func(j int) io.Reader { return stream("reshare", j) })
	return a
}

// rescale runs the second pass for all parties, reading randomness from the streams labelled
// "rescale" and "reshare again".
func rescale(d paillier.Derivation, first *passValues, theta *big.Int, stream func(label string, parts ...int) io.Reader) *passValues {
	a := &passValues{phi: first.phi}
	for i, beta := range first.pieces {
		a.pieces = append(a.pieces, d.Rescale(beta, theta))
		a.secrets = append(a.secrets, d.Share(stream("rescale", i), a.pieces[i]))
	}
	a.multiply(d, func(j int) io.Reader { return stream("reshare again", j) })
	return a
}

// multiply computes the shares S_i of Δ⁴·φ·β. It sums the shares of β that each party received,
// then runs Reshare for parties 1..2t+1.
func (a *passValues) multiply(d paillier.Derivation, stream func(j int) io.Reader) {
	a.betas, a.shares = zeros(d.Parties), zeros(d.Parties)
	for _, dealt := range a.secrets {
		addTo(a.betas, dealt[len(dealt)-d.Parties:])
	}
	for j := range 2*d.Threshold + 1 {
		a.reshares = append(a.reshares, d.Reshare(stream(j), j+1, a.phi[j], a.betas[j]))
		addTo(a.shares, a.reshares[j])
	}
}

func residues(xs []*big.Int, n *big.Int) []*big.Int {
	out := make([]*big.Int, len(xs))
	for i, x := range xs {
		out[i] = new(big.Int).Mod(x, n)
	}
	return out
}

// partials returns a partial decryption of v from each party listed in points.
func (s *session) partials(points []int, v *modular.Vector) []*modular.Vector {
	out := make([]*modular.Vector, len(points))
	for i, point := range points {
		out[i] = s.key.PartialDecrypt(s.shares[point-1], s.key.Residues(v))
	}
	return out
}

// decrypt decrypts v with the key shares of the first threshold+1 parties.
func (s *session) decrypt(t testing.TB, v *modular.Vector) []*big.Int {
	t.Helper()
	points := shamir.Points(s.Threshold + 1)
	ms, err := s.key.Decrypt(v, points, s.partials(points, v))
	if err != nil {
		t.Fatal(err)
	}
	return ms
}

// sharing returns the parameters of the session's integer sharing.
func (s *session) sharing() shamir.Integer {
	return shamir.Integer{Parties: s.Parties, Threshold: s.Threshold, Kappa: s.Kappa}
}

// secretKey returns Δ⁴·φ(N)·β, the secret of which the parties hold shares after pass.
func (s *session) secretKey(pass *passValues) *big.Int {
	d := new(big.Int).Mul(new(big.Int).Sub(s.p, one), new(big.Int).Sub(s.q, one))
	d.Mul(d, pass.beta())
	return d.Mul(d, new(big.Int).Exp(s.sharing().Delta(), big.NewInt(4), nil))
}

// power returns x^e mod n, where e may be negative.
func power(x, e, n *big.Int) *big.Int { return new(big.Int).Exp(x, e, n) }

func zeros(n int) []*big.Int {
	out := make([]*big.Int, n)
	for i := range out {
		out[i] = new(big.Int)
	}
	return out
}

func addTo(sums, terms []*big.Int) {
	for i, x := range terms {
		sums[i].Add(sums[i], x)
	}
}

// messages returns the smallest and largest plaintexts and some random ones.
func (s *session) messages(r io.Reader) []*big.Int {
	ms := []*big.Int{new(big.Int), big.NewInt(1), new(big.Int).Sub(s.N, one)}
	for range 3 {
		ms = append(ms, sample.Below(r, s.N))
	}
	return ms
}

func equal(xs, ys []*big.Int) bool {
	if len(xs) != len(ys) {
		return false
	}
	for i := range xs {
		if xs[i].Cmp(ys[i]) != 0 {
			return false
		}
	}
	return true
}

func mustPanic(t *testing.T, name string, f func()) {
	t.Helper()
	defer func() {
		t.Helper()
		if text, ok := recover().(string); !ok || !strings.HasPrefix(text, "paillier: ") {
			t.Errorf("%s: recovered %q, want a panic of this package", name, text)
		}
	}()
	f()
}

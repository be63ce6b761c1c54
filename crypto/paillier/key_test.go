package paillier_test

import (
	"errors"
	"fmt"
	"io"
	"math/big"
	"slices"
	"sync"
	"testing"

	"riskprop/crypto/modular"
	"riskprop/crypto/paillier"
	"riskprop/crypto/paillier/pailliertest"
	"riskprop/crypto/sample"
	"riskprop/crypto/shamir"
)

// Any threshold+1 parties can decrypt. Multiplying ciphertexts adds their plaintexts, and raising a
// ciphertext to a power multiplies its plaintext by the exponent.
func TestEverySubsetDecrypts(t *testing.T) {
	for _, c := range []struct{ n, t int }{{3, 1}, {4, 1}, {5, 2}, {7, 3}} {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			s := newSession(t, c.n, c.t)
			r := stream("messages", c.n)
			x, y := s.messages(r), s.messages(r)
			cx := s.key.Rerandomize(r, s.key.Embed(x))
			cy := s.key.RerandomizeFullEach(shared(r), s.key.Embed(y))
			sum := cx.Mul(cy.Exp(big.NewInt(5)))
			want := make([]*big.Int, len(x))
			for i := range want {
				want[i] = new(big.Int).Mul(y[i], big.NewInt(5))
				want[i].Mod(want[i].Add(want[i], x[i]), s.N)
			}
			all := modular.Concat(cx, cy, sum)
			partials := s.partials(shamir.Points(c.n), all)
			for points := range pailliertest.Subsets(c.n, c.t+1) {
				chosen := make([]*modular.Vector, len(points))
				for k, p := range points {
					chosen[k] = partials[p-1]
				}
				got, err := s.key.Decrypt(all, points, chosen)
				if err != nil {
					t.Fatal(err)
				}
				n := len(x)
				if !equal(got[:n], x) || !equal(got[n:2*n], y) || !equal(got[2*n:], want) {
					t.Errorf("parties %v decrypt to something else", points)
				}
			}
			checkTooFewParties(t, s, cx)
		})
	}
}

// checkTooFewParties checks that t parties, one fewer than required, cannot compute an N-th root of
// v's first ciphertext by interpolating their key shares.
func checkTooFewParties(t *testing.T, s *session, v *modular.Vector) {
	t.Helper()
	for points := range pailliertest.Subsets(s.Parties, s.Threshold) {
		exponent := new(big.Int)
		for k, l := range s.sharing().Lagrange(points) {
			exponent.Add(exponent, new(big.Int).Mul(l, s.shares[points[k]-1]))
		}
		// Try nearby exponents too: x = v^((exponent+w)·N+1) for -500 ≤ w < 500.
		e := exponent.Sub(exponent, big.NewInt(500))
		x, step := power(v.At(0), e.Mul(e, s.N).Add(e, one), s.N), power(v.At(0), s.N, s.N)
		for range 1000 {
			if x.Cmp(one) == 0 {
				t.Errorf("parties %v alone find a root", points)
			}
			x.Mul(x, step).Mod(x, s.N)
		}
	}
}

func TestRerandomized(t *testing.T) {
	s := newSession(t, 3, 1)
	ms := []*big.Int{big.NewInt(7), big.NewInt(7), new(big.Int)}
	plain := s.key.Embed(ms)
	if !equal(plain.Ints()[2:], []*big.Int{one}) {
		t.Errorf("Embed(0) = %v, want 1", plain.At(2))
	}
	fast := s.key.Rerandomize(stream("a"), plain)
	again := s.key.Rerandomize(stream("b"), fast)
	full := s.key.RerandomizeFullEach(shared(stream("c")), plain)
	seen := map[string]bool{}
	for _, v := range []*modular.Vector{plain.Slice(1, 3), fast, again, full} {
		for i := range v.Len() {
			seen[v.At(i).String()] = true
		}
		if err := s.key.Check(v); err != nil {
			t.Error(err)
		}
	}
	if len(seen) != 2+3*3 {
		t.Errorf("%d different ciphertexts, want 11", len(seen))
	}
	for _, v := range []*modular.Vector{plain, fast, again, full} {
		if got := s.decrypt(t, v); !equal(got, ms) {
			t.Errorf("decrypts to %v, want %v", got, ms)
		}
	}
	if empty := s.key.Rerandomize(stream("d"), s.key.Embed(nil)); empty.Len() != 0 || len(s.decrypt(t, empty)) != 0 {
		t.Error("re-randomizing or decrypting an empty batch does not give an empty batch")
	}
}

// Rerandomize and RerandomizeFullEach must match a math/big implementation of their formulas that
// reads the random stream in the documented order.
func TestRerandomizeMatchesTheFormula(t *testing.T) {
	s := newSession(t, 3, 1)
	square := new(big.Int).Mul(s.N, s.N)
	ms := []*big.Int{big.NewInt(-3), sample.Below(stream("m"), s.N), s.N}
	fast := s.key.Rerandomize(stream("r"), s.key.Embed(ms))
	full := s.key.RerandomizeFullEach(shared(stream("r")), s.key.Embed(ms))
	alphas, units := stream("r"), stream("r")
	for i, m := range ms {
		g := new(big.Int).Exp(new(big.Int).Add(s.N, one), new(big.Int).Mod(m, s.N), square)
		x := new(big.Int).Exp(s.key.HS, sample.Bits(alphas, testBits/2), square)
		if x.Mod(x.Mul(x, g), square).Cmp(fast.At(i)) != 0 {
			t.Errorf("Rerandomize of ciphertext %d is not (1+N)^m·h_s^α", i)
		}
		y := new(big.Int).Exp(sample.Unit(units, s.N), s.N, square)
		if y.Mod(y.Mul(y, g), square).Cmp(full.At(i)) != 0 {
			t.Errorf("RerandomizeFullEach of ciphertext %d is not (1+N)^m·ρ^N", i)
		}
	}
}

func TestRandomizerBase(t *testing.T) {
	s := newSession(t, 3, 1)
	square := new(big.Int).Mul(s.N, s.N)
	phi := new(big.Int).Mul(new(big.Int).Sub(s.p, one), new(big.Int).Sub(s.q, one))
	y := sample.Unit(stream("y"), s.N)
	got := paillier.RandomizerBase(y, s.N)
	h := new(big.Int).Sub(s.N, new(big.Int).Exp(y, big.NewInt(2), s.N))
	if big.Jacobi(h, s.N) != 1 {
		t.Error("the Jacobi symbol of h is not 1")
	}
	if got.Cmp(new(big.Int).Exp(h, s.N, square)) != 0 {
		t.Errorf("h_s = %v is not (-y² mod N)^N mod N²", got)
	}
	if new(big.Int).Exp(got, phi, square).Cmp(one) != 0 {
		t.Error("h_s is not an N-th residue: it would change plaintexts")
	}
}

func TestCheckReportsFirstNonUnit(t *testing.T) {
	s := newSession(t, 3, 1)
	good := s.key.Rerandomize(stream("check"), s.key.Embed(s.messages(stream("check"))))
	square := new(big.Int).Mul(s.N, s.N)
	for _, bad := range []*big.Int{
		new(big.Int), s.p, s.q, s.N,
		new(big.Int).Mul(s.p, big.NewInt(12345)), new(big.Int).Mul(s.p, s.p), new(big.Int).Sub(square, s.q),
	} {
		for index := range good.Len() + 1 {
			v := modular.Concat(good.Slice(0, index), s.key.Ring().Vector([]*big.Int{bad}),
				good.Slice(index, good.Len()), s.key.Ring().Vector([]*big.Int{new(big.Int)}))
			err := s.key.Check(v)
			var element *modular.ElementError
			if !errors.As(err, &element) || element.Index != index || !errors.Is(err, modular.ErrNotUnit) {
				t.Errorf("%v at %d: %v", bad, index, err)
			}
		}
	}
	if err := s.key.Check(good); err != nil {
		t.Error(err)
	}
}

func TestDecryptFindsWrongPartials(t *testing.T) {
	s := newSession(t, 4, 1)
	r := stream("wrong")
	ms := s.messages(r)
	v := s.key.Rerandomize(r, s.key.Embed(ms))
	points := []int{4, 2}
	const index = 3
	replace := func(w *modular.Vector, x *big.Int) *modular.Vector {
		return modular.Concat(w.Slice(0, index), s.key.ResidueRing().Vector([]*big.Int{x}), w.Slice(index+1, w.Len()))
	}
	honest := s.partials(points, v)
	for _, c := range []struct {
		name string
		x    func(part *modular.Vector) *big.Int
		want []error // want[i] is the expected error when partial decryption i is corrupted
	}{
		{"wrong share", func(part *modular.Vector) *big.Int { return part.Mul(s.key.Residues(v)).At(index) },
			[]error{paillier.ErrPartials, paillier.ErrPartials}},
		{"other ciphertext", func(part *modular.Vector) *big.Int { return part.At(index + 1) },
			[]error{paillier.ErrPartials, paillier.ErrPartials}},
		{"random", func(*modular.Vector) *big.Int { return sample.Unit(r, s.N) },
			[]error{paillier.ErrPartials, paillier.ErrPartials}},
		{"wrong sign", func(part *modular.Vector) *big.Int { return new(big.Int).Neg(part.At(index)) }, []error{nil, nil}},
		// The Lagrange coefficients are λ_4 = -1 and λ_2 = 2. A zero from party 4 must therefore be
		// inverted, which fails, whereas a zero from party 2 makes the product zero.
		{"zero", func(*modular.Vector) *big.Int { return new(big.Int) },
			[]error{modular.ErrNotUnit, paillier.ErrPartials}},
	} {
		for who := range points {
			partials := append([]*modular.Vector(nil), honest...)
			partials[who] = replace(honest[who], c.x(honest[who]))
			got, err := s.key.Decrypt(v, points, partials)
			if c.want[who] == nil {
				if err != nil || !equal(got, ms) {
					t.Errorf("%s of party %d: %v, %v", c.name, points[who], got, err)
				}
				continue
			}
			var element *modular.ElementError
			if !errors.As(err, &element) || element.Index != index || !errors.Is(err, c.want[who]) {
				t.Errorf("%s of party %d: %v", c.name, points[who], err)
			}
		}
	}
	// The partial decryptions must be rejected for a re-randomized ciphertext, even though its
	// plaintext is the same.
	other := modular.Concat(v.Slice(0, index), s.key.Rerandomize(r, v.Slice(index, index+1)), v.Slice(index+1, v.Len()))
	if _, err := s.key.Decrypt(other, points, honest); !errors.Is(err, paillier.ErrPartials) {
		t.Errorf("another ciphertext: %v", err)
	}
}

// A ciphertext's residue modulo N is published, so it must not depend on the plaintext.
func TestResiduesHideThePlaintext(t *testing.T) {
	s := newSession(t, 3, 1)
	ms := s.messages(stream("residues"))
	zeros := s.key.Rerandomize(stream("r"), s.key.Embed(zeros(len(ms))))
	v := s.key.Rerandomize(stream("r"), s.key.Embed(ms))
	if !equal(s.key.Residues(v).Ints(), s.key.Residues(zeros).Ints()) || equal(v.Ints(), zeros.Ints()) {
		t.Error("the residues of two lists of plaintexts with the same randomness differ")
	}
}

func TestPartialDecryptTakesNegativeShares(t *testing.T) {
	s := newSession(t, 3, 1)
	ciphertexts := s.key.Rerandomize(stream("negative"), s.key.Embed(s.messages(stream("negative"))))
	v := s.key.Residues(ciphertexts)
	limit := new(big.Int).Lsh(one, uint(s.key.ShareBits()))
	limit.Sub(limit, one)
	for _, share := range []*big.Int{new(big.Int), one, s.shares[0], limit} {
		product := s.key.PartialDecrypt(share, v).Mul(s.key.PartialDecrypt(new(big.Int).Neg(share), v))
		for i := range product.Len() {
			if product.At(i).Cmp(one) != 0 {
				t.Errorf("R^u·R^-u = %v for residue %d", product.At(i), i)
			}
		}
	}
	tooLarge := new(big.Int).Add(limit, one)
	bad := s.key.ResidueRing().Vector([]*big.Int{s.p})
	mustPanic(t, "share too large", func() { s.key.PartialDecrypt(tooLarge, v) })
	mustPanic(t, "negative share too large", func() { s.key.PartialDecrypt(tooLarge.Neg(tooLarge), v) })
	mustPanic(t, "unchecked residue", func() { s.key.PartialDecrypt(big.NewInt(-1), bad) })
	two := s.partials([]int{1, 2}, ciphertexts)
	mustPanic(t, "too few points", func() { _, _ = s.key.Decrypt(ciphertexts, []int{1}, two[:1]) })
	mustPanic(t, "too many points", func() { _, _ = s.key.Decrypt(ciphertexts, []int{1, 2, 3}, append(two, two[0])) })
	mustPanic(t, "missing partials", func() { _, _ = s.key.Decrypt(ciphertexts, []int{1, 2}, two[:1]) })
	mustPanic(t, "lengths", func() { _, _ = s.key.Decrypt(ciphertexts, []int{1, 2}, []*modular.Vector{two[0], two[1].Slice(0, 1)}) })
}

func TestParamsValidate(t *testing.T) {
	s := newSession(t, 3, 1)
	square := new(big.Int).Mul(s.N, s.N)
	for _, c := range []struct {
		name   string
		change func(p *paillier.Params)
		good   bool
	}{
		{"good", func(*paillier.Params) {}, true},
		{"too many for the threshold", func(p *paillier.Params) { p.Threshold = 2 }, false},
		{"no N", func(p *paillier.Params) { p.N = nil }, false},
		{"even N", func(p *paillier.Params) { p.N = new(big.Int).Lsh(p.N, 1) }, false},
		{"N too long", func(p *paillier.Params) { p.N = new(big.Int).Exp(p.N, big.NewInt(17), nil) }, false},
		{"no y", func(p *paillier.Params) { p.Y = nil }, false},
		{"y 0", func(p *paillier.Params) { p.Y = new(big.Int) }, false},
		{"y negative", func(p *paillier.Params) { p.Y = big.NewInt(-1) }, false},
		{"y not reduced", func(p *paillier.Params) { p.Y = new(big.Int).Add(p.N, p.Y) }, false},
		{"y not a unit", func(p *paillier.Params) { p.Y = s.p }, false},
		{"another y", func(p *paillier.Params) { p.Y = new(big.Int).Add(p.Y, one) }, false},
		{"a verification key too few", func(p *paillier.Params) { p.Verification = p.Verification[:2] }, false},
		{"verification keys exchanged", func(p *paillier.Params) { p.Verification[0], p.Verification[1] = p.Verification[1], p.Verification[0] }, false},
		{"a verification key not a unit", func(p *paillier.Params) { p.Verification[2] = s.q }, false},
		{"a wrong verification key", func(p *paillier.Params) { p.Verification[2] = one }, false},
		{"no verification key", func(p *paillier.Params) { p.Verification[2] = nil }, false},
		{"a verification key with the wrong sign", func(p *paillier.Params) { p.Verification[2] = new(big.Int).Sub(s.N, p.Verification[2]) }, true},
		{"no h_s", func(p *paillier.Params) { p.HS = nil }, false},
		{"h_s 0", func(p *paillier.Params) { p.HS = new(big.Int) }, false},
		{"h_s not reduced", func(p *paillier.Params) { p.HS = new(big.Int).Add(square, p.HS) }, false},
		{"h_s not a unit", func(p *paillier.Params) { p.HS = new(big.Int).Mul(s.q, big.NewInt(4)) }, false},
	} {
		p := s.key.Params
		p.Verification = slices.Clone(p.Verification)
		c.change(&p)
		k, err := paillier.NewKey(p)
		if (err == nil) != c.good || (k != nil) != c.good {
			t.Errorf("%s: %v", c.name, err)
		}
	}
}

func TestNewKeyCopiesParams(t *testing.T) {
	s := newSession(t, 3, 1)
	p := s.key.Params
	p.N, p.Y, p.HS = new(big.Int).Set(p.N), new(big.Int).Set(p.Y), new(big.Int).Set(p.HS)
	p.Verification = []*big.Int{new(big.Int).Set(p.Verification[0]), p.Verification[1], p.Verification[2]}
	k, err := paillier.NewKey(p)
	if err != nil {
		t.Fatal(err)
	}
	for _, x := range []*big.Int{p.N, p.Y, p.HS, p.Verification[0]} {
		x.SetInt64(0)
	}
	if k.N.Cmp(s.N) != 0 || k.Y.Cmp(s.key.Y) != 0 || k.HS.Cmp(s.key.HS) != 0 || !equal(k.Verification, s.key.Verification) {
		t.Error("the key changed with the parameters passed to NewKey")
	}
	largest := k.Ring().Vector([]*big.Int{big.NewInt(-1)}).At(0)
	if want := new(big.Int).Mul(s.N, s.N); new(big.Int).Add(largest, one).Cmp(want) != 0 {
		t.Error("the ring is not modulo N²")
	}
}

// Several goroutines share a fresh key, so they race to build its table of precomputed powers of
// h_s.
func TestKeyIsSafeForConcurrentUse(t *testing.T) {
	s := newSession(t, 3, 1)
	plain := s.key.Embed(s.messages(stream("concurrent")))
	results := make([]*modular.Vector, 4)
	var group sync.WaitGroup
	for i := range results {
		group.Go(func() { results[i] = s.key.Rerandomize(stream("concurrent"), plain) })
	}
	group.Wait()
	for i, v := range results {
		if !equal(v.Ints(), results[0].Ints()) {
			t.Errorf("goroutine %d got a different result", i)
		}
	}
}

// BenchmarkBatchOf16At2048Bits measures re-randomization, partial decryption, proof generation,
// proof verification and final decryption for a batch of 16 ciphertexts.
func BenchmarkBatchOf16At2048Bits(b *testing.B) {
	k, shares := pailliertest.Deal(stream("benchmark"), 2048, 3, 1)
	v := k.Rerandomize(stream("benchmark"), k.Embed(make16()))
	residues, points := k.Residues(v), []int{1, 2}
	partials := []*modular.Vector{k.PartialDecrypt(shares[0], residues), k.PartialDecrypt(shares[1], residues)}
	statement := paillier.Statement{Party: 1, Residues: residues.Append(nil), Partials: partials[0].Append(nil)}
	nonce := func([32]byte) io.Reader { return stream("nonce") }
	proof := k.Prove(shares[0], statement, nonce)
	for _, c := range []struct {
		name string
		run  func()
	}{
		{"Rerandomize", func() { k.Rerandomize(stream("benchmark"), v) }},
		{"RerandomizeFullEach", func() { k.RerandomizeFullEach(shared(stream("benchmark")), v) }},
		{"PartialDecrypt", func() { k.PartialDecrypt(shares[0], residues) }},
		{"Prove", func() { k.Prove(shares[0], statement, nonce) }},
		{"Verify", func() { _ = k.Verify(statement, proof) }},
		{"Decrypt", func() { _, _ = k.Decrypt(v, points, partials) }},
	} {
		b.Run(c.name, func(b *testing.B) {
			for b.Loop() {
				c.run()
			}
		})
	}
}

func make16() []*big.Int {
	ms := make([]*big.Int, 16)
	for i := range ms {
		ms[i] = big.NewInt(int64(i))
	}
	return ms
}

package paillier_test

import (
	"bytes"
	"errors"
	"io"
	"math/big"
	"slices"
	"strings"
	"testing"

	"riskprop/crypto/modular"
	"riskprop/crypto/paillier"
	"riskprop/crypto/sample"
)

// statement returns a Statement with party 2's partial decryptions of n random residues, and a
// valid proof for it.
func statement(s *session, n int) (paillier.Statement, []byte) {
	roots := make([]*big.Int, n)
	for i := range roots {
		roots[i] = power(sample.Unit(stream("roots", i), s.N), s.N, s.N)
	}
	residues := s.key.ResidueRing().Vector(roots)
	claim := paillier.Statement{Context: []byte("here"), Party: 2, Residues: residues.Append(nil),
		Partials: s.key.PartialDecrypt(s.shares[1], residues).Append(nil)}
	return claim, s.key.Prove(s.shares[1], claim, nonces)
}

func decode(t *testing.T, key *paillier.Key, data []byte) *modular.Vector {
	t.Helper()
	v, err := key.ResidueRing().Decode(data)
	if err != nil {
		t.Fatal(err)
	}
	return v
}

func nonces(statement [32]byte) io.Reader { return sample.Hash("nonce", statement[:]) }

func TestProofs(t *testing.T) {
	for _, c := range []struct{ n, t int }{{3, 1}, {5, 2}} {
		s := newSession(t, c.n, c.t)
		for _, n := range []int{0, 1, 2, 17} {
			claim, proof := statement(s, n)
			if err := s.key.Verify(claim, proof); err != nil {
				t.Errorf("%d parties, %d residues: %v", c.n, n, err)
			}
			if len(proof) != s.key.ProofSize() {
				t.Errorf("a proof of %d bytes, want %d", len(proof), s.key.ProofSize())
			}
		}
	}
}

// A long statement is decoded in chunks. An invalid value must be detected even in the last chunk.
func TestLongStatement(t *testing.T) {
	s := newSession(t, 3, 1)
	claim, _ := statement(s, 16)
	width, times := s.key.ResidueRing().Width(), 2100
	claim.Residues, claim.Partials = bytes.Repeat(claim.Residues, times), bytes.Repeat(claim.Partials, times)
	proof := s.key.Prove(s.shares[1], claim, nonces)
	if err := s.key.Verify(claim, proof); err != nil {
		t.Error(err)
	}
	last := len(claim.Partials) - width
	copy(claim.Partials[last:], claim.Residues[last:])
	if err := s.key.Verify(claim, s.key.Prove(s.shares[1], claim, nonces)); !errors.Is(err, paillier.ErrProof) {
		t.Errorf("the last value is wrong: %v", err)
	}
	for want, value := range map[error][]byte{modular.ErrNotUnit: make([]byte, width), modular.ErrRange: s.N.FillBytes(make([]byte, width))} {
		copy(claim.Partials[last:], value)
		var element *modular.ElementError
		err := s.key.CheckResidues(claim.Partials)
		if !errors.Is(err, want) || !errors.As(err, &element) || element.Index != 16*times-1 ||
			!strings.Contains(err.Error(), "element 33599:") {
			t.Errorf("%v, want %v", err, want)
		}
	}
}

// Verify must reject altered partial decryptions, whether the malicious party reuses the original
// proof or generates a new one.
func TestVerifyRejectsWrongPartials(t *testing.T) {
	s := newSession(t, 5, 2)
	claim, proof := statement(s, 4)
	element := func(x *big.Int) *modular.Vector { return s.key.ResidueRing().Vector([]*big.Int{x}) }
	with := func(v *modular.Vector, at int, x *modular.Vector) *modular.Vector {
		return modular.Concat(v.Slice(0, at), x, v.Slice(at+1, v.Len()))
	}
	residues, partials := decode(t, s.key, claim.Residues), decode(t, s.key, claim.Partials)
	for name, wrong := range map[string]*modular.Vector{
		"one":             with(partials, 1, element(one)),
		"the residue":     with(partials, 1, residues.Slice(1, 2)),
		"another's share": with(partials, 3, s.key.PartialDecrypt(s.shares[0], residues.Slice(3, 4))),
		"all by another":  s.key.PartialDecrypt(s.shares[0], residues),
		"two exchanged":   partials.Select([]int{0, 2, 1, 3}),
		"errors that cancel": with(with(partials, 0, partials.Slice(0, 1).Mul(element(big.NewInt(4)))), 1,
			partials.Slice(1, 2).Mul(element(new(big.Int).ModInverse(big.NewInt(4), s.N)))),
	} {
		lie := claim
		lie.Partials = wrong.Append(nil)
		for who, made := range map[string][]byte{"old": proof, "new": s.key.Prove(s.shares[1], lie, nonces),
			"with another's share": s.key.Prove(s.shares[0], lie, nonces)} {
			if err := s.key.Verify(lie, made); !errors.Is(err, paillier.ErrProof) {
				t.Errorf("%s, %s proof: %v", name, who, err)
			}
		}
	}
}

func TestVerifyRejectsAlteredStatementOrProof(t *testing.T) {
	s := newSession(t, 5, 2)
	claim, proof := statement(s, 3)
	width := s.key.ResidueRing().Width()
	for name, change := range map[string]func(*paillier.Statement){
		"another party":   func(c *paillier.Statement) { c.Party = 1 },
		"another context": func(c *paillier.Statement) { c.Context = []byte("there") },
		"fewer values": func(c *paillier.Statement) {
			c.Residues, c.Partials = c.Residues[:2*width], c.Partials[:2*width]
		},
		"other lengths": func(c *paillier.Statement) { c.Residues = c.Residues[:2*width] },
	} {
		other := claim
		change(&other)
		if err := s.key.Verify(other, proof); !errors.Is(err, paillier.ErrProof) {
			t.Errorf("%s: %v", name, err)
		}
	}
	for at := range proof {
		changed := slices.Clone(proof)
		changed[at] ^= 1
		if err := s.key.Verify(claim, changed); !errors.Is(err, paillier.ErrProof) {
			t.Errorf("byte %d changed: %v", at, err)
		}
	}
	for _, length := range []int{0, 1, len(proof) - 1, len(proof) + 1} {
		if err := s.key.Verify(claim, make([]byte, length)); !errors.Is(err, paillier.ErrProof) {
			t.Errorf("%d bytes: %v", length, err)
		}
	}
}

// Reusing a nonce for two statements lets anyone compute the key share. This is why the nonce
// stream must depend on the statement.
func TestOneNonceForTwoStatementsRevealsTheShare(t *testing.T) {
	s := newSession(t, 3, 1)
	fixed := func([32]byte) io.Reader { return stream("fixed") }
	var e, z [2]*big.Int
	for i := range 2 {
		claim, _ := statement(s, i+1)
		proof := s.key.Prove(s.shares[1], claim, fixed)
		e[i], z[i] = new(big.Int).SetBytes(proof[:16]), new(big.Int).SetBytes(proof[16:])
	}
	share := new(big.Int).Quo(z[0].Sub(z[0], z[1]), e[0].Sub(e[0], e[1]))
	if share.Cmp(s.shares[1]) != 0 {
		t.Errorf("found %v, the share is %v", share, s.shares[1])
	}
}

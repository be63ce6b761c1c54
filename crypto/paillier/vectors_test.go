package paillier_test

import (
	"bytes"
	"flag"
	"fmt"
	"io"
	"math/big"
	"os"
	"testing"

	"riskprop/crypto/modular"
	"riskprop/crypto/paillier"
	"riskprop/crypto/paillier/pailliertest"
	"riskprop/crypto/sample"
)

var rewrite = flag.Bool("rewrite", false, "write the golden files anew")

// TestVectors compares each step of a threshold decryption with a golden file that other
// implementations can test against. The file lists, in hexadecimal, a 256-bit key for three
// parties, a ciphertext, and two partial decryptions with their proofs. All randomness comes from
// the fixed streams below.
func TestVectors(t *testing.T) {
	const path = "testdata/vectors.txt"
	key, shares := pailliertest.Deal(sample.Hash("vectors key"), 256, 3, 1)
	var text bytes.Buffer
	line := func(name string, x *big.Int) { fmt.Fprintf(&text, "%s %x\n", name, x) }
	text.WriteString("# A decryption, step by step; see PROTOCOL.md, sections 2.13 and 2.14, and TestVectors. Written by go test -rewrite.\n")
	line("N", key.N)
	line("h_s", key.HS)
	line("y", key.Y)
	for j, v := range key.Verification {
		line(fmt.Sprintf("V_%d", j+1), v)
		line(fmt.Sprintf("u_%d", j+1), shares[j])
	}
	plaintext := big.NewInt(0x123456789abcdef)
	c := key.RerandomizeFullEach(shared(sample.Hash("vectors r")), key.Embed([]*big.Int{plaintext}))
	residues, points := key.Residues(c), []int{1, 3}
	line("m", plaintext)
	line("c", c.At(0))
	line("R", residues.At(0))
	derivation := paillier.Derivation{Parties: key.Parties, Threshold: key.Threshold, Kappa: key.Kappa, N: key.N}
	fmt.Fprintf(&text, "B %x\n", derivation.KeyShareBound().BitLen())
	var partials []*modular.Vector
	for _, point := range points {
		partial := key.PartialDecrypt(shares[point-1], residues)
		claim := paillier.Statement{Context: []byte("vectors"), Party: point, Residues: residues.Append(nil), Partials: partial.Append(nil)}
		proof := key.Prove(shares[point-1], claim, func([32]byte) io.Reader { return sample.Hash("vectors nonce", []byte{byte(point)}) })
		partials = append(partials, partial)
		line(fmt.Sprintf("rho_%d", point), partial.At(0))
		fmt.Fprintf(&text, "proof_%d %x\n", point, proof)
		text.WriteString(proofSteps(t, key, shares[point-1], claim, proof))
	}
	if got, err := key.Decrypt(c, points, partials); err != nil || got[0].Cmp(plaintext) != 0 {
		t.Fatalf("%v, %v", got, err)
	}
	if *rewrite {
		if err := os.WriteFile(path, text.Bytes(), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(path)
	if err != nil || !bytes.Equal(want, text.Bytes()) {
		t.Errorf("%v: the numbers are\n%s", err, text.Bytes())
	}
}

// proofSteps recomputes the challenge of a single-residue proof as specified in party/PROTOCOL.md,
// section 2.14, and checks that it matches. It returns golden-file lines for the digest s, nonce ω
// and commitments A.
func proofSteps(t *testing.T, key *paillier.Key, share *big.Int, claim paillier.Statement, proof []byte) string {
	t.Helper()
	number := func(data []byte) *big.Int { return new(big.Int).SetBytes(data) }
	power := func(x, e *big.Int) *big.Int { return new(big.Int).Exp(x, e, key.N) }
	hashed := func(size int, label string, arguments ...[]byte) []byte {
		data := make([]byte, size)
		sample.Hash("riskprop/v1 decryption "+label, arguments...).Read(data) // never fails
		return data
	}
	j := claim.Party
	s := hashed(32, "proof", key.N.Bytes(), key.Y.Bytes(), key.Verification[j-1].Bytes(), claim.Context,
		[]byte{0, 0, 0, byte(j)}, claim.Residues, claim.Partials)
	e, z := proof[:16], proof[16:]
	omega := new(big.Int).Sub(number(z), new(big.Int).Mul(number(e), share))
	combined := power(number(claim.Residues), number(hashed(16, "batch", s)))
	var a []byte
	for _, base := range []*big.Int{power(key.Y, key.N), combined} {
		a = append(a, power(base, new(big.Int).Lsh(omega, 1)).FillBytes(make([]byte, 32))...)
	}
	if want := hashed(16, "challenge", s, a); !bytes.Equal(e, want) {
		t.Errorf("party %d: the challenge is %x, want %x", j, e, want)
	}
	return fmt.Sprintf("s_%d %x\nomega_%d %x\nA_%d %x\n", j, s, j, omega, j, a)
}

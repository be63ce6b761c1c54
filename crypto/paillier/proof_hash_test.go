package paillier

import (
	"bytes"
	"io"
	"math/big"
	"reflect"
	"slices"
	"testing"

	"riskprop/crypto/modular"
	"riskprop/crypto/sample"
)

// A prover can choose any value that a proof's hashes omit after it has seen the challenge, and so
// forge the proof. These tests change one input at a time.

// hashingKey returns a key with just the fields that the hashes need. All verification keys are
// equal, so that the party's number has to enter the digest by itself.
func hashingKey() *Key {
	n := new(big.Int).Lsh(big.NewInt(1), 521)
	n.Sub(n, big.NewInt(1)) // a prime, so that every value is a unit
	params := Params{N: n, Y: big.NewInt(5), Verification: []*big.Int{big.NewInt(7), big.NewInt(7), big.NewInt(7)}}
	return &Key{Params: params, residues: modular.NewRing(n)}
}

// The test finds the statement's fields by reflection, so that it also covers new ones.
func TestEveryFieldEntersTheDigest(t *testing.T) {
	k := hashingKey()
	var s Statement
	fields := reflect.ValueOf(&s).Elem()
	for field, value := range fields.Fields() {
		switch value.Interface().(type) {
		case []byte:
			value.SetBytes(make([]byte, 200))
		case int:
			value.SetInt(1)
		default:
			t.Fatalf("this test cannot change the field %s", field.Name)
		}
	}
	seen := map[[32]byte]string{k.digest(s): "nothing"}
	check := func(name string) {
		t.Helper()
		if other, found := seen[k.digest(s)]; found {
			t.Fatalf("changing %s gives the same digest as changing %s", name, other)
		}
		seen[k.digest(s)] = name
	}
	for field, value := range fields.Fields() {
		if value.CanInt() {
			value.SetInt(2)
			check(field.Name)
			value.SetInt(1)
			continue
		}
		for i := range value.Bytes() {
			value.Bytes()[i] = 1
			check(field.Name)
			value.Bytes()[i] = 0
		}
	}
	for name, x := range map[string]*big.Int{"N": k.N, "Y": k.Y, "the verification key": k.Verification[0]} {
		x.SetBit(x, 1, 1^x.Bit(1))
		check(name)
		x.SetBit(x, 1, 1^x.Bit(1))
	}
	s.Residues, s.Partials = s.Residues[:199], make([]byte, 201)
	check("the boundary between residues and partial decryptions")
}

func TestChallengeHashesDigestAndCommitments(t *testing.T) {
	k := hashingKey()
	var digest [32]byte
	commitments := []*big.Int{big.NewInt(2), big.NewInt(3)}
	seen, union := make(map[string]bool), new(big.Int)
	check := func(name string) {
		t.Helper()
		e := k.challenge(digest, k.residues.Vector(commitments))
		if seen[e.String()] {
			t.Fatalf("the challenge does not depend on %s", name)
		}
		seen[e.String()] = true
		union.Or(union, e)
	}
	check("anything")
	for i := range digest {
		digest[i] = 1
		check("the whole digest")
	}
	for _, commitment := range commitments {
		for _, bit := range []int{2, 260, 519} {
			commitment.SetBit(commitment, bit, 1)
			check("both commitments")
		}
	}
	if want := bytes.Repeat([]byte{0xff}, 16); !bytes.Equal(union.Bytes(), want) {
		t.Errorf("the challenges use the bits %x, want %x", union, want)
	}
}

// Errors in a batch cancel unless each value has a 128-bit weight of its own that depends on the
// digest, also in later chunks (party/PROTOCOL.md, section 2.14).
func TestEveryValueOfABatchHasItsOwnWeight(t *testing.T) {
	k, digest := hashingKey(), [32]byte{1, 31: 2}
	const count = chunkLength + 2
	weights := make([]byte, 16*count)
	if _, err := io.ReadFull(sample.Hash("riskprop/v1 decryption batch", digest[:]), weights); err != nil {
		t.Fatal(err)
	}
	values, want := slices.Repeat([]*big.Int{big.NewInt(1)}, count), big.NewInt(1)
	for _, i := range []int{0, 1, chunkLength - 1, chunkLength, chunkLength + 1} {
		values[i] = big.NewInt(int64(2*i + 3))
		power := new(big.Int).Exp(values[i], new(big.Int).SetBytes(weights[16*i:][:16]), k.N)
		want.Mul(want, power).Mod(want, k.N)
	}
	if got := k.combine(digest, k.residues.Vector(values).Append(nil)).At(0); got.Cmp(want) != 0 {
		t.Errorf("got the combination %x, want %x", got, want)
	}
}

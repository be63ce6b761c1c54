package naive

import (
	"crypto/rand"
	"errors"
	"math/big"
	"slices"
	"testing"

	"riskprop/crypto/modular"
	"riskprop/crypto/paillier/pailliertest"
	"riskprop/crypto/sample"
	"riskprop/crypto/shamir"
	_ "riskprop/party/partytest/hermetic"
)

// In these tests any three of five parties can decrypt.
const parties, threshold = 5, 2

// deal returns a key and the parties' shares.
func deal(t *testing.T) (*Key, []*big.Int) {
	t.Helper()
	key, shares := pailliertest.Deal(sample.Hash("naive", []byte(t.Name())), 256, parties, threshold)
	k, err := NewKey(key.N, parties)
	if err != nil {
		t.Fatal(err)
	}
	return k, shares
}

// decrypt decrypts c with the first threshold+1 shares.
func decrypt(t *testing.T, k *Key, shares []*big.Int, c *big.Int) *big.Int {
	t.Helper()
	var partials []*big.Int
	for _, share := range shares[:threshold+1] {
		partials = append(partials, k.Partial(c, share))
	}
	m, err := k.Combine(partials)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// TestWeightedSum checks that an encrypted weighted sum decrypts correctly, both before and after
// re-randomization.
func TestWeightedSum(t *testing.T) {
	k, shares := deal(t)
	messages, weights := []int64{0, 1, 5, 1 << 40, 12345}, []uint64{7, 1 << 39, 0, 3, 1}
	var ciphertexts []*big.Int
	want := new(big.Int)
	for j, m := range messages {
		ciphertexts = append(ciphertexts, k.Encrypt(rand.Reader, big.NewInt(m)))
		want.Add(want, new(big.Int).Mul(big.NewInt(m), new(big.Int).SetUint64(weights[j])))
	}
	sum := k.WeightedSum(ciphertexts, weights)
	again := k.Rerandomize(rand.Reader, sum)
	if sum.Cmp(again) == 0 {
		t.Error("the re-randomized ciphertext is the same")
	}
	for _, c := range []*big.Int{sum, again} {
		if got := decrypt(t, k, shares, c); got.Cmp(want) != 0 {
			t.Errorf("the sum is %v, not %v", got, want)
		}
	}
	if first, second := k.Encrypt(rand.Reader, want), k.Encrypt(rand.Reader, want); first.Cmp(second) == 0 {
		t.Error("two encryptions are the same")
	}
	if got := decrypt(t, k, shares, k.WeightedSum(nil, nil)); got.Sign() != 0 {
		t.Errorf("the empty sum is %v", got)
	}
}

// TestMatchesPaillier checks that this package and package paillier decrypt a ciphertext to the
// same plaintext.
func TestMatchesPaillier(t *testing.T) {
	key, shares := pailliertest.Deal(sample.Hash("naive", []byte(t.Name())), 256, parties, threshold)
	k, err := NewKey(key.N, parties)
	if err != nil {
		t.Fatal(err)
	}
	message := big.NewInt(987654321)
	batch := key.Ring().Vector([]*big.Int{k.Encrypt(rand.Reader, message)})
	var partials []*modular.Vector
	for _, share := range shares[:threshold+1] {
		partials = append(partials, key.PartialDecrypt(share, key.Residues(batch)))
	}
	want, err := key.Decrypt(batch, shamir.Points(threshold+1), partials)
	if err != nil {
		t.Fatal(err)
	}
	if got := decrypt(t, k, shares, batch.At(0)); got.Cmp(want[0]) != 0 || got.Cmp(message) != 0 {
		t.Errorf("%v, and %v with package paillier, want %v", got, want[0], message)
	}
}

// TestInvalidInputs checks that Combine rejects incorrect partial decryptions, and that NewKey
// rejects a modulus with a prime factor no greater than the number of parties.
func TestInvalidInputs(t *testing.T) {
	k, shares := deal(t)
	c := k.Encrypt(rand.Reader, big.NewInt(1))
	var partials []*big.Int
	for _, share := range shares[:threshold+1] {
		partials = append(partials, k.Partial(c, share))
	}
	for name, wrong := range map[string]*big.Int{"of another share": k.Partial(c, shares[threshold+1]), "not a unit": new(big.Int).Set(k.n)} {
		for at := range partials {
			bad := slices.Clone(partials)
			bad[at] = wrong
			if m, err := k.Combine(bad); !errors.Is(err, ErrPartials) {
				t.Errorf("partial decryption %d, %s: %v, %v", at+1, name, m, err)
			}
		}
	}
	if _, err := NewKey(big.NewInt(15), 3); err == nil {
		t.Error("a modulus with a factor up to the number of parties")
	}
}

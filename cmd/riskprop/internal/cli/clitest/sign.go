package clitest

import (
	"crypto/ed25519"
	"math/rand/v2"
	"slices"
	"testing"

	"riskprop/crypto/seal"
	"riskprop/party/partytest/testbed"
)

// SigningKey returns the key of a member of [testbed.KnownIdentities], with which a test can sign
// heads that no honest party would write.
func SigningKey(t testing.TB, name string) ed25519.PrivateKey {
	t.Helper()
	_, consortium := testbed.KnownIdentities(t)
	roster := consortium.Roster()
	index := slices.Index(roster.Names(), name)
	random := rand.NewChaCha8([32]byte{74}) // the source of testbed's seeds
	var seed [32]byte
	for range index + 1 {
		random.Read(seed[:]) // never fails
	}
	derived := seal.Derive(seed[:], "riskprop/v1 signing key")
	key := ed25519.NewKeyFromSeed(derived[:])
	if index < 0 || [32]byte(key[ed25519.SeedSize:]) != roster.Member(index).Sign {
		t.Fatalf("cannot derive the signing key of %s", name)
	}
	return key
}

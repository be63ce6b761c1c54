// Package testbed provides test consortiums. A [Site] has files on disk and a NATS server, while
// [Sessions] runs the members in lock step in memory.
//
// This package is exported for riskprop's own tests. Programs should use [riskprop/party/riskprop].
package testbed

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"riskprop/party/internal/scrypt"

	"riskprop/bus/disk"
	"riskprop/party/config"
)

// KnownIdentities returns fixed identities for three members, an operator and an auditor, and their
// consortium. Fixed identities make whole sessions reproducible.
func KnownIdentities(t testing.TB) ([]*config.Identity, *config.Consortium) {
	t.Helper()
	random := rand.NewChaCha8([32]byte{74})
	var ids []*config.Identity
	var publics []config.Public
	for _, c := range []struct {
		name string
		role config.Role
	}{
		{"alice", config.Member}, {"bob", config.Member}, {"charlie", config.Member},
		{"oscar", config.Operator}, {"audrey", config.Auditor},
	} {
		id, err := config.NewIdentity(c.name, c.role, random)
		must(t, err)
		ids, publics = append(ids, id), append(publics, id.Public())
	}
	consortium, err := config.NewConsortium(publics, 0)
	must(t, err)
	return ids, consortium
}

// WriteIdentity writes a new identity file to which only its owner has access. It is encrypted
// unless passphrase is nil.
func WriteIdentity(path string, id *config.Identity, passphrase []byte) error {
	data, err := config.EncodeIdentity(id, passphrase)
	if err != nil {
		return fmt.Errorf("cannot write %s: %w", path, err)
	}
	defer clear(data)
	return disk.Create(path, data, disk.Secret)
}

// UseWeakEncryption lowers the scrypt cost of newly encrypted files, to speed up tests. Call it
// from TestMain. It panics outside a test binary.
func UseWeakEncryption() {
	if !testing.Testing() {
		panic("testbed: weak encryption outside a test")
	}
	scrypt.WorkFactor = 4
}

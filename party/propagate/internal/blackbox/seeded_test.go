package blackbox_test

import (
	"crypto/mlkem"
	"crypto/mlkem/mlkemtest"
	"fmt"
	"iter"
	"slices"
	"testing"

	"riskprop/crypto/seal"
	"riskprop/party"
	"riskprop/party/ledger"
	"riskprop/party/partytest/long"
	"riskprop/schema"
)

// seededSeals wraps the rounds up to seal-secrets, the only one that uses the system's randomness.
// It sends that round's messages with fixed randomness, so that a session always has the same log.
type seededSeals struct {
	party.Round
	keys [][]byte // broadcasts of the previous round; in seal-secrets, the ML-KEM keys
}

func (r seededSeals) Send(s *party.Secrets) iter.Seq2[party.Chunk, error] {
	if r.Plan().Name != "seal-secrets" {
		return r.Round.Send(s)
	}
	var chunks []party.Chunk
	var own []byte
	for member, encoded := range r.keys {
		key, err := mlkem.NewEncapsulationKey768(encoded)
		if err != nil {
			panic(err)
		}
		random := seal.Derive([]byte{byte(s.Self()), byte(member)}, "test")
		secret, ciphertext, err := mlkemtest.Encapsulate768(key, random[:])
		if err != nil {
			panic(err)
		}
		own = slices.Concat(own, secret, ciphertext)
		chunks = append(chunks, party.Chunk{To: member, Data: ciphertext})
	}
	chunks[s.Self()].Data = own
	return func(yield func(party.Chunk, error) bool) {
		for _, chunk := range chunks {
			if !yield(chunk, nil) {
				return
			}
		}
	}
}

func (r seededSeals) Next(in party.Inbox) (party.Round, error) {
	next, err := r.Round.Next(in)
	if err != nil || r.Plan().Name == "seal-secrets" {
		return next, err
	}
	return seededSeals{next, in.Broadcast}, nil
}

// newSeededSession is like newSession6, but the session has the given version and a 256-bit key by
// default, and writes the same log in every run.
func newSeededSession(t *testing.T, version uint8, ledgers []*ledger.Ledger,
	change func(*schema.PropagateManifest)) *session6 {
	s := newSession6(t, ledgers, func(m *schema.PropagateManifest) {
		m.Version = version
		m.KeyBits = 256
		if change != nil {
			change(m)
		}
	})
	s.seeded = true
	return s
}

// forEachOwnKeyVersion runs test for the oldest and the newest version whose sessions generate
// their own key. Version 4 has the first one's alerts, and the other's remaining rounds. A sample
// has only the newest version.
func forEachOwnKeyVersion(t *testing.T, test func(t *testing.T, version uint8)) {
	for version := uint8(schema.ManifestVersion3); schema.VersionFeatures(version).OwnKey; version++ {
		isNewest := !schema.VersionFeatures(version + 1).OwnKey
		if !isNewest && (long.Sampled() || version != schema.ManifestVersion3) {
			continue
		}
		t.Run(fmt.Sprint("version ", version), func(t *testing.T) { test(t, version) })
	}
}

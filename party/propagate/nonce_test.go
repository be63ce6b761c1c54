package propagate_test

import (
	"bytes"
	"io"
	"iter"
	"math/big"
	"testing"

	"riskprop/crypto/modular"
	"riskprop/crypto/paillier/pailliertest"
	"riskprop/crypto/sample"
	"riskprop/party"
	"riskprop/party/partytest"
	_ "riskprop/party/partytest/hermetic"
	"riskprop/party/propagate"
	"riskprop/schema"
)

// listener is a stub round that passes the party's secrets to onSend.
type listener struct {
	party.Ended
	onSend func(*party.Secrets)
}

func (listener) Plan() party.Plan { return party.Plan{Name: "listen"} }

func (l listener) Send(s *party.Secrets) iter.Seq2[party.Chunk, error] {
	l.onSend(s)
	return func(func(party.Chunk, error) bool) {}
}

// withSecrets calls use with alice's secrets in round 0 of a session.
func withSecrets(t *testing.T, use func(*party.Secrets)) {
	t.Helper()
	roster, ids, err := partytest.Identities("alice", "bob", "charlie")
	if err != nil {
		t.Fatal(err)
	}
	session := party.Session{Proto: schema.Propagate, ID: "run", Roster: roster}
	m, err := party.NewMachine(session, ids[0], [32]byte{}, listener{onSend: use})
	if err != nil {
		t.Fatal(err)
	}
	for _, err := range m.Ready() {
		if err != nil {
			t.Fatal(err)
		}
	}
}

// TestNonceNeedsTheShare checks that proof nonces cannot be derived from the session secrets alone.
// Otherwise an auditor who is granted those secrets could recover the party's key share from a
// proof.
func TestNonceNeedsTheShare(t *testing.T) {
	drawn := make(map[string]bool)
	read := func(stream io.Reader) []byte {
		out := make([]byte, 32)
		if _, err := io.ReadFull(stream, out); err != nil {
			t.Fatal(err)
		}
		return out
	}
	withSecrets(t, func(s *party.Secrets) {
		for share := range int64(3) {
			one, again := read(propagate.NonceStream(s, big.NewInt(share), [32]byte{1})), read(propagate.NonceStream(s, big.NewInt(share), [32]byte{1}))
			if !bytes.Equal(one, again) {
				t.Error("a replay with the share draws other numbers")
			}
			drawn[string(one)] = true
			drawn[string(read(propagate.NonceStream(s, big.NewInt(share), [32]byte{2})))] = true
		}
	})
	if len(drawn) != 6 {
		t.Errorf("%d different streams for three shares and two statements", len(drawn))
	}
}

// A bank can have millions of ciphertexts, more than a test session can send. Every bit of a
// ciphertext's number must enter its randomizer and its mask.
func TestLargeNumbersHaveTheirOwnRandomness(t *testing.T) {
	key, _ := pailliertest.Deal(sample.Hash("key"), 512, 3, 1)
	const bits = 31
	drawn := make(map[string]bool)
	withSecrets(t, func(s *party.Secrets) {
		for bit := range bits {
			number := 1<<bit - 1
			drawn[sample.Bits(propagate.RandomizerStream(s, number), 128).String()] = true
			drawn[propagate.MaskOf(s, key, number).String()] = true
		}
	})
	if len(drawn) != 2*bits {
		t.Errorf("got %d different values, want %d", len(drawn), 2*bits)
	}
}

// TestRandomizer checks that the manifest selects the short or the full randomizer.
func TestRandomizer(t *testing.T) {
	key, _ := pailliertest.Deal(sample.Hash("key"), 512, 3, 1)
	for _, full := range []bool{false, true} {
		config := propagate.Config{Key: key}
		config.Manifest.FullRandomizer = full
		plain := config.Key.Embed([]*big.Int{big.NewInt(7), big.NewInt(8)})
		stream := func(i int) io.Reader { return sample.Hash("test", []byte{byte(i)}) }
		got := propagate.RerandomizeWith(config, stream, plain)
		short, long := config.Key.RerandomizeEach(stream, plain), config.Key.RerandomizeFullEach(stream, plain)
		want := map[bool]*modular.Vector{false: short, true: long}[full]
		if !bytes.Equal(got.Append(nil), want.Append(nil)) || bytes.Equal(short.Append(nil), long.Append(nil)) {
			t.Errorf("full: %t: wrong randomizer", full)
		}
	}
}

package party

import (
	"crypto/mlkem"
	"encoding/binary"
	"fmt"
	"io"
	"testing"
	"testing/cryptotest"

	"riskprop/crypto/sample"
	"riskprop/crypto/seal"
	"riskprop/schema"
)

// checkUsesEveryByte fails t unless the result of derive changes with each byte of input. It
// changes input in place, and restores it.
func checkUsesEveryByte(t *testing.T, name string, input []byte, derive func() [32]byte) {
	t.Helper()
	seen := map[[32]byte]bool{derive(): true}
	for i := range input {
		input[i] ^= 0x10
		seen[derive()] = true
		input[i] ^= 0x10
	}
	if want := len(input) + 1; len(seen) != want {
		t.Errorf("%s: got %d different results, want %d", name, len(seen), want)
	}
}

func first32(t *testing.T, stream io.Reader) (data [32]byte) {
	t.Helper()
	if _, err := io.ReadFull(stream, data[:]); err != nil {
		t.Fatal(err)
	}
	return data
}

// protocolRound is a first round without messages, which selects a protocol.
type protocolRound struct {
	Ended
	protocol uint8
}

func (r protocolRound) Plan() Plan { return Plan{Name: "first", Protocol: r.protocol} }

func TestIdentityUsesItsWholeSeed(t *testing.T) {
	var seed [32]byte
	identity := func() *Identity {
		id, err := NewIdentity("alice", seed)
		if err != nil {
			t.Fatal(err)
		}
		return id
	}
	checkUsesEveryByte(t, "secret", seed[:], func() [32]byte { return identity().seed })
	checkUsesEveryByte(t, "signing key", seed[:], func() [32]byte { return identity().Public().Sign })
	checkUsesEveryByte(t, "sealing key", seed[:], func() [32]byte { return identity().Public().Seal })

	// Whoever breaks X25519 or Ed25519 must not get the secret too.
	id := identity()
	if seal.NewPrivateKey(id.seed).Public() == id.Public().Seal || id.seed == [32]byte(id.sign.Seed()) {
		t.Error("the identity's secret is one of its private keys")
	}
}

// In every protocol, the root key depends on the identity's secret while all public values stay the
// same. It also changes with the session and the input.
func TestRootIsSecretAndFresh(t *testing.T) {
	for protocol := uint8(schema.Protocol4); schema.Speaks(int(protocol)); protocol++ {
		t.Run(fmt.Sprint("protocol ", protocol), func(t *testing.T) {
			ids, roster := threeMembers(t)
			id, session := ids[0], Session{Proto: schema.Propagate, Roster: roster}
			var input [32]byte
			name := []byte("abc")
			keys := func() SessionKeys {
				session.ID = string(name)
				m, err := NewMachine(session, id, input, protocolRound{protocol: protocol})
				if err != nil {
					t.Fatal(err)
				}
				return m.keys
			}
			root := func() [32]byte { return keys().root }
			checkUsesEveryByte(t, "root by secret", id.seed[:], root)
			checkUsesEveryByte(t, "root by input", input[:], root)
			checkUsesEveryByte(t, "root by session", name, root)
			for member := range session.Roster.Len() {
				checkUsesEveryByte(t, "pair by session", name, func() [32]byte { return keys().pairs[member].Secret() })
			}
			if schema.ProtocolFeatures(protocol).Hybrid {
				checkUsesEveryByte(t, "own pair", id.seed[:], func() [32]byte { return keys().pairs[0].Secret() })
			}
		})
	}
}

// The refreshed root stays secret, and takes in all of the party's fresh randomness.
func TestRefreshedRootUsesBothInputs(t *testing.T) {
	m, own := &Machine{}, make([]byte, 32)
	root := func() [32]byte { return m.nextKeys(Inbox{Private: [][]byte{own}}).root }
	checkUsesEveryByte(t, "root", m.keys.root[:], root)
	checkUsesEveryByte(t, "own message", own, root)
}

// A stream is keyed with a whole derived key (PROTOCOL.md, section 1.5). A shortened key would not
// show in its output.
func TestStreamsUseTheirWholeKeys(t *testing.T) {
	m := &Machine{number: 300, keys: SessionKeys{root: seal.Derive([]byte("root"), "test")}}
	m.heads.transcript = seal.Derive([]byte("transcript"), "test")
	const label = "a label that is longer than one block of SHA-256, as those of the masks are"
	root, number := m.keys.root[:], binary.BigEndian.AppendUint64(nil, 300)
	for name, c := range map[string]struct {
		got io.Reader
		key [32]byte
	}{
		"stream": {m.secrets().Stream(label),
			seal.Derive(root, "riskprop/v1 stream "+label, number, m.heads.transcript[:])},
		"session stream": {m.secrets().SessionStream(label), seal.Derive(root, "riskprop/v1 session stream "+label)},
	} {
		if first32(t, c.got) != first32(t, sample.Stream(c.key)) {
			t.Errorf("the %s does not have the specified key", name)
		}
	}
}

// A part's recipient has the sealing key, so only the root key keeps it from forging the mark.
func TestMarkIsSecretAndBindsThePart(t *testing.T) {
	m, data, to := &Machine{}, []byte("elements"), []byte("abc")
	mark := func() (padded [32]byte) {
		tag := m.mark(schema.Slot{Session: "run", Proto: schema.Propagate, To: string(to), From: "alice"}, data)
		copy(padded[:], tag[:])
		return padded
	}
	checkUsesEveryByte(t, "root", m.keys.root[:], mark)
	checkUsesEveryByte(t, "transcript", m.heads.transcript[:], mark)
	checkUsesEveryByte(t, "recipient", to, mark)
	checkUsesEveryByte(t, "data", data, mark)
}

// A hybrid key must hold if either X25519 or ML-KEM does, so it depends on the X25519 key and on
// both ML-KEM secrets. The root key takes in the party's new secrets.
func TestHybridKeysUseEverySecret(t *testing.T) {
	cryptotest.SetGlobalRandom(t, 1)
	const self, members = 1, 3
	var root [32]byte
	pairs := [members][32]byte{{1}, {2}, {3}}
	keys := func() SessionKeys {
		k := SessionKeys{root: root}
		for _, secret := range pairs {
			k.pairs = append(k.pairs, seal.RestorePair(secret))
		}
		return k
	}
	in := Inbox{Self: self, Private: make([][]byte, members)}
	for member := range members {
		_, in.Private[member] = keys().decapsulationKey(self).EncapsulationKey().Encapsulate()
	}
	own := make([]byte, members*encapsulationSize)
	in.Private[self] = own

	newRoot := func() [32]byte { return keys().hybrid(in).root }
	checkUsesEveryByte(t, "root by root", root[:], newRoot)
	for _, peer := range []int{0, 2} {
		pair := func() [32]byte { return keys().hybrid(in).pairs[peer].Secret() }
		sent := own[peer*encapsulationSize:][:mlkem.SharedKeySize]
		checkUsesEveryByte(t, "pair by X25519 key", pairs[peer][:], pair)
		checkUsesEveryByte(t, "pair by sent secret", sent, pair)
		checkUsesEveryByte(t, "pair by received secret", in.Private[peer][:8], pair)
		checkUsesEveryByte(t, "pair by private ML-KEM key", pairs[self][:], pair)
		checkUsesEveryByte(t, "pair by transcript", in.Transcript[:], pair)
		checkUsesEveryByte(t, "root by sent secret", sent, newRoot)
	}
	for half, name := range []string{"d", "z"} {
		checkUsesEveryByte(t, "ML-KEM seed "+name, pairs[self][:], func() [32]byte {
			return [32]byte(keys().decapsulationKey(self).Bytes()[32*half:])
		})
	}
}

package party

import (
	"crypto/ed25519"
	"fmt"
	"io"
	"slices"

	"riskprop/crypto/seal"
	"riskprop/schema"
)

// Identity holds a member's private keys. Anyone who has it can act as that member, and read what is
// sealed for it.
type Identity struct {
	name string
	sign ed25519.PrivateKey
	seal *seal.PrivateKey
	seed [32]byte // of all randomness; see Secrets
}

// NewIdentity derives a member's keys from 32 uniformly random secret bytes. The same seed gives the
// same identity.
func NewIdentity(name string, seed [32]byte) (*Identity, error) {
	if err := schema.ValidateName(name); err != nil {
		return nil, err
	}
	signSeed := seal.Derive(seed[:], "riskprop/v1 signing key")
	return &Identity{
		name: name,
		sign: ed25519.NewKeyFromSeed(signSeed[:]),
		seal: seal.NewPrivateKey(seal.Derive(seed[:], "riskprop/v1 sealing key")),
		seed: seal.Derive(seed[:], "riskprop/v1 secrets"),
	}, nil
}

// Public returns the member's entry of the roster.
func (id *Identity) Public() schema.Member {
	return schema.Member{Name: id.name, Sign: [32]byte(id.sign.Public().(ed25519.PublicKey)), Seal: id.seal.Public()}
}

// Format writes the name, whatever the verb, so that printing an Identity shows no secret.
func (id *Identity) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, id.name) }

// SessionKeys holds everything secret that a party uses in one session, except for its signing key.
// With the log, it is enough to compute again what the party has sent in that session, and to read what
// was sealed for it. It is of no use in any other session, and it cannot sign.
type SessionKeys struct {
	root  [32]byte     // of the party's randomness and marks; see Secrets
	pairs []*seal.Pair // shared with each member, the party itself included
}

// NewSessionKeys derives the keys of a member of the session's roster. Input is that of [NewMachine].
func NewSessionKeys(id *Identity, session Session, input [32]byte) (SessionKeys, error) {
	proto, name := []byte(session.Proto), []byte(session.ID)
	keys := SessionKeys{
		root: seal.Derive(id.seed[:], "riskprop/v1 session root", []byte(id.name), proto, name, input[:]),
	}
	for i := range session.Roster.Len() {
		member := session.Roster.Member(i)
		pair, err := seal.NewPair(id.seal, member.Seal)
		if err != nil {
			return SessionKeys{}, fmt.Errorf("member %s: %w", member.Name, err)
		}
		keys.pairs = append(keys.pairs, pair.Session(proto, name))
	}
	return keys, nil
}

// Open returns the content of a part that this member and another one have sealed for each other, or that
// it has sent itself. The transcript is that before the round of the slot.
func (k SessionKeys) Open(member int, slot schema.Slot, transcript [32]byte, record []byte) (schema.PartBody, error) {
	plain, err := k.pairs[member].Open(record, []byte(slot.Subject()), transcript[:])
	if err != nil {
		return schema.PartBody{}, err
	}
	return schema.Decode[schema.PartBody](plain, schema.MaxRecord)
}

// Bytes returns the keys in the form that [ParseSessionKeys] reads. The caller wipes them.
func (k SessionKeys) Bytes() []byte {
	data := make([]byte, 0, 32*(1+len(k.pairs)))
	data = append(data, k.root[:]...)
	for _, pair := range k.pairs {
		secret := pair.Secret()
		data = append(data, secret[:]...)
	}
	return data
}

// ParseSessionKeys reads the keys of a member of a roster.
func ParseSessionKeys(data []byte, roster *schema.Roster) (SessionKeys, error) {
	if len(data) != 32*(1+roster.Len()) {
		return SessionKeys{}, fmt.Errorf("invalid session keys: %d bytes for %d members",
			len(data), roster.Len())
	}
	keys := SessionKeys{root: [32]byte(data)}
	for secret := range slices.Chunk(data[32:], 32) {
		keys.pairs = append(keys.pairs, seal.RestorePair([32]byte(secret)))
	}
	return keys, nil
}

// Format writes the type's name, whatever the verb, so that printing SessionKeys shows none.
func (SessionKeys) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, "party.SessionKeys") }

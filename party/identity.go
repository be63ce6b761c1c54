package party

import (
	"crypto/ed25519"
	"fmt"
	"io"
	"slices"

	"riskprop/crypto/seal"
	"riskprop/schema"
)

// Identity holds a member's private keys. Anyone who has it can act as that member, and read what
// is sealed for it.
type Identity struct {
	name string
	sign ed25519.PrivateKey
	seal *seal.PrivateKey
	seed [32]byte // master seed for the party's randomness; see Secrets
}

// NewIdentity derives a member's keys from 32 uniformly random secret bytes. The same seed gives
// the same identity.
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

// Public returns the member's roster entry: its name and public keys.
func (id *Identity) Public() schema.Member {
	return schema.Member{Name: id.name, Sign: [32]byte(id.sign.Public().(ed25519.PublicKey)), Seal: id.seal.Public()}
}

// Format implements [fmt.Formatter]. It prints only the member's name, to avoid leaking keys.
func (id *Identity) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, id.name) }

// SessionKeys holds a party's secrets for one session, excluding its signing key. Together with the
// log, they suffice to recompute the messages the party sent and decrypt those it received. They
// cannot sign and are useless in other sessions.
type SessionKeys struct {
	root  [32]byte     // root key for the party's randomness (see Secrets) and PartBody.Mark
	pairs []*seal.Pair // keys shared with each member, including the party itself
}

// NewSessionKeys derives id's keys for session. See [NewMachine] for the meaning of input.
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

// Open decrypts and decodes a part sent in either direction between this party and member, which
// may be the party itself. The transcript must be the one at the start of slot's round.
func (k SessionKeys) Open(member int, slot schema.Slot, transcript [32]byte, record []byte) (schema.PartBody, error) {
	plain, err := k.pairs[member].Open(record, []byte(slot.Subject()), transcript[:])
	if err != nil {
		return schema.PartBody{}, err
	}
	return schema.Decode[schema.PartBody](plain, schema.MaxRecord)
}

// Bytes encodes the keys for [ParseSessionKeys]. The caller must wipe the result after use.
func (k SessionKeys) Bytes() []byte {
	data := make([]byte, 0, 32*(1+len(k.pairs)))
	data = append(data, k.root[:]...)
	for _, pair := range k.pairs {
		secret := pair.Secret()
		data = append(data, secret[:]...)
	}
	return data
}

// ParseSessionKeys decodes the output of [SessionKeys.Bytes] for a session with the given roster.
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

// Format implements [fmt.Formatter]. It prints only the type name, to avoid leaking keys.
func (SessionKeys) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, "party.SessionKeys") }

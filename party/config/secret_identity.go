package config

import (
	"cmp"
	"crypto/fips140"
	"crypto/rand"
	"encoding/base32"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strings"

	"riskprop/party/internal/scrypt"

	"github.com/nats-io/nkeys"

	"riskprop/bus/disk"
	"riskprop/crypto/seal"
	"riskprop/party"
	"riskprop/schema"
)

// Identity holds the secret seed from which a party's keys are derived. It must not be used
// concurrently with Wipe.
type Identity struct {
	Name   string
	Role   Role
	Access string    // extra input for deriving the NATS login key (nkey); changing it rotates only that key
	seed   *[32]byte // shared between copies so that [Identity.Wipe] clears them all
}

// Format writes only the name, whatever the verb, so that no secret is printed by mistake.
func (id Identity) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, id.Name) }

// NewIdentity creates an identity with a seed read from random, which must be cryptographically
// secure.
func NewIdentity(name string, role Role, random io.Reader) (*Identity, error) {
	if err := schema.ValidateName(name); err != nil {
		return nil, err
	}
	if role != Member && role != Auditor && role != Operator {
		return nil, fmt.Errorf("invalid role %.20q: expected %s, %s or %s", role, Member, Auditor, Operator)
	}
	id := &Identity{Name: name, Role: role, seed: new([32]byte)}
	if _, err := io.ReadFull(random, id.seed[:]); err != nil {
		return nil, fmt.Errorf("generate a seed: %w", err)
	}
	if err := id.checkSeed(); err != nil {
		return nil, err
	}
	return id, nil
}

// Renew rotates the party's nkey, leaving its other keys and key shares unchanged. The new nkey
// cannot be derived from an old copy of the identity.
func (id *Identity) Renew() {
	random := make([]byte, 32)
	rand.Read(random) // never fails
	id.Access = hex.EncodeToString(random)
}

// checkSeed returns an error if the seed was wiped or never generated, since anyone can derive the
// keys of a zero seed. It also fails for a member in FIPS 140-only mode, which forbids X25519.
func (id *Identity) checkSeed() error {
	if id.seed == nil || *id.seed == [32]byte{} {
		return errors.New("the identity has no seed: it was wiped or never generated")
	}
	if id.Role == Member && fips140.Enforced() {
		return errors.New("GODEBUG=fips140=only forbids X25519, which riskprop needs: use fips140=on")
	}
	return nil
}

// Wipe overwrites the seed, so that no more keys can be derived. Previously derived keys remain in
// memory.
func (id *Identity) Wipe() {
	if id.seed != nil {
		clear(id.seed[:])
	}
}

// Party returns the identity with which a member takes part in sessions. Other roles get an error.
func (id *Identity) Party() (*party.Identity, error) {
	if id.Role != Member {
		return nil, fmt.Errorf("%s has the role %s: only members take part in a session", id.Name, id.Role)
	}
	if err := id.checkSeed(); err != nil {
		return nil, err
	}
	return party.NewIdentity(id.Name, *id.seed)
}

// NKey returns the party's public NATS key and a function that signs server nonces. The function
// fails once the identity has been wiped.
func (id *Identity) NKey() (public string, sign func(nonce []byte) ([]byte, error), err error) {
	pair, err := id.nkey()
	if err != nil {
		return "", nil, err
	}
	defer pair.Wipe()
	public, err = pair.PublicKey()
	if err != nil {
		return "", nil, fmt.Errorf("derive the nkey of %s: %w", id.Name, err)
	}
	sign = func(nonce []byte) ([]byte, error) {
		pair, err := id.nkey()
		if err != nil {
			return nil, err
		}
		defer pair.Wipe()
		return pair.Sign(nonce)
	}
	return public, sign, nil
}

// nkey derives the party's NATS key pair. The caller must wipe it.
func (id *Identity) nkey() (nkeys.KeyPair, error) {
	if err := id.checkSeed(); err != nil {
		return nil, err
	}
	label := "riskprop/v1 nats key"
	if id.Access != "" {
		label += " " + id.Access
	}
	raw := seal.Derive(id.seed[:], label)
	defer clear(raw[:])
	seed := encodeUserSeed(raw[:])
	defer clear(seed)
	return nkeys.FromSeed(seed)
}

// encodeUserSeed returns the text form (SU…) of a NATS user's Ed25519 seed. Package nkeys can do
// this too, but with different parameters before and from version 1.0. The caller must wipe the
// result.
func encodeUserSeed(raw []byte) []byte {
	data := append(make([]byte, 0, len(raw)+4), 0x95, 0) // the letters S and U, in five bits each
	data = append(data, raw...)
	var crc uint16 // CRC-16/XMODEM
	for _, b := range data {
		crc ^= uint16(b) << 8
		for range 8 {
			crc = crc<<1 ^ (crc>>15)*0x1021
		}
	}
	data = binary.LittleEndian.AppendUint16(data, crc)
	defer clear(data)
	return base32.StdEncoding.WithPadding(base32.NoPadding).AppendEncode(nil, data)
}

// Public returns the party's name, role and public keys. It panics if the identity was wiped.
func (id *Identity) Public() Public {
	public := Public{Version: fileVersion, Name: id.Name, Role: id.Role}
	nkey, _, err := id.NKey()
	if err != nil {
		panic("config: " + err.Error())
	}
	public.NKey = nkey
	if id.Role == Member {
		own, err := id.Party()
		if err != nil {
			panic("config: " + err.Error())
		}
		member := own.Public()
		public.Sign, public.Seal = member.Sign, member.Seal
	}
	return public
}

// marshal returns the plaintext of an identity file, which the caller must wipe. The buffer is
// preallocated so that append leaves no copy of the seed.
func (id *Identity) marshal() []byte {
	text := make([]byte, 0, 512)
	text = fmt.Appendf(text, "version: %d\nname: %s\nrole: %s\n", fileVersion, quoted(id.Name), id.Role)
	if id.Access != "" {
		text = fmt.Appendf(text, "access: %s\n", id.Access)
	}
	text = append(text, "seed: "...)
	return append(hex.AppendEncode(text, id.seed[:]), '\n')
}

// maxAccess limits Identity.Access in files from release 0.1.0, which stored a small number instead
// of a random value.
const maxAccess = 1_000_000

// access reads Identity.Access: either 64 hex digits or a legacy number, where 0 means unset.
func (m *yamlMap) access(key string) string {
	text := m.text(key)
	switch {
	case len(text) == 64:
		return m.hex32(key).String()
	case m.count(key, maxAccess) == 0:
		return ""
	}
	return text
}

// parseIdentity parses the text of an identity file.
func parseIdentity(file string, data []byte) (*Identity, error) {
	m := parseSecret(file, data, "name", "role", "access", "seed")
	id := &Identity{Name: m.name("name"), Role: m.role("role"), seed: new([32]byte)}
	if m.has("access") {
		id.Access = m.access("access")
	}
	*id.seed = m.hex32("seed")
	if *id.seed == [32]byte{} {
		m.refuse("seed", "must be a random secret, not all zeros")
	}
	if err := cmp.Or(m.verdict(nil), id.checkSeed()); err != nil {
		id.Wipe()
		return nil, err
	}
	return id, nil
}

// EncodeIdentity returns the contents of an identity file, encrypted unless passphrase is nil. The
// caller must wipe an unencrypted result.
func EncodeIdentity(id *Identity, passphrase []byte) ([]byte, error) {
	if err := id.checkSeed(); err != nil {
		return nil, err
	}
	text := id.marshal()
	if passphrase == nil {
		return text, nil
	}
	defer clear(text)
	return encrypt(text, passphrase, scrypt.WorkFactor)
}

// CreateIdentity writes a new party's secret to a file that only its owner can read, and returns
// the public keys for [NewConsortium]. The file is encrypted unless passphrase is nil. Its folder
// is created if necessary. An existing file is never replaced: the error then wraps fs.ErrExist.
func CreateIdentity(path, name string, role Role, passphrase []byte) (Public, error) {
	id, err := NewIdentity(name, role, rand.Reader)
	if err != nil {
		return Public{}, err
	}
	defer id.Wipe()
	data, err := EncodeIdentity(id, passphrase)
	if err != nil {
		return Public{}, err
	}
	defer clear(data)
	file := disk.File{Path: filepath.Base(path), Data: data, Mode: disk.Secret}
	if err := disk.CreateAll(filepath.Dir(path), []disk.File{file}); err != nil {
		return Public{}, err
	}
	return id.Public(), nil
}

// ReadIdentity reads an identity file, whose permissions must satisfy [CheckPrivate]. It calls
// passphrase only if the file is encrypted, and wipes the passphrase after use.
func ReadIdentity(path string, passphrase func() ([]byte, error)) (*Identity, error) {
	// Reject a public file given by mistake before the permission check reports it as an exposed
	// secret.
	if strings.HasSuffix(path, ".pub.yaml") {
		return nil, fmt.Errorf("%s: this is a party's public file: use its identity.yaml instead", path)
	}
	data, err := readFile(path, checkPrivate)
	if err != nil {
		return nil, err
	}
	defer clear(data)
	if !isEncrypted(data) {
		return parseIdentity(path, data)
	}
	secret, err := passphrase()
	if err != nil {
		return nil, fmt.Errorf("%s is encrypted: %w", path, err)
	}
	defer clear(secret)
	text, err := decrypt(path, data, secret)
	if err != nil {
		return nil, err
	}
	defer clear(text)
	return parseIdentity(path, text)
}

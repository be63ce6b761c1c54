package config

import (
	"errors"
	"fmt"
	"math/big"
	"time"

	"riskprop/party/internal/scrypt"

	"riskprop/crypto/paillier"
	"riskprop/party/keygen"
	"riskprop/schema"
)

// KeyShare is a member's output from a key generation. The member can recover it from the log, so a
// key share file is a backup, needed only if the log is lost.
type KeyShare struct {
	Name     string // member's name
	Session  string // ID of the key generation session
	Manifest schema.KeygenManifest
	Key      *paillier.Key
	ID       [32]byte // key ID, as computed by keygen.KeyID
	Share    *big.Int // secret share of the decryption key
}

// Format implements [fmt.Formatter]. For every verb it prints only the member's name and the
// session ID, so that the share is not printed by mistake.
func (k KeyShare) Format(f fmt.State, _ rune) {
	_, _ = fmt.Fprintf(f, "the key share of %s from session %s", k.Name, k.Session)
}

// WriteKeyShare writes a share to a new file, encrypted with the passphrase.
func WriteKeyShare(path string, share KeyShare, passphrase []byte) error {
	text := share.marshal()
	defer clear(text)
	return writeEncrypted(path, text, passphrase, scrypt.WorkFactor)
}

// ReadKeyShare reads and decrypts a key share file. It checks that:
//
//   - the share's owner is in roster
//   - the manifest and key are valid, and consistent with each other and with roster
//   - the key matches its ID
//   - the share is the owner's share of that key
func ReadKeyShare(path string, passphrase []byte, roster *schema.Roster) (KeyShare, error) {
	data, err := readEncrypted(path, "riskprop key export")
	if err != nil {
		return KeyShare{}, err
	}
	text, err := decrypt(path, data, passphrase)
	if err != nil {
		return KeyShare{}, err
	}
	defer clear(text)
	share, err := parseKeyShare(path, text)
	if err != nil {
		return KeyShare{}, err
	}
	if err := share.complete(roster); err != nil {
		return KeyShare{}, fmt.Errorf("%s: %w", path, err)
	}
	return share, nil
}

// CheckEncryptedShare returns an error if the file at path is unreadable or not encrypted. Further
// checks would require the passphrase.
func CheckEncryptedShare(path string) error {
	_, err := readEncrypted(path, "riskprop key export")
	return err
}

// readEncrypted reads an encrypted file without decrypting it. command names the riskprop command
// that creates such files; the error suggests it if the file is not encrypted.
func readEncrypted(path, command string) ([]byte, error) {
	data, err := readFile(path, nil)
	if err != nil {
		return nil, err
	}
	if !isEncrypted(data) {
		clear(data)
		return nil, fmt.Errorf("%s: this is not an encrypted file: use one from %s", path, command)
	}
	return data, nil
}

// marshal returns the plaintext of a key share file, which the caller must wipe. The buffer is
// preallocated so that append leaves no copy of the share.
func (k KeyShare) marshal() []byte {
	m := k.Manifest
	text := make([]byte, 0, maxFile)
	text = fmt.Appendf(text, "version: %d\nname: %s\nsession: %s\nroster: %x\n",
		fileVersion, quoted(k.Name), quoted(k.Session), m.Roster)
	text = fmt.Appendf(text, "key_bits: %d\nthreshold: %d\nkappa: %d\nbatch: %d\ntrial_to: %d\n",
		m.KeyBits, m.Threshold, m.Kappa, m.Batch, m.TrialTo)
	if m.Deadline != 0 {
		text = fmt.Appendf(text, "deadline: %s\n", time.Unix(int64(m.Deadline), 0).UTC().Format(time.RFC3339))
	}
	text = fmt.Appendf(text, "key: %x\nn: %x\nh_s: %x\ny: %x\nverification:\n", k.ID, k.Key.N, k.Key.HS, k.Key.Y)
	for _, v := range k.Key.Verification {
		text = fmt.Appendf(text, "  - %x\n", v)
	}
	text = append(text, "share: "...)
	return append(k.Share.Append(text, 16), '\n')
}

// parseKeyShare parses a decrypted key share file. The result's Key is not initialized, and must
// not be used until [KeyShare.complete] has succeeded.
func parseKeyShare(file string, data []byte) (KeyShare, error) {
	m := parseSecret(file, data, "name", "session", "roster", "key_bits", "threshold", "kappa", "batch", "trial_to",
		"deadline", "key", "n", "h_s", "y", "verification", "share")
	share := KeyShare{Name: m.name("name"), Session: m.session("session")}
	manifest := &share.Manifest
	*manifest = schema.KeygenManifest{
		Version: schema.ManifestVersion1, Session: share.Session, Roster: m.hex32("roster"),
		KeyBits: m.count32("key_bits"), Threshold: m.count32("threshold"), Kappa: m.count32("kappa"),
		Batch: m.count32("batch"), TrialTo: m.count32("trial_to"),
	}
	if m.has("deadline") {
		manifest.Deadline = uint64(m.instant("deadline").Unix())
	}
	share.ID = m.hex32("key")
	share.Key = &paillier.Key{Params: paillier.Params{
		N: m.number("n"), HS: m.number("h_s"), Y: m.number("y"),
		Verification: m.numbers("verification", schema.MaxMembers),
		Threshold:    int(manifest.Threshold), Kappa: int(manifest.Kappa),
	}}
	share.Share = m.number("share")
	return share, m.verdict(nil)
}

// complete validates a parsed share against roster and initializes its key.
func (k *KeyShare) complete(roster *schema.Roster) error {
	if digest := roster.Digest(); digest != k.Manifest.Roster {
		return errors.New("roster: the share is from another consortium: " +
			"set consortium in the configuration to that consortium's file")
	}
	member, found := roster.Index(k.Name)
	if !found {
		return fmt.Errorf("name: the share belongs to %s, which is not a member of the consortium", k.Name)
	}
	if err := k.Manifest.Validate(roster.Len()); err != nil {
		return err
	}
	params := k.Key.Params
	params.Parties = roster.Len()
	if params.N.BitLen() != int(k.Manifest.KeyBits) {
		return fmt.Errorf("n: this number has %d bits, but key_bits is %d", params.N.BitLen(), k.Manifest.KeyBits)
	}
	key, err := paillier.NewKey(params)
	if err != nil {
		return err
	}
	k.Key = key
	if keygen.KeyID(key, roster) != k.ID {
		return errors.New("key: the id does not match the key: the file was modified")
	}
	if !key.HasShare(member+1, k.Share) {
		return fmt.Errorf("share: this is not the share of %s", k.Name)
	}
	return nil
}

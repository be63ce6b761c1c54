package config

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/nats-io/nkeys"
	"pgregory.net/rapid"

	"riskprop/bus/disk"
	"riskprop/party/internal/scrypt"
	"riskprop/party/partytest/long"
)

// noPassphrase returns a function that fails the test if it is called.
func noPassphrase(t *testing.T) func() ([]byte, error) {
	return func() ([]byte, error) {
		t.Error("a passphrase was asked for")
		return nil, errors.New("none")
	}
}

// wantSameIdentity checks that a and b have the same name, role, seed and public keys.
func wantSameIdentity(t *testing.T, a, b *Identity) {
	t.Helper()
	if a.Name != b.Name || a.Role != b.Role || *a.seed != *b.seed || a.Public() != b.Public() {
		t.Errorf("%v with %v is not %v with %v", a, a.Public(), b, b.Public())
	}
}

// TestIdentity checks that an identity file round-trips and cannot be overwritten.
func TestIdentity(t *testing.T) {
	for _, role := range []Role{Member, Auditor, Operator} {
		path := filepath.Join(t.TempDir(), "identity.yaml")
		id := testIdentity(t, "alice", role)
		if err := WriteIdentity(path, id, nil); err != nil {
			t.Fatal(err)
		}
		if info, err := os.Stat(path); err != nil || info.Mode() != 0o600 {
			t.Errorf("%v, %v", info.Mode(), err)
		}
		back, err := ReadIdentity(path, noPassphrase(t))
		if err != nil {
			t.Fatal(err)
		}
		wantSameIdentity(t, id, back)
		wantError(t, WriteIdentity(path, id, nil), path+" already exists")
	}
}

// TestWriteEncryptedIdentity checks that an identity file is encrypted with the production scrypt
// work factor.
func TestWriteEncryptedIdentity(t *testing.T) {
	long.Gate(t)
	path := filepath.Join(t.TempDir(), "identity.age")
	id := testIdentity(t, "alice", Member)
	if err := WriteIdentity(path, id, []byte("pass")); err != nil {
		t.Fatal(err)
	}
	wantEncrypted(t, path, id.seed[:], realWork)
}

// realWork is the scrypt work factor used in production.
const realWork = 18

// lowerWork lowers the scrypt work factor for this test, unless slow tests are enabled, and returns
// the factor to expect in new files. It modifies a global, so parallel tests must not call it.
func lowerWork(t *testing.T) int {
	if long.Enabled() {
		return realWork
	}
	before := scrypt.WorkFactor
	t.Cleanup(func() { scrypt.WorkFactor = before })
	scrypt.WorkFactor = quickWork
	return quickWork
}

// wantEncrypted checks that a file is encrypted with scrypt and the given work factor. It
// does not decrypt the file, since that can take another second.
func wantEncrypted(t *testing.T, path string, secret []byte, work int) {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if info, err := os.Stat(path); err != nil || info.Mode() != 0o600 {
		t.Errorf("%v, %v", info, err)
	}
	changeArmored(t, data, func(raw []byte) []byte {
		if bytes.Contains(raw, secret) || bytes.Contains(raw, fmt.Appendf(nil, "%x", secret)) {
			t.Errorf("the secret is in the file")
		}
		if !regexp.MustCompile(`^age-encryption.org/v1\n-> scrypt [A-Za-z0-9+/]+ ` + fmt.Sprintln(work)).Match(raw) {
			t.Errorf("the file begins with %.80q", raw)
		}
		return raw
	})
}

// TestEncryptedIdentity checks that ReadIdentity decrypts an identity and then zeroes the
// passphrase.
func TestEncryptedIdentity(t *testing.T) {
	path := filepath.Join(t.TempDir(), "identity.age")
	id := testIdentity(t, "alice", Member)
	if err := writeEncrypted(path, id.marshal(), []byte("pass"), quickWork); err != nil {
		t.Fatal(err)
	}
	passphrase := []byte("pass")
	back, err := ReadIdentity(path, func() ([]byte, error) { return passphrase, nil })
	if err != nil {
		t.Fatal(err)
	}
	wantSameIdentity(t, id, back)
	if !bytes.Equal(passphrase, make([]byte, 4)) {
		t.Errorf("the passphrase %q was not overwritten", passphrase)
	}
}

// TestEncryptedIdentityErrors checks the errors for a wrong, empty or unavailable passphrase, and
// for a public file passed as an identity.
func TestEncryptedIdentityErrors(t *testing.T) {
	folder := t.TempDir()
	path := filepath.Join(folder, "identity.age")
	id := testIdentity(t, "alice", Member)
	if err := writeEncrypted(path, id.marshal(), []byte("right"), quickWork); err != nil {
		t.Fatal(err)
	}
	_, err := ReadIdentity(path, func() ([]byte, error) { return []byte("wrong"), nil })
	wantError(t, err, path+": wrong passphrase")
	_, err = ReadIdentity(path, func() ([]byte, error) { return nil, nil })
	wantError(t, err, path+": the passphrase is empty")
	none := errors.New("no terminal")
	if _, err = ReadIdentity(path, func() ([]byte, error) { return nil, none }); !errors.Is(err, none) {
		t.Error(err)
	}
	wantError(t, err, path+" is encrypted: no terminal")
	wantError(t, WriteIdentity(filepath.Join(folder, "new"), id, []byte{}), "new: the passphrase is empty")
	_, err = ReadIdentity("alice/alice.pub.yaml", nil)
	wantError(t, err, "this is a party's public file: use its identity.yaml instead")
	wantFiles(t, folder, "identity.age")
}

// TestIdentityKeys checks that the keys derived from a seed are distinct and match the public file,
// and that only members have signing and sealing keys.
func TestIdentityKeys(t *testing.T) {
	id := testIdentity(t, "alice", Member)
	own, err := id.Party()
	if err != nil {
		t.Fatal(err)
	}
	public := id.Public()
	member := own.Public()
	if Hex32(member.Sign) != public.Sign || Hex32(member.Seal) != public.Seal || member.Name != "alice" {
		t.Errorf("%v is not %v", member, public)
	}
	name, sign, err := id.NKey()
	if err != nil || name != public.NKey || name[0] != 'U' {
		t.Fatalf("%s, %v, want %s", name, err, public.NKey)
	}
	signature, err := sign([]byte("nonce"))
	if err != nil {
		t.Fatal(err)
	}
	user, err := nkeys.FromPublicKey(name)
	if err != nil {
		t.Fatal(err)
	}
	if err := user.Verify([]byte("nonce"), signature); err != nil {
		t.Error(err)
	}
	other := testPublic(t, "bob", Member)
	if other.NKey == public.NKey || other.Sign == public.Sign || other.Seal == public.Seal || public.Sign == public.Seal {
		t.Error("keys repeat")
	}
	for _, role := range []Role{Auditor, Operator} {
		watcher := testIdentity(t, "alice", role)
		_, err := watcher.Party()
		wantError(t, err, "alice has the role "+string(role)+": only members take part in a session")
		if got := watcher.Public(); got.Sign != (Hex32{}) || got.Seal != (Hex32{}) || got.NKey != public.NKey {
			t.Errorf("%+v", got)
		}
	}
}

// TestNewIdentityErrors checks the errors for an invalid name or role and for a faulty random
// source.
func TestNewIdentityErrors(t *testing.T) {
	_, err := NewIdentity("all", Member, endlessReader{})
	wantError(t, err, `"all" is reserved`)
	_, err = NewIdentity("alice", "boss", endlessReader{})
	wantError(t, err, `role "boss"`, "member, auditor or operator")
	_, err = NewIdentity("alice", Member, failingReader{})
	if !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Error(err)
	}
	_, err = NewIdentity("alice", Member, endlessReader{}) // leaves the seed all zeros
	wantError(t, err, "no seed")
}

// TestWipe checks that no key can be derived from a wiped identity.
func TestWipe(t *testing.T) {
	id := testIdentity(t, "alice", Member)
	_, sign, err := id.NKey()
	if err != nil {
		t.Fatal(err)
	}
	seed := id.seed
	id.Wipe()
	if *seed != [32]byte{} {
		t.Errorf("%x is left", *seed)
	}
	_, err = sign([]byte("nonce"))
	wantError(t, err, "wiped")
	_, err = id.Party()
	wantError(t, err, "wiped")
	_, _, err = id.NKey()
	wantError(t, err, "wiped")
	wantError(t, WriteIdentity(filepath.Join(t.TempDir(), "x"), id, nil), "wiped")
	defer func() {
		if text := fmt.Sprint(recover()); !strings.Contains(text, "wiped") {
			t.Errorf("Public panics with %q", text)
		}
	}()
	(&Identity{Name: "alice"}).Wipe()
	id.Public()
}

// TestPrintIdentity checks that neither fmt nor encoding/json reveals an identity's seed.
func TestPrintIdentity(t *testing.T) {
	id := testIdentity(t, "alice", Member)
	for _, verb := range []string{"%v", "%+v", "%#v", "%s", "%q", "%x", "%X", "%d", "%p", "%08b", "%t"} {
		for _, text := range []string{
			fmt.Sprintf(verb, id), fmt.Sprintf(verb, *id),
			fmt.Sprintf(verb, []*Identity{id}), fmt.Sprintf(verb, []Identity{*id}),
			fmt.Sprintf(verb, struct{ inner *Identity }{id}), fmt.Sprintf(verb, &struct{ inner Identity }{*id}),
			fmt.Sprintf(verb, map[string]Identity{"x": *id}),
		} {
			wantNoSecret(t, text, id.seed[:])
		}
	}
	if fmt.Sprintf("%v", id) != "alice" {
		t.Errorf("%v", id)
	}
	text, err := json.Marshal(id)
	if err != nil {
		t.Fatal(err)
	}
	wantNoSecret(t, string(text), id.seed[:])
}

// TestDamagedIdentity checks that errors for a corrupt identity file do not leak the seed.
func TestDamagedIdentity(t *testing.T) {
	id := testIdentity(t, "alice", Member)
	text := string(id.marshal())
	digits := fmt.Sprintf("%x", id.seed[:])
	check := func(t reporter, damaged string) {
		t.Helper()
		// Some changes, such as an extra space, leave the file valid.
		if _, err := parseIdentity("id.yaml", []byte(damaged)); err != nil {
			wantError(t, err, "id.yaml")
			wantNoSecret(t, err.Error(), id.seed[:])
		}
	}
	for _, damaged := range []string{
		strings.ToUpper(text), text + text, text + digits, text + digits + ": 1\n", digits + "\n" + text, "? " + text,
		"version: 1\nname: " + digits + "\nrole: member\nseed: " + digits + "\n",
		"version: 1\nname: alice\nrole: " + digits + "\nseed: x\n",
		"version: " + digits + "\nname: alice\nrole: member\n",
		"version: 1\nname: alice\nrole: member\nseed: [" + digits + "]\n",
		"version: 1\nname: alice\nrole: member\nseed: {" + digits + ": 1}\n",
		"version: 1\nname: alice\nrole: member\nseed: \"" + digits + "\n",
		"version: 1\nname: alice\nrole: member\nseed: '" + digits + "\x01'\n",
		"version: 1\nname: alice\nrole: member\nseed: !" + digits + "\n",
		"version: 1\nname: alice\nrole: member\nseed: *" + digits + "\n",
		"version: 1\nname: alice\nrole: member\nseed: " + digits + "00\n",
		"version: 1\nname: alice\nrole: member\nseed: " + digits[1:] + "\n",
		"%" + digits + "\n" + text, "---\n" + text + "---\n" + digits + ": 1\n",
	} {
		check(t, damaged)
	}
	rapid.Check(t, func(t *rapid.T) {
		from := rapid.IntRange(0, len(text)-1).Draw(t, "from")
		to := rapid.IntRange(from, min(from+3, len(text))).Draw(t, "to")
		with := rapid.StringOfN(rapid.RuneFrom([]rune("\n\t :-?[]{}'\"#&*!|>%@0aF\x00\xff")), 0, 3, -1).Draw(t, "with")
		check(t, text[:from]+with+text[to:])
	})
}

// TestParseIdentityErrors checks the error messages for invalid identity files.
func TestParseIdentityErrors(t *testing.T) {
	good := string(testIdentity(t, "alice", Member).marshal())
	for _, c := range []struct{ from, to, want string }{
		{"version: 1", "version: 2", "id.yaml:1:10: version: 2 is not supported: this release reads version 1"},
		{"version: 1\n", "", "id.yaml: version is missing"},
		{"name: alice", "name: al ice", "id.yaml:2:7: name: this value is not valid"},
		{"name: alice\n", "", "id.yaml: name is missing"},
		{"role: member", "role: boss", "id.yaml:3:7: role: choose one of member, auditor, operator"},
		{"role: member\n", "", "id.yaml: role is missing"},
		{"seed: 5e", "seed: 5E", "id.yaml:4:7: seed: this must be 64 lower-case hexadecimal digits"},
		{"seed: 5e", "seed: ", "id.yaml:4:7: seed: this must be 64"},
		{"seed: 5e", "seed: 5e5e", "id.yaml:4:7: seed: this must be 64"},
		{"seed: 5e", "sead: 5e", "id.yaml:4:1: this key is unknown: valid keys are version, name, role, access, seed"},
		{"role: member", "role: member\nrole: member", "id.yaml:4:1: role appears twice"},
	} {
		if !strings.Contains(good, c.from) {
			t.Fatalf("%q has no %q", good, c.from)
		}
		_, err := parseIdentity("id.yaml", []byte(strings.Replace(good, c.from, c.to, 1)))
		wantError(t, err, c.want)
	}
	_, err := parseIdentity("id.yaml", []byte("version: 1\nname: alice\nrole: member\nseed: "+strings.Repeat("0", 64)))
	wantError(t, err, "id.yaml:4:7: seed: must be a random secret, not all zeros")
}

// TestRenew checks that Renew replaces the nkey but keeps the other keys, and that the renewed
// identity round-trips.
func TestRenew(t *testing.T) {
	id := testIdentity(t, "alice", Member)
	nkeys := map[string]bool{}
	for range 3 {
		public := id.Public()
		if nkeys[public.NKey] {
			t.Errorf("%s is the nkey again", public.NKey)
		}
		nkeys[public.NKey] = true
		first := testIdentity(t, "alice", Member).Public()
		if public.Sign != first.Sign || public.Seal != first.Seal {
			t.Error("the other keys have changed")
		}
		read, err := parseIdentity("id.yaml", id.marshal())
		if err != nil || read.Public() != public {
			t.Errorf("%v, %v", read, err)
		}
		id.Renew()
	}
	thief := testIdentity(t, "alice", Member)
	thief.Renew()
	if nkeys[thief.Public().NKey] {
		t.Error("who has the old identity finds the new nkey")
	}
}

// TestNumberedAccess checks identity files from release 0.1.0, in which the access field is a
// counter that selects the nkey.
func TestNumberedAccess(t *testing.T) {
	text := string(testIdentity(t, "alice", Member).marshal())
	for access, want := range map[string]string{
		"0": "UDKEJFXEWUDP2K43R2PR2GANE6BRNOJWMTQXMI63TKIXRJGRI7F4Y5UW",
		"1": "UDCG2FH66BWC2WKPANELW2ABYVUT7HYUOON6K3E6D3Z6LQPUN4MSXMXB",
	} {
		id, err := parseIdentity("id.yaml", []byte(strings.Replace(text, "seed: ", "access: "+access+"\nseed: ", 1)))
		if err != nil || id.Public().NKey != want {
			t.Errorf("access %s: %v, %v", access, id.Public().NKey, err)
		}
	}
	for _, access := range []string{"01", "-1", "1000001", "x", strings.Repeat("x", 64)} {
		_, err := parseIdentity("id.yaml", []byte(strings.Replace(text, "seed: ", "access: "+access+"\nseed: ", 1)))
		wantError(t, err, "id.yaml:4:9: access: this must be ")
	}
}

// WriteIdentity writes a new identity file to which only its owner has access. It is encrypted
// unless passphrase is nil.
func WriteIdentity(path string, id *Identity, passphrase []byte) error {
	data, err := EncodeIdentity(id, passphrase)
	if err != nil {
		return fmt.Errorf("cannot write %s: %w", path, err)
	}
	defer clear(data)
	return disk.Create(path, data, disk.Secret)
}

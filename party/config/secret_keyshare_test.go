package config

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"riskprop/crypto/paillier/pailliertest"
	"riskprop/crypto/sample"
	"riskprop/crypto/shamir"
	"riskprop/party/keygen"
	"riskprop/schema"
)

// testShare returns alice's share of a key.
func testShare(t testing.TB, c *Consortium) KeyShare {
	t.Helper()
	key, shares := pailliertest.Deal(sample.Stream([32]byte{3}), 256, c.Roster().Len(), c.Threshold)
	return KeyShare{
		Name: "alice", Session: "keys-2026", Key: key, ID: keygen.KeyID(key, c.Roster()), Share: shares[0],
		Manifest: schema.KeygenManifest{
			Version: 1, Session: "keys-2026", Roster: c.Roster().Digest(), KeyBits: 256,
			Threshold: uint32(c.Threshold), Kappa: shamir.MinKappa, Batch: 8, TrialTo: 100, Deadline: 1798740000,
		},
	}
}

// wantSameShare fails the test unless a and b are equal.
func wantSameShare(t reporter, a, b KeyShare) {
	t.Helper()
	if a.Name != b.Name || a.Session != b.Session || a.Manifest != b.Manifest || a.ID != b.ID ||
		a.Share.Cmp(b.Share) != 0 ||
		!reflect.DeepEqual(a.Key.Params, b.Key.Params) || a.Key.ProofSize() != b.Key.ProofSize() {
		t.Errorf("%v is not %v", a, b)
	}
}

// TestWriteKeyShare checks that a key share file is encrypted and cannot be overwritten.
func TestWriteKeyShare(t *testing.T) {
	work := lowerWork(t)
	path := filepath.Join(t.TempDir(), "keys.age")
	share := testShare(t, testConsortium(t))
	if err := WriteKeyShare(path, share, []byte("pass")); err != nil {
		t.Fatal(err)
	}
	wantEncrypted(t, path, share.Share.Bytes(), work)
	wantError(t, WriteKeyShare(path, share, nil), path, "the passphrase is empty")
	wantError(t, writeEncrypted(path, nil, []byte("x"), quickWork), path, "already exists")
}

// TestKeyShare checks that an encrypted key share file round-trips.
func TestKeyShare(t *testing.T) {
	c := testConsortium(t)
	path := filepath.Join(t.TempDir(), "keys.age")
	share := testShare(t, c)
	if err := writeEncrypted(path, share.marshal(), []byte("pass"), quickWork); err != nil {
		t.Fatal(err)
	}
	back, err := ReadKeyShare(path, []byte("pass"), c.Roster())
	if err != nil {
		t.Fatal(err)
	}
	wantSameShare(t, share, back)
}

// TestReadKeyShareErrors checks the errors for key share files tampered with by someone who knows
// the passphrase.
func TestReadKeyShareErrors(t *testing.T) {
	c := testConsortium(t)
	share := testShare(t, c)
	good := string(share.marshal())
	path := filepath.Join(t.TempDir(), "keys.age")
	refused := func(text string, roster *schema.Roster, fragments ...string) {
		t.Helper()
		if err := os.RemoveAll(path); err != nil {
			t.Fatal(err)
		}
		if err := writeEncrypted(path, []byte(text), []byte("pass"), quickWork); err != nil {
			t.Fatal(err)
		}
		got, err := ReadKeyShare(path, []byte("pass"), roster)
		wantError(t, err, append(fragments, path)...)
		wantNoSecret(t, err.Error(), share.Share.Bytes())
		if got.Share != nil {
			t.Error("a share was returned")
		}
	}
	for _, x := range []struct{ from, to, want string }{
		{"version: 1", "version: 2", ":1:10: version: 2 is not supported"},
		{"name: alice", "name: dora", "name: the share belongs to dora, which is not a member of the consortium"},
		{"name: alice", "name: a b", ":2:7: name: this value is not valid"},
		{"session: keys-2026", "session: k.k", ":3:10: session: this value is not valid"},
		{"key_bits: 256", "key_bits: 512", "n: this number has 256 bits, but key_bits is 512"},
		{"key_bits: 256", "key_bits: 257", "key_bits must be one of [256 512 1024 2048 3072 4096], got 257"},
		{"threshold: 1", "threshold: 2", "threshold 2 with 3 members"},
		{"kappa: 40", "kappa: 41", "key: the id does not match the key"},
		{"kappa: 40", "kappa: 10", "kappa must be between 40 and 256, got 10"},
		{"deadline: ", "deadline: x", ":10:11: deadline: this must be a time"},
		{"key: ", "key: 0", ":11:6: key: this must be 64"},
		{"\ny: c", "\ny: a", "the verification keys are inconsistent"},
		{"n: f", "n: 0f", ":12:4: n: this must be a number in lower-case hexadecimal digits"},
		{"n: f", "n: A", ":12:4: n: this must be a number"},
		{"n: f", "n: +f", ":12:4: n: this must be a number"},
		{"n: f", "n: g", ":12:4: n: this must be a number"},
		{"\ny: ", "\ny: -", "y must be a unit"},
		{"\ny: ", "\ny: ff", "y must be a unit"},
		{"  - ", "  - 1", "the verification key of party 1 must be a unit"},
		{"  - ", "  - 1\n  - ", "4 verification keys for 3 parties"},
		{"h_s: ", "h_s: -", "h_s must be a unit"},
		{"share: ", "share: 0x", ":19:8: share: this must be a number in lower-case hexadecimal digits"},
		{"share: ", "share: " + strings.Repeat("1f", 1000), "share: this is not the share of alice"},
		{"share: ", "share: 0\nshare: ", "appears twice"},
		{"share: ", "shares: ", "this key is unknown"},
		{"share: ", "share: [", "not valid YAML"},
	} {
		if !strings.Contains(good, x.from) {
			t.Fatalf("no %q", x.from)
		}
		refused(strings.Replace(good, x.from, x.to, 1), c.Roster(), x.want)
	}
	refused(good[:strings.Index(good, "share: ")]+"share: 0\n", c.Roster(), "share: this is not the share of alice")
	refused(good[:strings.Index(good, "share: ")], c.Roster(), "share is missing")
	other, err := NewConsortium(append(testPublics(t), testPublic(t, "dora", Member)), 0)
	if err != nil {
		t.Fatal(err)
	}
	refused(good, other.Roster(), "another consortium: set consortium in the configuration")

	_, err = ReadKeyShare(path, []byte("wrong"), c.Roster())
	wantError(t, err, path+": wrong passphrase")
	writeFile(t, path, good, 0o600)
	_, err = ReadKeyShare(path, []byte("pass"), c.Roster())
	wantError(t, err, path+": this is not an encrypted file", "riskprop key export")
	wantNoSecret(t, err.Error(), share.Share.Bytes())
}

// TestPrintKeyShare checks that formatting a KeyShare does not reveal the secret share.
func TestPrintKeyShare(t *testing.T) {
	share := testShare(t, testConsortium(t))
	decimal := share.Share.String()
	for _, verb := range []string{"%v", "%+v", "%#v", "%s", "%q", "%x", "%d"} {
		for _, text := range []string{
			fmt.Sprintf(verb, share), fmt.Sprintf(verb, &share),
			fmt.Sprintf(verb, []KeyShare{share}), fmt.Sprintf(verb, struct{ inner KeyShare }{share}),
		} {
			wantNoSecret(t, text, share.Share.Bytes())
			if strings.Contains(text, decimal[:8]) {
				t.Errorf("%s shows the share", text)
			}
		}
	}
	if got := fmt.Sprint(share); got != "the key share of alice from session keys-2026" {
		t.Error(got)
	}
}

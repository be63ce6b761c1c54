package config

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// testSeed derives a deterministic seed from name.
func testSeed(name string) []byte {
	seed := sha256.Sum256([]byte("the seed of " + name))
	seed[0] = 0x5e
	return seed[:]
}

// testIdentity returns a deterministic identity derived from name.
func testIdentity(t testing.TB, name string, role Role) *Identity {
	t.Helper()
	id, err := NewIdentity(name, role, bytes.NewReader(testSeed(name)))
	if err != nil {
		t.Fatal(err)
	}
	return id
}

// testPublic returns the public part of testIdentity(t, name, role).
func testPublic(t testing.TB, name string, role Role) Public {
	t.Helper()
	return testIdentity(t, name, role).Public()
}

// testPublics returns the public files of three members, an operator and an auditor, not sorted.
func testPublics(t testing.TB) []Public {
	t.Helper()
	return []Public{
		testPublic(t, "charlie", Member), testPublic(t, "alice", Member), testPublic(t, "eve", Auditor),
		testPublic(t, "bob", Member), testPublic(t, "otto", Operator),
	}
}

// testConsortium returns a consortium of the parties from testPublics.
func testConsortium(t testing.TB) *Consortium {
	t.Helper()
	c, err := NewConsortium(testPublics(t), 0)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// writeFile writes a file with exactly the given mode.
func writeFile(t testing.TB, path, text string, mode os.FileMode) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Chmod(path, mode); err != nil {
		t.Fatal(err)
	}
}

// reporter is implemented by testing.T and rapid.T.
type reporter interface {
	Helper()
	Errorf(format string, args ...any)
	Fatalf(format string, args ...any)
}

// wantError checks that err's message is a single line containing all of fragments.
func wantError(t reporter, err error, fragments ...string) {
	t.Helper()
	if err == nil {
		t.Errorf("accepted: want an error with %q", fragments)
		return
	}
	for _, fragment := range fragments {
		if !strings.Contains(err.Error(), fragment) {
			t.Errorf("%q does not contain %q", err, fragment)
		}
	}
	if strings.ContainsAny(err.Error(), "\n\r\t") {
		t.Errorf("%q is not one line", err)
	}
}

// wantNoSecret fails the test if text contains 4 consecutive bytes of secret, or 6 consecutive
// digits of its hex encoding.
func wantNoSecret(t reporter, text string, secret []byte) {
	t.Helper()
	digits := hex.EncodeToString(secret)
	for i := 0; i+6 <= len(digits); i++ {
		if strings.Contains(strings.ToLower(text), digits[i:i+6]) {
			t.Fatalf("%q contains %q of the secret", text, digits[i:i+6])
		}
	}
	for i := 0; i+4 <= len(secret); i++ {
		if strings.Contains(text, string(secret[i:i+4])) {
			t.Fatalf("%q contains %q of the secret", text, secret[i:i+4])
		}
	}
}

// wantFiles checks that a folder contains the named files and nothing else.
func wantFiles(t testing.TB, folder string, names ...string) {
	t.Helper()
	found, err := filepath.Glob(filepath.Join(folder, "*"))
	if err != nil {
		t.Fatal(err)
	}
	hidden, err := filepath.Glob(filepath.Join(folder, ".*"))
	if err != nil {
		t.Fatal(err)
	}
	if len(found) != len(names) || len(hidden) > 0 {
		t.Errorf("%s holds %v and %v, want %v", folder, found, hidden, names)
	}
	for _, name := range names {
		if _, err := os.Lstat(filepath.Join(folder, name)); err != nil {
			t.Error(err)
		}
	}
}

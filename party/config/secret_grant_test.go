package config

import (
	"bytes"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"riskprop/party"
	"riskprop/party/partytest"
	"riskprop/schema"
)

// TestGrant checks that a grant file round-trips, that a wrong passphrase is rejected, and that
// printing a grant does not reveal its keys.
func TestGrant(t *testing.T) {
	work := lowerWork(t)
	roster, ids, err := partytest.Identities("alice", "bob", "charlie")
	if err != nil {
		t.Fatal(err)
	}
	session := party.Session{Proto: schema.Propagate, ID: "run", Roster: roster}
	keys, err := party.NewSessionKeys(ids[0], session, [32]byte{1})
	if err != nil {
		t.Fatal(err)
	}
	path, want := filepath.Join(t.TempDir(), "alice.grant"), Grant{Name: "alice", Session: session, Keys: keys}
	if err := WriteGrant(path, want, []byte("pass")); err != nil {
		t.Fatal(err)
	}
	wantEncrypted(t, path, keys.Bytes()[:32], work)
	got, err := ReadGrant(path, []byte("pass"), roster)
	if err != nil || got.Name != want.Name || got.Session != want.Session || !bytes.Equal(got.Keys.Bytes(), keys.Bytes()) {
		t.Errorf("%v, %v", got, err)
	}
	_, err = ReadGrant(path, []byte("word"), roster)
	wantError(t, err, path, "wrong passphrase")
	if text := fmt.Sprintf("%v %+v %x", want, want, want); strings.Count(text, "the grant of alice for run") != 3 {
		t.Error(text)
	}
}

// TestGrantRefuses checks that invalid grants are rejected with errors that leak no key material.
func TestGrantRefuses(t *testing.T) {
	roster, _, err := partytest.Identities("alice", "bob", "charlie")
	if err != nil {
		t.Fatal(err)
	}
	keys := strings.Repeat("5e", 32*4)
	text := fmt.Sprintf("version: 1\nname: alice\nkind: propagate\nsession: run\nroster: %x\nkeys: %s\n", roster.Digest(), keys)
	if g, err := parseGrant("g", []byte(text), roster); err != nil || g.Name != "alice" {
		t.Fatal(g, err)
	}
	for old, c := range map[string][2]string{
		"name: alice": {"name: dora", "not a member"}, "kind: propagate": {"kind: other", "choose one of"}, "kind: propagate\n": {"", "kind"},
		keys: {keys[2:], "invalid session keys"}, "roster: ": {"roster: 00", "64 lower-case"}, "session: run": {"session: a.b", "session"},
	} {
		_, err := parseGrant("g", []byte(strings.Replace(text, old, c[0], 1)), roster)
		wantError(t, err, c[1])
		if err != nil && strings.Contains(err.Error(), "5e5e") {
			t.Errorf("%v has a part of the keys", err)
		}
	}
}

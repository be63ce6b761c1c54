package party

import (
	"bytes"
	"crypto/ed25519"
	"slices"
	"testing"

	"riskprop/schema"
)

// threeMembers returns the identities of alice, bob and charlie, and their roster.
func threeMembers(t *testing.T) ([]*Identity, *schema.Roster) {
	t.Helper()
	var ids []*Identity
	var members []schema.Member
	for i, name := range []string{"alice", "bob", "charlie"} {
		id, err := NewIdentity(name, [32]byte{byte(i + 1)})
		if err != nil {
			t.Fatal(err)
		}
		ids = append(ids, id)
		members = append(members, id.Public())
	}
	roster, err := schema.NewRoster(members)
	if err != nil {
		t.Fatal(err)
	}
	return ids, roster
}

// TestGrantIsOfOneSession checks that the session keys alice grants decrypt bob's messages to her
// in that session only, and contain neither her signing key nor her seed.
func TestGrantIsOfOneSession(t *testing.T) {
	t.Run("protocols 4 and 5", func(t *testing.T) { testGrantIsOfOneSession(t, NewSessionKeys) })
	t.Run("protocols 6 and 7", func(t *testing.T) { testGrantIsOfOneSession(t, NewHybridKeys) })
}

func testGrantIsOfOneSession(t *testing.T, newKeys func(*Identity, Session, [32]byte) (SessionKeys, error)) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	ids, roster := threeMembers(t)
	alice, bob := ids[0], ids[1]
	keysOf := func(id *Identity, session Session) SessionKeys {
		keys, err := newKeys(id, session, [32]byte{})
		must(err)
		return keys
	}

	granted := Session{Proto: schema.Propagate, ID: "january", Roster: roster}
	file := keysOf(alice, granted).Bytes()
	grant, err := ParseSessionKeys(file, roster)
	must(err)
	for _, session := range []Session{
		granted,
		{Proto: schema.Propagate, ID: "february", Roster: roster},
		{Proto: schema.Keygen, ID: "january", Roster: roster},
	} {
		box := keysOf(bob, session).pairs[0].Seal([]byte("for alice"))
		_, err := grant.pairs[1].Open(box)
		opens, sameRoot := err == nil, grant.root == keysOf(alice, session).root
		if want := session == granted; opens != want || sameRoot != want {
			t.Errorf("%s %s: the grant opens: %t, has the root: %t", session.Proto, session.ID, opens, sameRoot)
		}
	}

	for secret := range slices.Chunk(file, 32) {
		impostor, err := NewIdentity("alice", [32]byte(secret))
		must(err)
		signs := impostor.sign.Equal(alice.sign) || ed25519.NewKeyFromSeed(secret).Equal(alice.sign)
		if signs || bytes.Equal(secret, alice.seed[:]) {
			t.Error("the grant holds a secret of the identity")
		}
	}
}

package config

import (
	"encoding/hex"
	"fmt"
	"io"

	"riskprop/party/internal/scrypt"

	"riskprop/party"
	"riskprop/schema"
)

// Grant lets a supervisor replay a member's side of one session by decrypting the messages sealed
// for that member. It cannot be used to sign, and unseals nothing in any other session. If the
// session generates a key, the grant reveals the member's key share, so its holder counts as that
// member in a collusion.
type Grant struct {
	Name    string // member's name
	Session party.Session
	Keys    party.SessionKeys
}

// Format writes only the member and the session, whatever the verb, so that no secret is printed by
// mistake.
func (g Grant) Format(f fmt.State, _ rune) {
	_, _ = io.WriteString(f, "the grant of "+g.Name+" for "+g.Session.ID)
}

// WriteGrant writes a grant to a new file, encrypted with the passphrase.
func WriteGrant(path string, g Grant, passphrase []byte) error {
	keys := g.Keys.Bytes()
	defer clear(keys)
	text := make([]byte, 0, maxFile) // preallocated so that append leaves no copy of the keys
	text = fmt.Appendf(text, "version: %d\nname: %s\nkind: %s\nsession: %s\nroster: %x\nkeys: ",
		fileVersion, quoted(g.Name), g.Session.Proto, quoted(g.Session.ID), g.Session.Roster.Digest())
	text = append(hex.AppendEncode(text, keys), '\n')
	defer clear(text)
	return writeEncrypted(path, text, passphrase, scrypt.WorkFactor)
}

// ReadGrant reads and decrypts a grant, which must belong to a member of roster.
func ReadGrant(path string, passphrase []byte, roster *schema.Roster) (Grant, error) {
	data, err := readEncrypted(path, "riskprop audit grant")
	if err != nil {
		return Grant{}, err
	}
	text, err := decrypt(path, data, passphrase)
	if err != nil {
		return Grant{}, err
	}
	defer clear(text)
	return parseGrant(path, text, roster)
}

// parseGrant parses a decrypted grant file.
func parseGrant(file string, data []byte, roster *schema.Roster) (Grant, error) {
	m := parseSecret(file, data, "name", "kind", "session", "roster", "keys")
	g := Grant{Name: m.name("name")}
	m.require("kind")
	g.Session = party.Session{Proto: m.choice("kind", schema.Keygen, schema.Propagate), ID: m.session("session"),
		Roster: roster}
	if m.hex32("roster") != Hex32(roster.Digest()) {
		m.refuse("roster", "the grant is from another consortium")
	}
	if _, member := roster.Index(g.Name); !member {
		m.refuse("name", "this is not a member of the consortium")
	}
	keys, err := hex.DecodeString(m.text("keys"))
	defer clear(keys)
	if err == nil {
		g.Keys, err = party.ParseSessionKeys(keys, roster)
	}
	if err != nil {
		m.refuse("keys", "invalid session keys for this consortium")
	}
	return g, m.verdict(nil)
}

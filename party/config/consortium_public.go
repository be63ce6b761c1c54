package config

import (
	"errors"
	"fmt"
	"strings"
	"unicode"

	"github.com/goccy/go-yaml/token"
	"github.com/nats-io/nkeys"
)

// Public holds the contents of a party's public file: its name, role and public keys.
type Public struct {
	Version int
	Name    string
	Role    Role
	Sign    Hex32  // Ed25519 key with which a member signs; zero for other roles
	Seal    Hex32  // X25519 key for encrypting messages to a member; zero for other roles
	NKey    string // public nkey of the party's NATS login
}

// ParsePublic parses the public file of a party.
func ParsePublic(file string, data []byte) (Public, error) {
	m := parse(file, data, "name", "role", "sign", "seal", "nkey")
	public := Public{Version: fileVersion, Role: m.role("role")}
	m.public(&public)
	if err := m.verdict(nil); err != nil {
		return Public{}, err
	}
	return public, nil
}

// public reads a party's name and public keys into p, whose Role must already be set. The "sign"
// and "seal" fields are allowed only for members.
func (m *yamlMap) public(p *Public) {
	p.Name = m.name("name")
	if p.Role == Member {
		p.Sign, p.Seal = m.hex32("sign"), m.hex32("seal")
	} else {
		m.forbid(fmt.Sprintf("only members have this key, and the role is %s: remove the line", p.Role),
			"sign", "seal")
	}
	p.NKey = m.text("nkey")
	m.check("nkey", checkNKey(p.NKey))
}

// role parses the required field named key as a Role.
func (m *yamlMap) role(key string) Role {
	m.require(key)
	return Role(m.choice(key, string(Member), string(Auditor), string(Operator)))
}

// checkNKey returns an error unless nkey is a valid public NATS user key.
func checkNKey(nkey string) error {
	if len(nkey) != 56 || !nkeys.IsValidPublicUserKey(nkey) {
		return errors.New("this must be a user nkey: U followed by 55 capital letters and digits")
	}
	return nil
}

// Marshal returns the text of the public file.
func (p Public) Marshal() []byte {
	text := fmt.Appendf(nil, "version: %d\nname: %s\nrole: %s\n", fileVersion, quoted(p.Name), p.Role)
	if p.Role == Member {
		text = fmt.Appendf(text, "sign: %s\nseal: %s\n", p.Sign, p.Seal)
	}
	return fmt.Appendf(text, "nkey: %s\n", p.NKey)
}

// quoted returns name, in quotes if a YAML parser could mistake it for a non-string value.
func quoted(name string) string {
	if token.IsNeedQuoted(name) || !unicode.IsLetter(rune(name[0])) || strings.EqualFold(name, "null") {
		return `"` + name + `"`
	}
	return name
}

package config

import (
	"errors"
	"fmt"
	"strings"
	"unicode"

	"github.com/goccy/go-yaml/token"
	"github.com/nats-io/nkeys"
)

// Public is the public file of a party.
type Public struct {
	Version int
	Name    string
	Role    Role
	Sign    Hex32  // Ed25519 key with which a member signs; zero for other roles
	Seal    Hex32  // X25519 key for which messages to a member are sealed; zero for other roles
	NKey    string // with which the party logs in at the servers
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

// public reads the fields of a party's entry. Only members may have the keys sign and seal.
func (m *mapping) public(p *Public) {
	p.Name = m.name("name")
	if p.Role == Member {
		p.Sign, p.Seal = m.hex32("sign"), m.hex32("seal")
	} else {
		m.exclude(fmt.Sprintf("only members have this key, and the role is %s: remove the line", p.Role),
			"sign", "seal")
	}
	p.NKey = m.text("nkey")
	m.check("nkey", checkNKey(p.NKey))
}

// role is a field with a role.
func (m *mapping) role(key string) Role {
	m.require(key)
	return Role(m.choice(key, string(Member), string(Auditor), string(Operator)))
}

// checkNKey returns an error if a text is not the public nkey of a user.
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

// quoted returns a name in quotes if a reader of YAML could take it for anything but text.
func quoted(name string) string {
	if token.IsNeedQuoted(name) || !unicode.IsLetter(rune(name[0])) || strings.EqualFold(name, "null") {
		return `"` + name + `"`
	}
	return name
}

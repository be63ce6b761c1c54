package config

import (
	"reflect"
	"strings"
	"testing"
)

// fullParty is a party configuration that sets many of the optional fields.
const fullParty = `version: 1
name: alice
identity: alice/identity.yaml
passphrase_file: /etc/pass phrase
consortium: ../consortium.yaml
servers: [tls://127.0.0.1:4222, "tls://nats-2.example.com:4223", "tls://[::1]:4222", nats://localhost:4222]
ca: ca.pem
monitor:
  - http://127.0.0.1:8222
  - https://nats-2.example.com:8222
data: data/alice
scores: scores/./alice/
keys: keys/alice
metrics: 127.0.0.1:9101
log: NEXT
state: /var/lib/riskprop
jwt: alice.jwt
allow_different_amounts: [bob, charlie]
`

// smallParty is a configuration with the required fields only.
const smallParty = `version: 1
name: otto
identity: identity.age
consortium: consortium.yaml
servers: [tls://127.0.0.1:4222]
`

// TestParseParty checks parsed fields, defaults and the resolution of relative paths.
func TestParseParty(t *testing.T) {
	for text, want := range map[string]*Party{
		fullParty: {
			Name: "alice", Identity: "etc/alice/identity.yaml", Passphrase: Passphrase{File: "/etc/pass phrase"},
			Consortium: "consortium.yaml", CA: "etc/ca.pem",
			Servers: []string{
				"tls://127.0.0.1:4222", "tls://nats-2.example.com:4223", "tls://[::1]:4222", "nats://localhost:4222",
			},
			Monitor: []string{"http://127.0.0.1:8222", "https://nats-2.example.com:8222"},
			Data:    "etc/data/alice", Scores: "etc/scores/alice", Keys: "etc/keys/alice", Log: "NEXT", JWT: "etc/alice.jwt",
			Metrics: "127.0.0.1:9101", State: "/var/lib/riskprop", AllowDifferentAmounts: []string{"bob", "charlie"},
		},
		smallParty: {
			Name: "otto", Identity: "etc/identity.age", Consortium: "etc/consortium.yaml",
			Servers: []string{"tls://127.0.0.1:4222"},
			Log:     DefaultLog, State: "etc",
		},
	} {
		want.File = "etc/party.yaml"
		got, err := ParseParty(want.File, []byte(text))
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s\nis read as %+v, %v, want %+v", text, got, err, want)
		}
	}
	got, err := ParseParty("party.yaml", []byte(smallParty))
	if err != nil || got.Identity != "identity.age" {
		t.Errorf("%+v, %v", got, err)
	}
}

// TestParsePartyErrors checks the error messages for invalid party configurations.
func TestParsePartyErrors(t *testing.T) {
	for _, c := range []struct{ from, to, want string }{
		{"name: alice", "name: alice b", `p.yaml:2:7: name: name "alice b"`},
		{"[bob, charlie]", "true", "allow_different_amounts: this must be a list"},
		{"[bob, charlie]", "[bob charlie]", "allow_different_amounts[0]: name"},
		{"name: alice\n", "", "p.yaml: name is missing"},
		{"identity: alice/identity.yaml\n", "", "p.yaml: identity is missing"},
		{"consortium: ../consortium.yaml\n", "", "p.yaml: consortium is missing"},
		{"servers: [", "cluster: [",
			"p.yaml:6:1: cluster is unknown: valid keys are version, name, identity, passphrase_file,"},
		{"servers: [tls://127.0.0.1:4222", "servers: [tls://127.0.0.1",
			"p.yaml:6:11: servers[0]: this must be a server's address such as tls://nats-1.example.com:4222"},
		{"servers: [tls://127.0.0.1:4222", "servers: [127.0.0.1:4222",
			"p.yaml:6:11: servers[0]: this must be a server's address"},
		{"servers: [tls://127.0.0.1:4222", "servers: [tls://127.0.0.1:4222/", "p.yaml:6:11: servers[0]: this must be"},
		{"servers: [tls://127.0.0.1:4222", "servers: [tls://:4222", "p.yaml:6:11: servers[0]: this must be"},
		{"servers: [tls://127.0.0.1:4222", "servers: [tls://a:70000", "p.yaml:6:11: servers[0]: this must be"},
		{"servers: [tls://127.0.0.1:4222", "servers: [tls://a:b@h:4222",
			"p.yaml:6:11: servers[0]: the address must not contain a login"},
		{"servers: [tls://127.0.0.1:4222", "servers: ['tls://h:4222?a=b'", "p.yaml:6:11: servers[0]: this must be"},
		{"servers: [tls://127.0.0.1:4222", "servers: [http://h:4222", "p.yaml:6:11: servers[0]: this must be"},
		{"nats://localhost:4222", "nats://example.com:4222",
			"servers[3]: a connection to another machine needs TLS: write tls:// instead of nats://"},
		{"nats://localhost:4222", "nats://10.0.0.1:4222", "servers[3]: a connection to another machine needs TLS"},
		{"nats://localhost:4222", "wss://h", "servers: use wss:// for all"},
		{"nats://localhost:4222", "ws://h:80", "servers[3]: WebSockets need TLS"},
		{"nats://localhost:4222", "wss://h:70000", "servers[3]: this must be"},
		{"nats://localhost:4222", "wss://a:b@h", "servers[3]: the address must not contain a login"},
		{"nats://localhost:4222", "{a: b}", "servers[3]: this must be a single value"},
		{"ca: ca.pem", "ca: ''", "p.yaml:7:5: ca: the value is empty"},
		{"  - http://127.0.0.1:8222", "  - http://127.0.0.1:8222/jsz",
			"p.yaml:9:5: monitor[0]: this must be a server's monitoring address such as http://127.0.0.1:8222"},
		{"  - http://127.0.0.1:8222", "  - tls://127.0.0.1:8222", "p.yaml:9:5: monitor[0]: this must be"},
		{"log: NEXT", "log: a.b", `p.yaml:15:6: log: the name of a log must have 1 to 32 letters, digits, "-" or "_", such as RISK`},
		{"log: NEXT", "log: " + strings.Repeat("a", 33), "p.yaml:15:6: log: the name of a log"},
		{"log: NEXT", "log: {level: warn}", "log: this must be a single value"},
		{"metrics: 127.0.0.1:9101", "metrics: 9101", "p.yaml:14:10: metrics: this must be host:port such as 127.0.0.1:9101"},
		{"metrics: 127.0.0.1:9101", "metrics: 127.0.0.1:http",
			`p.yaml:14:10: metrics: the port "http" must be a number up to 65535`},
		{"metrics: 127.0.0.1:9101", "metrics: 127.0.0.1:09", `the port "09" must be`},
	} {
		if !strings.Contains(fullParty, c.from) {
			t.Fatalf("no %q", c.from)
		}
		got, err := ParseParty("p.yaml", []byte(strings.Replace(fullParty, c.from, c.to, 1)))
		wantError(t, err, c.want)
		if got != nil {
			t.Errorf("%+v", got)
		}
	}
}

// TestLoad checks that Load parses valid files and rejects files of the wrong type.
func TestLoad(t *testing.T) {
	t.Chdir(t.TempDir())
	writeFile(t, "party.yaml", smallParty, 0o644)
	writeFile(t, "consortium.yaml", string(testConsortium(t).Marshal()), 0o644)
	if p, err := Load("party.yaml", ParseParty); err != nil || p.Name != "otto" {
		t.Errorf("%v, %v", p, err)
	}
	c, err := Load("consortium.yaml", ParseConsortium)
	if err != nil || c.Fingerprint() != testConsortium(t).Fingerprint() {
		t.Errorf("%v, %v", c, err)
	}
	writeFile(t, "session.yaml", "version: 1\nkind: keygen\n", 0o644)
	writeFile(t, "secret.yaml", string(testIdentity(t, "alice", Member).marshal()), 0o644)
	writeFile(t, "encrypted", "-----BEGIN AGE ENCRYPTED FILE-----\n", 0o644)
	for file, want := range map[string]string{
		"party.yaml":      "party.yaml: this is a party's configuration, for --config",
		"consortium.yaml": "consortium.yaml: this is a consortium file, ",
		"session.yaml":    "session.yaml: this is a session file, for --session",
		"secret.yaml":     "secret.yaml: this is the SECRET identity of a party",
		"encrypted":       "encrypted: this is an encrypted file (an identity, a key share or a grant",
	} {
		_, err = Load(file, ParsePublic)
		wantError(t, err, want)
	}
	_, err = LoadSession("party.yaml")
	wantError(t, err, "party.yaml: this is a party's configuration")
}

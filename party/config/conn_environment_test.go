package config

import (
	"encoding/base64"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/nats-io/nkeys"
)

func TestEnvironment(t *testing.T) {
	const server = "tls://nats.example.com:4222"
	shared := Party{Servers: []string{server}, SharedAccount: true}
	own := Party{Servers: []string{server}}
	for name, c := range map[string]struct {
		party              Party
		variables, context string
		login, ignored     string // expected "user:secret+token"; setting or file that the warnings must name
	}{
		"context":            {shared, "", `"url": "nats.example.com", "token": "s3"`, ":s3", ""},
		"login in its URL":   {shared, "", `"url": "u:s3@nats.example.com"`, "u:s3", ""},
		"reference":          {shared, "SECRET=s3", `"user": "u", "password": "env://SECRET"`, "u:s3", ""},
		"variable completes": {shared, "NATS_PASSWORD=s3", `"user": "u"`, "u:s3", ""},
		"variable wins":      {shared, "NATS_TOKEN=s3", `"user": "u", "password": "p"`, ":s3", ""},
		"variable beats URL": {shared, "NATS_TOKEN=s3", `"url": "u:p@nats.example.com"`, ":s3", ""},
		"other servers":      {shared, "", `"url": "other.example.com", "token": "s3"`, "", "NATS_CONTEXT"},
		"redirected":         {shared, "NATS_URL=" + server, `"url": "other.example.com", "token": "s3"`, ":s3", ""},
		"broken, not needed": {shared, "NATS_TOKEN=s3", `"token": s3`, ":s3", "context.json:1"},
		"broken, no login":   {shared, "", `"token": s3`, "", "context.json:1"},
		"password alone":     {shared, "NATS_USER=v", `"user": "u", "password": "s3"`, "v:s3", ""},
		"own account":        {own, "NATS_TOKEN=s3", "", "", "NATS_TOKEN"},
		"two logins":         {shared, "NATS_USER=u NATS_PASSWORD=s3 NATS_NKEY=s3", "", "u:s3", "NATS_NKEY"},
		"login and token":    {shared, "NATS_USER=u NATS_PASSWORD=s3 NATS_TOKEN=t", "", "u:s3+t", ""},
		"URL and token":      {shared, "NATS_URL=u:s3@nats.example.com NATS_TOKEN=t", "", "u:s3+t", ""},
		"URL beats context":  {shared, "NATS_URL=u:s3@nats.example.com", `"token": "t"`, "u:s3", "token"},
		"token in the URL":   {shared, "NATS_URL=s3@nats.example.com NATS_TOKEN=t", "", ":s3", "NATS_TOKEN"},
		"two tokens":         {shared, "NATS_USER=s3 NATS_TOKEN=t", "", ":s3", "NATS_TOKEN"},
		"other URL":          {shared, "NATS_URL=s3@other.example.com", "", "", "NATS_URL"},
		"other CA":           {shared, "NATS_CA=missing.pem", "", "", "NATS_CA"},
		"seed alone":         {shared, "NATS_SEED=s3", "", "", "NATS_SEED"},
		"SOCKS":              {shared, "NATS_SOCKS_PROXY=u:s3@proxy", "", "", "NATS_SOCKS_PROXY"},
		"timeout":            {shared, "NATS_TIMEOUT=1s", "", "", "NATS_TIMEOUT"},
		"domain":             {shared, "", `"jetstream_domain": "hub"`, "", "jetstream_domain"},
		"inbox prefix":       {shared, "", `"inbox_prefix": "team"`, "", "inbox_prefix"},
	} {
		t.Run(name, func(t *testing.T) {
			for variable := range strings.FieldsSeq(c.variables) {
				key, value, _ := strings.Cut(variable, "=")
				t.Setenv(key, value)
			}
			if c.context != "" {
				path := filepath.Join(t.TempDir(), "context.json")
				if err := os.WriteFile(path, []byte("{"+c.context+"}"), 0o600); err != nil {
					t.Fatal(err)
				}
				t.Setenv("NATS_CONTEXT", path)
			}
			login, err := c.party.ServerLogin("")
			var got string
			if login.Secret != nil {
				secret, _ := login.Secret()
				got = login.User + ":" + secret
			}
			if login.Token != nil {
				token, _ := login.Token()
				got += "+" + token
			}
			if err != nil || got != c.login {
				t.Errorf("login %q, %v; want %q", got, err, c.login)
			}
			warnings := strings.Join(c.party.IgnoredSettings(), "\n")
			leaks := strings.Contains(strings.ReplaceAll(warnings, os.Getenv("NATS_CONTEXT"), ""), "s3")
			if (warnings == "") != (c.ignored == "") || !strings.Contains(warnings, c.ignored) || leaks {
				t.Errorf("warnings %q, want %q", warnings, c.ignored)
			}
		})
	}
}

func TestJWTAndSeedVariables(t *testing.T) {
	user, _ := nkeys.FromSeed(encodeUserSeed(testSeed("user")))
	public, _ := user.PublicKey()
	seed, _ := user.Seed()
	jwt := "eyJ0." + base64.RawURLEncoding.EncodeToString([]byte(`{"sub":"`+public+`"}`)) + ".x"
	t.Setenv("NATS_JWT", jwt)
	t.Setenv("NATS_SEED", string(seed))
	p := Party{SharedAccount: true}
	login, err := p.ServerLogin("")
	if err != nil {
		t.Fatal(err)
	}
	got, _ := login.JWT()
	signature, _ := login.Sign([]byte("nonce"))
	if err := user.Verify([]byte("nonce"), signature); got != jwt || err != nil {
		t.Errorf("%s, %v", got, err)
	}
	t.Setenv("NATS_SEED", string(seed[1:]))
	if _, err := p.ServerLogin(""); err == nil || strings.Contains(err.Error(), string(seed[1:])) {
		t.Errorf("an invalid seed: %v", err)
	}
}

func FuzzContext(f *testing.F) {
	f.Add([]byte(`{"url": "a", "token": "t", "tls_first": true}`))
	f.Add([]byte("\ufeff{\n\"url\": "))
	f.Fuzz(func(t *testing.T, data []byte) {
		settings, err := parseContext("c.json", data)
		if (settings == nil) == (err == nil) {
			t.Errorf("%v, %v", settings, err)
		}
	})
}

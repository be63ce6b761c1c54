package config

import (
	"encoding/base64"
	"path/filepath"
	"strings"
	"testing"

	"github.com/nats-io/nkeys"
)

func TestProxySettings(t *testing.T) {
	const party = "version: 1\nname: alice\nidentity: i\nconsortium: c\nservers: [wss://a, 'wss://[::1]', wss://b:8443/nats]\n"
	for fields, want := range map[string]string{
		"proxy: none": "", "proxy: p:3128": "", "proxy: HTTP://p:3128/": "", "proxy: https://p\nproxy_ca: ca": "",
		"proxy: http://u:s3cret@p:1":          ":6:8: proxy:",
		"proxy: socks5://p:1080":              ":6:8: proxy:",
		"proxy: http://p/proxy.pac":           ":6:8: proxy:",
		"proxy: off":                          ":6:8: proxy:",
		"proxy_user: u":                       ":6:13: proxy_user:",
		"proxy: p:1\nproxy_user: u:s3cret":    ":7:13: proxy_user:",
		"proxy: p:1\nproxy_password: s3cret":  ":7:",
		"proxy: p:1\nproxy_password_file: pw": ":7:22: proxy_password_file:",
		"proxy: p:1\nproxy_ca: ca":            ":7:11: proxy_ca:",
		"jwt: a\ncreds: b":                    ":7:8: creds:",
	} {
		_, err := ParseParty("p.yaml", []byte(party+fields))
		if (err == nil) != (want == "") ||
			(err != nil && (!strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "s3cret"))) {
			t.Errorf("%q: %v, want %q", fields, err, want)
		}
	}
}

func TestProxyPassword(t *testing.T) {
	p := Proxy{User: `BANK\alice`, PasswordFile: filepath.Join(t.TempDir(), "password")}
	p.URL, _ = ParseProxy("p:1")
	for text, want := range map[string]string{"a b@": "a b@", "\ufeffab\r\nc": "ab", "\nab": "", "\xff\xfea\x00": ""} {
		writeFile(t, p.PasswordFile, text, 0o600)
		got := ""
		u, err := p.Login()
		if err == nil {
			got, _ = u.User.Password()
		}
		if got != want || (err != nil) != (want == "") {
			t.Errorf("%q is read as %q, %v", text, got, err)
		}
	}
	writeFile(t, p.PasswordFile, "ab", 0o644)
	_, err := p.Login()
	wantError(t, err, "chmod 600")
}

// If a user enters a secret where a file path is expected, the error must not reveal it.
func TestSecretInPlaceOfAPath(t *testing.T) {
	const party = "version: 1\nname: alice\nidentity: i\nconsortium: c\nservers: [wss://a]\n"
	_, seed := testCreds("alice")
	for _, key := range []string{"creds", "jwt", "ca"} {
		if _, err := ParseParty("p.yaml", []byte(party+key+": "+seed)); err == nil || strings.Contains(err.Error(), seed) {
			t.Errorf("%s: %v", key, err)
		}
	}
	_, err := Proxy{User: "alice", PasswordFile: filepath.Join(t.TempDir(), "s3cret")}.Login()
	if err == nil || strings.Contains(err.Error(), "s3cret") {
		t.Errorf("proxy_password_file: %v", err)
	}
}

// testCreds returns an unsigned JWT, and the seed of its user.
func testCreds(name string) (jwt, seed string) {
	encoded := encodeUserSeed(testSeed(name))
	key, _ := nkeys.FromSeed(encoded)
	public, _ := key.PublicKey()
	return "eyJ0." + base64.RawURLEncoding.EncodeToString([]byte(`{"sub":"`+public+`"}`)) + ".sig", string(encoded)
}

func TestBadCreds(t *testing.T) {
	jwt, seed := testCreds("alice")
	_, other := testCreds("bob")
	path := filepath.Join(t.TempDir(), "alice.creds")
	for text, want := range map[string]string{
		seed: "no JWT", jwt: "no valid user seed", jwt + "\n" + seed[:50]: "no valid user seed", jwt + "\n" + other: "different users",
	} {
		writeFile(t, path, text, 0o600)
		_, _, err := readCreds(path)
		wantError(t, err, path, want)
	}
	writeFile(t, path, jwt+"\n"+seed, 0o644)
	_, _, err := readCreds(path)
	wantError(t, err, "chmod 600")
}

func FuzzCreds(f *testing.F) {
	jwt, seed := testCreds("alice")
	f.Add(jwt + "\r\n" + seed)
	f.Fuzz(func(t *testing.T, text string) {
		jwt, key, err := parseCreds("f", []byte(text))
		if err != nil {
			if seedPattern.MatchString(err.Error()) {
				t.Fatal("the error quotes a seed")
			}
		} else if public, _ := key.PublicKey(); public != jwtUser(jwt) {
			t.Fatal("the key is not the JWT's")
		}
	})
}

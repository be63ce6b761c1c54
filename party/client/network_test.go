package client

import (
	"crypto/rand"
	"crypto/x509"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/jwt/v2"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nkeys"
	"github.com/rs/zerolog"

	"riskprop/bus/certificate"
	"riskprop/bus/jet"
	"riskprop/bus/natsserver"
	"riskprop/party/config"
)

func TestEnvironmentProxy(t *testing.T) {
	for _, c := range []struct{ proxy, except, server, want string }{
		{"", "", "a.example:443", "direct"},
		{"u:s3cret@p:3128", "b.example", "a.example:443", "http://u:s3cret@p:3128"},
		{"https://p", "x, .example", "a.example:443", "direct"},
		{"https://p", "10.0.0.0/8", "10.1.1.1:4222", "direct"},
		{"https://p", "", "127.0.0.1:4222", "direct"},
		{"socks5://u:s3cret@p:1", "", "a.example:443", "error"},
		{"http://u:1#s3cret@p:1", "", "a.example:443", "error"},
		{"http://u:s3cret%@p:1", "", "a.example:443", "error"},
	} {
		t.Setenv("HTTPS_PROXY", c.proxy)
		t.Setenv("NO_PROXY", c.except)
		got := "direct"
		if u, err := Proxy(new(config.Party)).URL(c.server); u != nil {
			got = u.String()
		} else if err != nil && !strings.Contains(err.Error(), "s3cret") {
			got = "error"
		}
		if got != c.want {
			t.Errorf("%+v: %s", c, got)
		}
	}
	if Proxy(&config.Party{Proxy: config.Proxy{None: true}}).URL != nil {
		t.Error("proxy: none leaves a proxy")
	}
	if Proxy(&config.Party{Proxy: config.Proxy{URL: new(url.URL)}}).Optional {
		t.Error("a configured proxy is optional")
	}
}

// A party can log in to an operator-mode server with a .creds file, and picks up a replaced file
// when it reconnects.
func TestCredsLogIn(t *testing.T) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	text := func(s string, err error) string { t.Helper(); check(err); return s }
	key := func(k nkeys.KeyPair, err error) (nkeys.KeyPair, string) { check(err); return k, text(k.PublicKey()) }
	operator, operatorID := key(nkeys.CreateOperator())
	account, accountID := key(nkeys.CreateAccount())
	_, systemID := key(nkeys.CreateAccount())
	dir := t.TempDir()
	conf, file := filepath.Join(dir, "nats.conf"), filepath.Join(dir, "alice.creds")
	check(os.WriteFile(conf, fmt.Appendf(nil, `listen: "127.0.0.1:-1", jetstream: {store_dir: %q, sync_interval: always}
		operator: %q, system_account: %q, resolver: MEMORY, resolver_preload: {%[3]s: %q, %s: %q}`,
		dir, text(jwt.NewOperatorClaims(operatorID).Encode(operator)),
		systemID, text(jwt.NewAccountClaims(systemID).Encode(operator)),
		accountID, text(jwt.NewAccountClaims(accountID).Encode(operator))), 0o600))
	server, err := natsserver.StartFile(conf, zerolog.Nop())
	check(err)
	defer server.Shutdown()
	issue := func() string {
		user, userID := key(nkeys.CreateUser())
		seed, err := user.Seed()
		check(err)
		creds, err := jwt.FormatUserConfig(text(jwt.NewUserClaims(userID).Encode(account)), seed)
		check(err)
		check(os.WriteFile(file, creds, 0o600))
		return userID
	}
	id, err := config.NewIdentity("alice", config.Member, rand.Reader)
	check(err)
	dial := func(p config.Party) *jet.Conn {
		p.Name = id.Name
		credentials, err := Credentials(&p, id)
		check(err)
		nc, err := jet.Dial(t.Context(), []string{server.URL()}, credentials)
		check(err)
		t.Cleanup(nc.Close)
		return nc
	}
	issue()
	for _, p := range []config.Party{{Creds: file}, {JWT: file}, {SharedAccount: true}} {
		t.Setenv("NATS_CREDS", file)
		nc := dial(p)
		user, again := issue(), nc.StatusChanged(nats.CONNECTED)
		check(nc.ForceReconnect())
		<-again
		reply, err := nc.RequestWithContext(t.Context(), jet.AskServer, nil)
		if check(err); !strings.Contains(string(reply.Data), user) {
			t.Errorf("logged in as %s, want %s", reply.Data, user)
		}
	}
	// A JWT for the identity's key is not secret, so its file may be world-readable.
	check(os.WriteFile(file, []byte(text(jwt.NewUserClaims(id.Public().NKey).Encode(account))), 0o600))
	check(os.Chmod(file, 0o644))
	dial(config.Party{JWT: file})
}

// Files saved on Windows may start with a byte order mark, which ends up in the middle of a
// concatenated certificate bundle.
func TestReadRoots(t *testing.T) {
	var want, got [2]string
	for i := range want {
		ca, _, err := certificate.Development([]string{"localhost"}, time.Now())
		if err != nil {
			t.Fatal(err)
		}
		want[i], got[i] = string(ca), "\ufeff"+strings.ReplaceAll(string(ca), "\n", "\r\n")
	}
	pool := func(pem []byte) *x509.CertPool {
		roots := x509.NewCertPool()
		roots.AppendCertsFromPEM(pem)
		return roots
	}
	path := filepath.Join(t.TempDir(), "roots.pem")
	read := func(text string) ([]byte, error) {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return ReadRoots(path)
	}
	if pem, err := read(got[0] + got[1]); err != nil || !pool(pem).Equal(pool([]byte(want[0]+want[1]))) {
		t.Errorf("the bundle lacks a certificate: %v", err)
	}
	for _, text := range []string{"", "\x30\x82\x01", "\xff\xfe-\x00-\x00"} {
		if _, err := read(text); err == nil || !strings.Contains(err.Error(), path) {
			t.Errorf("%q: %v", text, err)
		}
	}
}

package trial_test

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/partytest/long"
)

// write creates a file readable only by its owner and returns its path.
func write(t *testing.T, path, text string) string {
	clitest.Check(t, os.MkdirAll(filepath.Dir(path), 0o700))
	clitest.Check(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

// certificates holds the file paths of a self-signed localhost certificate, usable by a server or a
// client.
type certificates struct{ ca, cert, key string }

func newCertificates(t *testing.T) certificates {
	public, private, err := ed25519.GenerateKey(rand.Reader)
	clitest.Check(t, err)
	template := &x509.Certificate{DNSNames: []string{"localhost"}, NotAfter: time.Now().AddDate(1, 0, 0),
		Subject: pkix.Name{CommonName: "test"}, NotBefore: time.Now().Add(-time.Hour)}
	cert, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	clitest.Check(t, err)
	key, err := x509.MarshalPKCS8PrivateKey(private)
	clitest.Check(t, err)
	dir := t.TempDir()
	file := func(name, kind string, der []byte) string {
		return write(t, filepath.Join(dir, name), string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})))
	}
	return certificates{file("ca.pem", "CERTIFICATE", cert), file("cert.pem", "CERTIFICATE", cert),
		file("key.pem", "PRIVATE KEY", key)}
}

// settings returns a server's tls block.
func (c certificates) settings(more string) string {
	return fmt.Sprintf("tls {ca_file: %q, cert_file: %q, key_file: %q, timeout: 20, %s}\n", c.ca, c.cert, c.key, more)
}

func useLocalhost(t *testing.T) {
	t.Setenv("NATS_URL", strings.Replace(os.Getenv("NATS_URL"), "127.0.0.1", "localhost", 1))
}

func TestClientCertificates(t *testing.T) {
	long.Gate(t)
	own, other := newCertificates(t), newCertificates(t)
	for name, settings := range map[string]string{
		"verify":    own.settings("verify: true"),
		"TLS first": own.settings("verify: true, handshake_first: true"),
		"mapped":    own.settings("verify_and_map: true") + "authorization {users: [{user: localhost}]}",
	} {
		t.Run(name, func(t *testing.T) {
			serveStock(t, 1, settings)
			useLocalhost(t)
			t.Setenv("NATS_CA", own.ca)
			use := func(cert, key string) {
				t.Setenv("NATS_CERT", cert)
				t.Setenv("NATS_KEY", key)
			}
			for _, c := range []struct{ cert, key, cause string }{
				{"", "", "requires a client certificate"},
				{own.cert, "", "only NATS_CERT is set"},
				{own.cert, other.key, "does not match"},
				{own.key, own.cert, "swapped"},
				{"elsewhere/cert.pem", own.key, "absolute path"},
				{other.cert, other.key, "refuses the client certificate"},
			} {
				use(c.cert, c.key)
				wantRefusal(t, setUp(t, "trial"), c.cause)
			}
			use(own.cert, own.key)
			if _, warnings := mustSetUp(t); warnings != "" {
				t.Error(warnings)
			}
			if got := clitest.Run(t, "doctor", "-c", "trial/bob"); got.Status != cli.StatusOK || got.Stderr != "" {
				t.Errorf("%+v", got)
			}

			use(other.cert, other.key)
			text, err := os.ReadFile("trial/alice/config.yaml")
			clitest.Check(t, err)
			write(t, "trial/alice/config.yaml", fmt.Sprintf("%scert_file: %q\nkey_file: %q\n", text, own.cert, own.key))
			got := clitest.Run(t, "party", "-c", "trial/alice", "--dry-run")
			if got.Status != cli.StatusOK || strings.Count(got.Stderr, "ignoring NATS_CERT and NATS_KEY") != 1 {
				t.Errorf("%+v", got)
			}
		})
	}
}

func TestCAImpliesTLS(t *testing.T) {
	servers := serveStock(t, 1, "authorization {token: secret}")
	t.Setenv("NATS_TOKEN", "secret")
	wantRefusal(t, setUp(t, "trial", "--ca", newCertificates(t).ca), "turns on TLS")
	if varz, err := servers[0].Varz(nil); err != nil || varz.JetStream.Stats.API.Total != 0 {
		t.Errorf("the server was used without TLS: %v", err)
	}
}

// As with other NATS clients, NATS_URL may end in a comma, and one tls:// address enables TLS for
// all addresses.
func TestListOfAddresses(t *testing.T) {
	serveStock(t, 1, "")
	address := strings.TrimPrefix(os.Getenv("NATS_URL"), "nats://")
	t.Setenv("NATS_URL", address+",tls://"+address+",")
	if got := setUp(t, "trial"); strings.Count(got.Stderr, "connect to tls://"+address) != 2 {
		t.Errorf("%+v", got)
	}
}

func TestContext(t *testing.T) {
	long.Gate(t)
	c := newCertificates(t)
	serveStock(t, 1, c.settings("verify: true")+"authorization {user: team, password: pass-4711}")
	useLocalhost(t)
	home, url := filepath.Dir(c.ca), os.Getenv("NATS_URL")
	write(t, home+"/.config/nats/context/team.json", fmt.Sprintf(`{"url": %q, "user": "team", "password": "pass-4711",
		"ca": "~/ca.pem", "cert": "file://$HOME/cert.pem", "key": %q, "inbox_prefix": "team"}`, url, c.key))
	t.Setenv("HOME", home)
	t.Setenv("NATS_URL", "")
	t.Setenv("NATS_CONTEXT", "teem")
	wantRefusal(t, setUp(t, "trial"), "teem.json")
	t.Setenv("NATS_CONTEXT", "team")
	p, warnings := mustSetUp(t)
	if want := strings.Replace(url, "nats:", "tls:", 1); !slices.Equal(p.Servers, []string{want}) ||
		p.InboxPrefix != "team" || warnings != "" {
		t.Errorf("%q, %q, %s", p.Servers, p.InboxPrefix, warnings)
	}
	runBanks(t)
	clitest.MustRun(t, "demo", "--teardown", p.Log)
}

func TestOneAddressOfACluster(t *testing.T) {
	long.Gate(t)
	servers := serveStock(t, 3, "")
	if p, warnings := mustSetUp(t); len(p.Servers) != 3 || warnings != "" {
		t.Fatalf("%q, %s", p.Servers, warnings)
	}
	servers[0].Shutdown()
	open(t, "alice")
	if long.Enabled() {
		runBanks(t)
	}
}

// The test uses 0.0.0.0 because it reaches this machine but is not a loopback address.
func TestAdvertisedAddressNeedsTLS(t *testing.T) {
	long.Gate(t)
	serveStock(t, 3, fmt.Sprintf("client_advertise: '0.0.0.0:%d'", clitest.FreePorts(t, 1)))
	if p, warnings := mustSetUp(t); len(p.Servers) != 1 || !strings.Contains(warnings, "needs tls://") {
		t.Errorf("%q, %s", p.Servers, warnings)
	}
}

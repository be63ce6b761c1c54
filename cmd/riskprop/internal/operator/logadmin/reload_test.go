package logadmin_test

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"riskprop/bus/certificate"
	"riskprop/cmd/riskprop/internal/cli"
)

// issueCertificates writes a new CA certificate and server key pair, issued at begin.
func (s folder) issueCertificates(begin time.Time) {
	t := s.t
	t.Helper()
	ca, pairs, err := certificate.Development([]string{"127.0.0.1"}, begin)
	if err != nil {
		t.Fatal(err)
	}
	for name, data := range map[string][]byte{"ca": ca, "nats-1": pairs[0].Cert, "nats-1-key": pairs[0].Key} {
		if err := os.WriteFile(s.path("servers/"+name+".pem"), data, 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// On SIGHUP the server loads its new certificate, and parties stay connected. An expired
// certificate is rejected at startup and on reload; a failed reload leaves the server running. The
// test is not parallel because it signals its own process.
func TestCertificateRenewal(t *testing.T) {
	s := newConsortium(t, 1)
	expired := time.Now().AddDate(-2, 0, 0)
	s.issueCertificates(expired)
	if got := s.run("server", "--config=servers/nats-1.conf"); got.Status != cli.StatusFailed || !strings.Contains(got.Stderr, "unusable certificate: it expired at ") {
		t.Errorf("a server with an expired certificate: %+v", got)
	}
	s.issueCertificates(time.Now().AddDate(-1, 0, 10))
	server := s.startCommand("server", "--config=servers/nats-1.conf")
	server.waitFor("warning: the certificate for clients: it expires at ")
	server.waitFor("Ready on ")
	s.mustRun("log", "create", "--config=operator.yaml")
	alice := s.openAs("alice")
	self, err := os.FindProcess(os.Getpid())
	if err != nil {
		t.Fatal(err)
	}
	hangup := func() {
		if err := self.Signal(syscall.SIGHUP); err != nil {
			t.Fatal(err)
		}
	}
	write := func(round int) {
		if err := alice.Append(t.Context(), fmt.Sprintf("risk.s.keygen.%d.all.alice.head", round), []byte("x")); err != nil {
			t.Error(err)
		}
	}

	s.issueCertificates(time.Now())
	hangup()
	server.waitFor("Reloaded " + s.path("servers/nats-1.conf") + " and the certificates.")
	write(0)
	s.openAs("alice") // this connection trusts only the new CA
	authority, err := os.ReadFile(s.path("servers/ca.pem"))
	if err != nil {
		t.Fatal(err)
	}

	s.issueCertificates(expired)
	hangup()
	server.waitFor("reload failed, keeping the previous configuration: " + s.path("servers/nats-1.conf") +
		": the certificate for clients: unusable certificate: it expired at ")
	s.write("servers/ca.pem", string(authority))
	write(1)
	s.openAs("alice")
}

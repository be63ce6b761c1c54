package natsserver_test

import (
	"crypto/tls"
	"errors"
	"io"
	"net"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go"

	"riskprop/bus/certificate"
	"riskprop/bus/jet"
	"riskprop/bus/natsserver"
	"riskprop/bus/serverconf/servertest"
	"riskprop/party/partytest/long"
)

// dial connects as the named party. The connection is closed when the test ends.
func dial(t *testing.T, s *servertest.Site, name string) *jet.Conn {
	t.Helper()
	nc, err := jet.Dial(t.Context(), s.URLs(), s.Credentials(name))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(nc.Close)
	return nc
}

// serial returns the serial number of the certificate that the server presented to nc.
func serial(t *testing.T, nc *jet.Conn) string {
	t.Helper()
	if !nc.IsConnected() { // takes the lock; TLSConnectionState checks the status without it
		t.Fatal("not connected")
	}
	state, err := nc.TLSConnectionState()
	if err != nil {
		t.Fatal(err)
	}
	return state.PeerCertificates[0].SerialNumber.String()
}

// Reload installs a new certificate without disconnecting clients, even if it comes from a
// different CA. A client picks up the new CA when it reconnects. If the certificate file is
// invalid, the server keeps its current certificate.
func TestCertificatesAreRenewed(t *testing.T) {
	t.Parallel()
	s := servertest.New(t, 1, true, "alice")
	server := s.Start(t, 0)
	alice := dial(t, s, "alice")
	before := serial(t, alice)
	s.Certify(t)
	if err := server.Reload(s.Write(t, 0)); err != nil {
		t.Fatal(err)
	}
	renewed := serial(t, dial(t, s, "alice"))
	if renewed == before {
		t.Error("the server shows the old certificate")
	}
	if err := alice.Flush(); err != nil || alice.Stats().Reconnects != 0 || serial(t, alice) != before {
		t.Errorf("the client did not stay connected: %v", err)
	}
	again := alice.StatusChanged(nats.CONNECTED)
	if err := alice.ForceReconnect(); err != nil {
		t.Fatal(err)
	}
	<-again
	if serial(t, alice) != renewed {
		t.Error("the client has not seen the new certificate")
	}

	if err := os.WriteFile(s.Config.Servers[0].Cert, []byte("x"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := server.Reload(s.Write(t, 0)); !errors.Is(err, natsserver.ErrConfig) {
		t.Errorf("Reload without a certificate = %v", err)
	}
	if serial(t, dial(t, s, "alice")) != renewed {
		t.Error("the server does not go on as before")
	}
}

// Reloading a truncated configuration file must neither admit unauthenticated clients nor
// disconnect existing ones.
func TestReloadRejectsTruncatedConfiguration(t *testing.T) {
	t.Parallel()
	s := servertest.New(t, 1, true, "alice")
	server := s.Start(t, 0)
	alice := dial(t, s, "alice")
	path := s.Write(t, 0)
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	before, _, _ := strings.Cut(string(text), "accounts: {")
	if err := os.WriteFile(path, []byte(before), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := server.Reload(path); !errors.Is(err, natsserver.ErrConfig) {
		t.Errorf("Reload without accounts = %v", err)
	}
	if nc, err := nats.Connect(server.URL(), nats.RootCAs(s.Config.CA)); err == nil {
		nc.Close()
		t.Error("a client without a key was admitted")
	}
	if err := alice.Flush(); err != nil || alice.Stats().Reconnects != 0 {
		t.Errorf("alice did not stay connected: %v", err)
	}
}

// One member joins and another leaves while the servers are running. The remaining member stays
// connected, even though the reload also replaces the route secret and the certificates.
func TestMembersChange(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	s := servertest.New(t, 3, true, "bob", "alice")
	s.StartAll(t)
	alice, bob := dial(t, s, "alice"), dial(t, s, "bob")
	log := s.Open(t, "bob")
	gone := bob.StatusChanged(nats.RECONNECTING, nats.CLOSED)
	s.Config.Members = s.Config.Members[1:]
	s.Join(t, "charlie")
	s.Config.RouteSecret = strings.Repeat("x", 32)
	s.Certify(t)
	for i, server := range s.Servers {
		if err := server.Reload(s.Write(t, i)); err != nil {
			t.Fatal(err)
		}
	}
	<-gone
	if _, err := jet.Dial(t.Context(), s.URLs(), s.Credentials("bob")); !errors.Is(err, jet.ErrNotAdmitted) {
		t.Errorf("Dial of a member that has left = %v", err)
	}
	for outage, _ := log.Outage(); !errors.Is(outage.Err, jet.ErrNotAdmitted); outage, _ = log.Outage() {
		if t.Context().Err() != nil {
			t.Fatalf("a party of that member is told %v, want ErrNotAdmitted", outage.Err)
		}
		time.Sleep(10 * time.Millisecond)
	}
	if err := jet.Prepare(t.Context(), dial(t, s, servertest.Operator), s.Log()); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"alice", "charlie"} {
		race(t, []*jet.Log{s.Open(t, name)}, name, 1, 3)
	}
	s.Settle(t)
	if err := alice.Flush(); err != nil || alice.Stats().Reconnects != 0 {
		t.Errorf("alice did not stay connected: %v", err)
	}
}

// The route port accepts only the cluster's own route certificates. A certificate from the
// client-facing CA or from another consortium fails the TLS handshake, so knowing the route secret
// would not help.
func TestRoutesRejectForeignCertificates(t *testing.T) {
	t.Parallel()
	s := servertest.New(t, 3, true, "alice")
	s.Start(t, 0)
	host := s.Config.Servers[0].Host
	foreign, err := certificate.Routes([]string{host}, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	other, err := tls.X509KeyPair(foreign[0], foreign[0])
	if err != nil {
		t.Fatal(err)
	}
	load := func(cert, key string) tls.Certificate {
		pair, err := tls.LoadX509KeyPair(cert, key)
		if err != nil {
			t.Fatal(err)
		}
		return pair
	}
	second := s.Config.Servers[1]
	for name, c := range map[string]struct {
		certificate tls.Certificate
		admitted    bool
	}{
		"a server":              {load(second.RouteCert, second.RouteCert), true},
		"a server, for clients": {load(second.Cert, second.Key), false},
		"another consortium":    {other, false},
		"nobody":                {tls.Certificate{}, false},
	} {
		conn, err := tls.Dial("tcp", net.JoinHostPort(host, strconv.Itoa(s.Config.Servers[0].RoutePort)),
			&tls.Config{Certificates: []tls.Certificate{c.certificate}, InsecureSkipVerify: true})
		if err != nil {
			t.Fatal(err)
		}
		greeting := make([]byte, len("INFO"))
		_, err = io.ReadFull(conn, greeting) // fails if the server has refused the certificate
		conn.Close()
		if admitted := err == nil && string(greeting) == "INFO"; admitted != c.admitted {
			t.Errorf("with a certificate of %s: %q, %v", name, greeting, err)
		}
	}
}

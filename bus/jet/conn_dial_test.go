package jet_test

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go"

	"riskprop/bus"
	"riskprop/bus/certificate"
	"riskprop/bus/jet"
	"riskprop/bus/serverconf/servertest"
)

// serveTCP listens on a loopback port, passes each connection to handle, and returns the listener's
// address.
func serveTCP(t *testing.T, handle func(net.Conn)) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			go func() {
				defer conn.Close()
				handle(conn)
			}()
		}
	}()
	return l.Addr().String()
}

// newCertificate returns a new CA in PEM, and its certificate for 127.0.0.1, valid from begin.
func newCertificate(t *testing.T, begin time.Time) ([]byte, tls.Certificate) {
	t.Helper()
	ca, certificates, err := certificate.Development([]string{"127.0.0.1"}, begin)
	if err != nil {
		t.Fatal(err)
	}
	pair, err := tls.X509KeyPair(certificates[0].Cert, certificates[0].Key)
	if err != nil {
		t.Fatal(err)
	}
	return ca, pair
}

// Dial's error names each server and explains why connecting to it failed.
func TestDialExplainsErrors(t *testing.T) {
	t.Parallel()
	s := servertest.New(t, 1, true, "alice")
	s.StartAll(t)
	plain := servertest.New(t, 1, false, "alice")
	plain.StartAll(t)
	url := s.URLs()[0]
	otherCA, pair := newCertificate(t, time.Now())
	old := "tls://" + serveTCP(t, func(conn net.Conn) { // speaks the NATS protocol with TLS 1.2
		fmt.Fprint(conn, `INFO {"tls_required":true,"headers":true,"max_payload":1000,"nonce":"x"}`+"\r\n")
		_ = tls.Server(conn, &tls.Config{Certificates: []tls.Certificate{pair},
			MaxVersion: tls.VersionTLS12}).Handshake()
	})
	http := "tls://" + serveTCP(t, func(conn net.Conn) { fmt.Fprint(conn, "HTTP/1.1 400 Bad Request\r\n\r\n") })
	mute := "tls://" + serveTCP(t, func(conn net.Conn) { _, _ = io.Copy(io.Discard, conn) })
	hangsUp := "tls://" + serveTCP(t, func(net.Conn) {})
	closed := "tls://" + unusedAddress(t).String()

	alice := s.Credentials("alice")
	wrongCA, badCA, unknown, broken := alice, alice, alice, alice
	wrongCA.CA = func() ([]byte, error) { return otherCA, nil }
	badCA.CA = func() ([]byte, error) { return []byte("x"), nil }
	unknown.NKey, unknown.Sign = s.Credentials("nobody").NKey, s.Credentials("nobody").Sign
	errSign := errors.New("the key is gone")
	broken.Sign = func([]byte) ([]byte, error) { return nil, errSign }
	for name, c := range map[string]struct {
		credentials jet.Credentials
		server      string
		want        error
	}{
		"another CA":          {wrongCA, url, jet.ErrCertificate},
		"another host name":   {alice, strings.Replace(url, "127.0.0.1", "localhost", 1), jet.ErrCertificate},
		"unknown key":         {unknown, url, jet.ErrNotAdmitted},
		"nobody there":        {alice, closed, jet.ErrUnreachable},
		"no such host":        {alice, "tls://host..invalid:4222", jet.ErrUnreachable}, // fails without a DNS query
		"it hangs up":         {alice, hangsUp, jet.ErrUnreachable},
		"it says nothing":     {alice, mute, jet.ErrUnreachable},
		"it has no TLS":       {alice, strings.Replace(plain.URLs()[0], "nats:", "tls:", 1), jet.ErrNoTLS},
		"TLS, and another CA": {wrongCA, strings.Replace(url, "tls:", "nats:", 1), jet.ErrCertificate},
		"it has an old TLS":   {alice, old, jet.ErrNoTLS},
		"another protocol":    {alice, http, jet.ErrNoTLS},
		"the key cannot sign": {broken, url, errSign},
		"the system's roots": {jet.Credentials{Name: "alice", NKey: alice.NKey, Sign: alice.Sign}, url,
			jet.ErrCertificate},
		"no address":           {alice, "tls://:4222", bus.ErrInvalid},
		"no port":              {alice, "tls://127.0.0.1", bus.ErrInvalid},
		"a path":               {alice, "tls://127.0.0.1:4222/x", bus.ErrInvalid},
		"a password":           {alice, "tls://a:b@127.0.0.1:4222", bus.ErrInvalid},
		"another scheme":       {alice, "ws://127.0.0.1:4222", bus.ErrInvalid},
		"no TLS on the net":    {alice, "nats://192.0.2.1:4222", bus.ErrInvalid},
		"no TLS by name":       {alice, "nats://example.com:4222", bus.ErrInvalid},
		"no URL":               {alice, "127.0.0.1:4222", bus.ErrInvalid},
		"no name":              {jet.Credentials{NKey: alice.NKey, Sign: alice.Sign}, url, bus.ErrInvalid},
		"no certificate in CA": {badCA, url, bus.ErrInvalid},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			nc, err := jet.Dial(t.Context(), []string{c.server}, c.credentials)
			if err == nil {
				nc.Close()
			}
			if !errors.Is(err, c.want) ||
				(c.want != bus.ErrInvalid && !strings.Contains(err.Error(), "alice cannot connect to "+c.server)) {
				t.Errorf("Dial = %v, want %v and the server's address", err, c.want)
			}
			if c.want == jet.ErrCertificate && strings.Contains(err.Error(), "invite --ca") != (c.credentials.CA == nil) {
				t.Errorf("Dial = %v, want advice on invite --ca exactly if no CA is configured", err)
			}
		})
	}
	if _, err := jet.Dial(t.Context(), nil, alice); !errors.Is(err, bus.ErrInvalid) {
		t.Errorf("Dial of no server = %v", err)
	}
	if _, err := jet.Dial(t.Context(), []string{url, plain.URLs()[0]}, alice); !errors.Is(err, bus.ErrInvalid) {
		t.Errorf("Dial with and without TLS = %v", err)
	}
	nc, err := jet.Dial(t.Context(), []string{strings.Replace(url, "tls:", "nats:", 1)}, alice)
	if err != nil {
		t.Fatalf("Dial of a server that asks for TLS = %v", err)
	}
	if state, err := nc.TLSConnectionState(); err != nil || state.Version != tls.VersionTLS13 {
		t.Errorf("TLS is of version %x, %v", state.Version, err)
	}
	nc.Close()
	// Dial skips servers that it cannot use. If none is left, the error names each of them.
	if nc, err = jet.Dial(t.Context(), []string{closed, http, url}, alice); err != nil {
		t.Fatal(err)
	}
	nc.Close()
	_, err = jet.Dial(t.Context(), []string{closed, url}, unknown)
	if !errors.Is(err, jet.ErrUnreachable) || !errors.Is(err, jet.ErrNotAdmitted) {
		t.Errorf("Dial = %v, want both reasons", err)
	}
}

// CertificateEnd returns the expiry time even if the certificate has expired and the handshake
// fails.
func TestCertificateEnd(t *testing.T) {
	t.Parallel()
	begin := time.Now().AddDate(-2, 0, 0).Truncate(time.Second)
	ca, pair := newCertificate(t, begin)
	server := "tls://" + serveTCP(t, func(conn net.Conn) {
		fmt.Fprint(conn, `INFO {"tls_required":true,"headers":true,"max_payload":1000,"nonce":"x"}`+"\r\n")
		_ = tls.Server(conn, &tls.Config{Certificates: []tls.Certificate{pair}}).Handshake()
	})
	alice := servertest.New(t, 1, false, "alice").Credentials("alice")
	alice.CA = func() ([]byte, error) { return ca, nil }
	if end, err := jet.CertificateEnd(t.Context(), server, alice); err != nil || !end.Equal(begin.AddDate(1, 0, 0)) {
		t.Errorf("CertificateEnd = %v, %v", end, err)
	}
}

// Cancelling the context aborts Dial, even if a server is unresponsive, but does not close an
// established connection.
func TestDialContext(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(t.Context())
	mute := "tls://" + serveTCP(t, func(conn net.Conn) {
		cancel()
		_, _ = io.Copy(io.Discard, conn)
	})
	s := servertest.New(t, 1, true, "alice")
	s.StartAll(t)
	alice := s.Credentials("alice")
	if _, err := jet.Dial(ctx, []string{mute, s.URLs()[0]}, alice); !errors.Is(err, context.Canceled) {
		t.Errorf("Dial = %v, want the context's error", err)
	}
	if _, err := jet.Dial(ctx, s.URLs(), alice); !errors.Is(err, context.Canceled) {
		t.Errorf("Dial = %v, want the context's error", err)
	}
	ctx, cancel = context.WithCancel(t.Context())
	nc, err := jet.Dial(ctx, s.URLs(), alice)
	if err != nil {
		t.Fatal(err)
	}
	defer nc.Close()
	cancel()
	cfg := jet.Config{Stream: servertest.Stream, Party: "alice", APIPrefix: jet.MemberAPIPrefix}
	log, err := jet.New(t.Context(), nc, cfg)
	if err != nil {
		t.Fatal(err)
	}
	if err := log.Append(t.Context(), "risk.s.p.1.all.alice.head", []byte("x")); err != nil {
		t.Errorf("Append = %v", err)
	}
}

// When its server stops, a connection fails over to another configured server, even one that is not
// advertised.
func TestDialFindsAnotherServer(t *testing.T) {
	t.Parallel()
	s := servertest.New(t, 3, true, "alice")
	s.Start(t, 0)
	s.Start(t, 1)
	reported := make(chan error, 10)
	nc, err := jet.Dial(t.Context(), s.URLs(), s.Credentials("alice"), func(err error) { reported <- err })
	if err != nil {
		t.Fatal(err)
	}
	defer nc.Close()
	if got := nc.ConnectedUrl(); got != s.URLs()[0] {
		t.Errorf("connected to %s, want the first of %v", got, s.URLs())
	}
	again := nc.StatusChanged(nats.CONNECTED)
	s.Servers[0].Shutdown()
	<-again
	if err := <-reported; err == nil {
		t.Error("the handler was called without an error")
	}
	if got := nc.ConnectedUrl(); got != s.URLs()[1] {
		t.Errorf("connected to %s, want the second of %v", got, s.URLs())
	}
	if err := nc.Flush(); err != nil {
		t.Error(err)
	}
}

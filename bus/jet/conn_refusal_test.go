package jet_test

import (
	"crypto/tls"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"riskprop/bus/jet"
	"riskprop/bus/serverconf/servertest"
)

// Dial reports connection resets as retryable, and does not report failures after the handshake as
// ErrNoTLS.
func TestDialInterrupted(t *testing.T) {
	t.Parallel()
	ca, pair := newCertificate(t, time.Now())
	secure := func(conn net.Conn, auth tls.ClientAuthType) net.Conn {
		return tls.Server(conn, &tls.Config{Certificates: []tls.Certificate{pair}, ClientAuth: auth})
	}
	const info = `INFO {"tls_required":true,"nonce":"x"}` + "\r\n"
	alice := servertest.New(t, 1, false, "alice").Credentials("alice")
	alice.CA = func() ([]byte, error) { return ca, nil }
	var dials sync.WaitGroup
	for name, c := range map[string]struct {
		serve func(net.Conn)
		retry bool
	}{
		"reset in the handshake": {func(conn net.Conn) { _, _ = conn.Read(make([]byte, 1)) }, true},
		"reset after it":         {func(conn net.Conn) { _, _ = secure(conn, tls.NoClientCert).Write(nil) }, true},
		"silence after it":       {func(conn net.Conn) { _, _ = io.Copy(io.Discard, secure(conn, tls.NoClientCert)) }, true},
		"alert after it": {func(conn net.Conn) {
			_, _ = secure(conn, tls.RequireAnyClientCert).Write(nil)
			_, _ = io.Copy(io.Discard, conn)
		}, false},
	} {
		for scheme, greeting := range map[string]string{"tls://": info, "wss://": ""} {
			server := scheme + serveTCP(t, func(conn net.Conn) {
				_ = conn.(*net.TCPConn).SetLinger(0)
				fmt.Fprint(conn, greeting)
				c.serve(conn)
			})
			dials.Go(func() {
				_, err := jet.Dial(t.Context(), []string{server}, alice)
				if err == nil || errors.Is(err, jet.ErrNoTLS) || errors.Is(err, jet.ErrUnreachable) != c.retry {
					t.Errorf("%s: %v", name, err)
				} else if greeting != "" && strings.Contains(err.Error(), "wss://") {
					t.Errorf("%s: a server that greets is taken for a WebSocket port: %v", name, err)
				}
			})
		}
	}
	dials.Wait()

	// The server rejects the login and disconnects before the client has finished writing.
	reset := make(chan struct{})
	server := "tls://" + serveTCP(t, func(conn net.Conn) {
		defer close(reset)
		fmt.Fprint(conn, info)
		fmt.Fprint(secure(conn, tls.NoClientCert), "-ERR 'Authorization Violation'\r\n")
		conn.Close()
	})
	alice.Sign = func(nonce []byte) ([]byte, error) { <-reset; return nonce, nil }
	if _, err := jet.Dial(t.Context(), []string{server}, alice); !errors.Is(err, jet.ErrNotAdmitted) {
		t.Errorf("early refusal: %v", err)
	}
}

func TestRefusedWebsocketLogin(t *testing.T) {
	t.Parallel()
	s, server, _ := startServer(t, "websocket")
	_, err := jet.Dial(t.Context(), []string{server}, s.Credentials("nobody"))
	if !errors.Is(err, jet.ErrNotAdmitted) || !strings.Contains(err.Error(), "WEBSOCKET") {
		t.Errorf("Dial = %v", err)
	}
}

// The server does not say why it rejects a JWT, so Dial checks the token's expiry itself.
func TestRefusedJWT(t *testing.T) {
	t.Parallel()
	s, server, _ := startServer(t, "greeting")
	for expires, named := range map[int64]bool{0: false, 1e9: true, 1e10: false} {
		alice := s.Credentials("alice")
		alice.JWT = func() (string, error) {
			return "eyJ0." + base64.RawURLEncoding.EncodeToString(fmt.Appendf(nil, `{"exp":%d}`, expires)) + ".sig", nil
		}
		_, err := jet.Dial(t.Context(), []string{server}, alice)
		p, ok := errors.AsType[*jet.Problem](err)
		if !ok || !errors.Is(err, jet.ErrNotAdmitted) || strings.Contains(p.Cause, "expired") != named {
			t.Errorf("exp %d: %v", expires, err)
		}
	}
}

// Dialling a WebSocket port with tls:// leaves both sides waiting. The error suggests wss://
// whichever side times out first.
func TestNATSOnTheWebsocketPort(t *testing.T) {
	t.Parallel()
	for first, timeout := range map[string]string{"server": `"2s"`, "client": `"1m"`} {
		t.Run(first, func(t *testing.T) {
			t.Parallel()
			s, at := servertest.New(t, 1, true, "alice"), unusedAddress(t)
			s.Config.Servers[0].WebsocketPort = at.Port
			s.Edit = strings.NewReplacer(`handshake_timeout: "5s"`, "handshake_timeout: "+timeout).Replace
			s.StartAll(t)
			_, err := jet.Dial(t.Context(), []string{"tls://" + at.String()}, s.Credentials("alice"))
			if !errors.Is(err, jet.ErrUnreachable) || !strings.Contains(err.Error(), "wss://") {
				t.Errorf("Dial = %v", err)
			}
		})
	}
}

// Probe reports a rejected proxy login even if a direct connection works, because repeated failures
// can lock the proxy account.
func TestProbeReportsBypassedProxy(t *testing.T) {
	t.Parallel()
	_, server, _ := startServer(t, "websocket")
	for reply, refused := range map[string]bool{"HTTP/1.1 407 No": true, "HTTP/1.1 503 Later": false} {
		proxy := fixedReplyProxy(t, reply)
		proxy.Optional = true
		route, err := jet.Probe(t.Context(), server, proxy)
		if err != nil || route.Proxy != "" || errors.Is(route.Bypassed, jet.ErrProxy) != refused {
			t.Errorf("%s: %+v, %v", reply, route, err)
		}
	}
}

func TestOutageNamesFailedReconnect(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{"greeting", "websocket"} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			s, server, address := startServer(t, kind)
			_, _, untrusted := startServer(t, kind)
			working, _ := tunnelTo(t, "http", address)
			misled, _ := tunnelTo(t, "http", untrusted)
			var proxy atomic.Pointer[jet.Proxy]
			proxy.Store(&working)
			alice := s.Credentials("alice")
			alice.Proxy.URL = func(server string) (*url.URL, error) { return proxy.Load().URL(server) }
			nc, err := jet.Dial(t.Context(), []string{server}, alice)
			if err != nil {
				t.Fatal(err)
			}
			defer nc.Close()
			log, err := jet.New(t.Context(), nc, jet.Config{Stream: servertest.Stream, Party: "alice", APIPrefix: jet.MemberAPIPrefix})
			if err != nil {
				t.Fatal(err)
			}
			await := func(want error) {
				tick, limit := time.Tick(10*time.Millisecond), time.After(20*time.Second)
				for outage, _ := log.Outage(); !errors.Is(outage.Err, want); outage, _ = log.Outage() {
					select {
					case <-tick:
					case <-limit:
						t.Fatalf("the outage is %v, want %v", outage.Err, want)
					}
				}
			}
			proxy.Store(new(proxyAt("http", serveTCP(t, func(net.Conn) {}))))
			if err := nc.ForceReconnect(); err != nil {
				t.Fatal(err)
			}
			await(jet.ErrUnreachable)
			proxy.Store(&misled)
			await(jet.ErrCertificate)
			proxy.Store(new(fixedReplyProxy(t, "HTTP/1.1 407 No")))
			await(jet.ErrProxy)
			proxy.Store(&working)
			await(nil)
		})
	}
}

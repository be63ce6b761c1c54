package jet_test

import (
	"bufio"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/nats-io/nats.go"

	"riskprop/bus/jet"
	"riskprop/bus/linktest"
	"riskprop/bus/serverconf/servertest"
	"riskprop/party/partytest/long"
)

const proxyPassword = "p@ss:/#word"

// unusedAddress returns an address on which nothing listens.
func unusedAddress(t *testing.T) *net.TCPAddr {
	t.Helper()
	port, err := linktest.FreePorts(1)
	if err != nil {
		t.Fatal(err)
	}
	return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: port}
}

// splice relays data between client and address until either side closes. It reads the client's
// data from r.
func splice(client net.Conn, r io.Reader, address string) {
	defer client.Close()
	server, err := net.Dial("tcp", address)
	if err != nil {
		return
	}
	go func() { _, _ = io.Copy(server, r); server.Close() }()
	_, _ = io.Copy(client, server)
}

func proxyAt(scheme, address string) jet.Proxy {
	u := &url.URL{Scheme: scheme, Host: address, User: url.UserPassword("alice", proxyPassword)}
	return jet.Proxy{URL: func(string) (*url.URL, error) { return u, nil }}
}

// tunnelTo starts a proxy that forwards every tunnel to address. It also returns a tunnel counter.
func tunnelTo(t *testing.T, scheme, address string) (jet.Proxy, *atomic.Int32) {
	tunnels := new(atomic.Int32)
	s := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r.Header.Set("Authorization", r.Header.Get("Proxy-Authorization"))
		if _, password, _ := r.BasicAuth(); password != proxyPassword {
			w.WriteHeader(http.StatusProxyAuthRequired)
		} else if conn, rw, err := http.NewResponseController(w).Hijack(); err == nil {
			tunnels.Add(1)
			fmt.Fprint(conn, "HTTP/1.1 200 OK\r\n\r\n")
			splice(conn, rw, address)
		}
	}))
	t.Cleanup(s.Close)
	proxy := proxyAt(scheme, s.Listener.Addr().String())
	if scheme == "http" {
		s.Start()
		return proxy, tunnels
	}
	s.StartTLS()
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.Certificate().Raw})
	proxy.CA = func() ([]byte, error) { return ca, nil }
	return proxy, tunnels
}

// fixedReplyProxy starts a proxy that answers every request with reply.
func fixedReplyProxy(t *testing.T, reply string) jet.Proxy {
	return proxyAt("http", serveTCP(t, func(conn net.Conn) {
		_, _ = http.ReadRequest(bufio.NewReader(conn))
		fmt.Fprint(conn, reply+"\r\n\r\n")
	}))
}

// startServer starts a server whose transport or handshake is selected by kind, and returns it with
// its URL and host:port.
func startServer(t *testing.T, kind string) (s *servertest.Site, server, address string) {
	s = servertest.New(t, 1, true, "alice")
	if kind == "websocket" {
		at := unusedAddress(t)
		s.Config.Servers[0].WebsocketPort = at.Port
		s.StartAll(t)
		return s, "wss://" + at.String() + "/nats", at.String()
	}
	if strings.HasPrefix(kind, "handshake_first") {
		s.Edit = func(text string) string { return strings.Replace(text, "tls: {", "tls: {"+kind, 1) }
	}
	s.StartAll(t)
	address = strings.TrimPrefix(s.URLs()[0], "tls://")
	if behind := address; kind == "late greeting" {
		address = serveTCP(t, func(conn net.Conn) {
			r := bufio.NewReader(conn)
			_, _ = r.Peek(1)
			splice(conn, r, behind)
		})
	}
	return s, "tls://" + address, address
}

// With each transport and proxy type, the client verifies the server's certificate and can
// reconnect after its renewal.
func TestRoutes(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	for kind, schemes := range map[string][]string{
		"greeting": {"http", "https"}, "websocket": {"", "http", "https"}, "late greeting": {""},
		"handshake_first: true": {"", "https"}, "handshake_first: auto": {""},
	} {
		for _, scheme := range schemes {
			t.Run(kind+" "+scheme, func(t *testing.T) {
				t.Parallel()
				s, server, address := startServer(t, kind)
				alice := s.Credentials("alice")
				var tunnels *atomic.Int32
				if scheme != "" {
					alice.Proxy, tunnels = tunnelTo(t, scheme, address)
				}
				nc, err := jet.Dial(t.Context(), []string{server}, alice)
				if err != nil {
					t.Fatal(err)
				}
				defer nc.Close()
				oldCA, again := s.CA, nc.StatusChanged(nats.CONNECTED)
				s.Certify(t)
				if err := errors.Join(s.Servers[0].Reload(s.Write(t, 0)), nc.ForceReconnect()); err != nil {
					t.Fatal(err)
				}
				<-again
				if tunnels != nil && tunnels.Load() < 2 {
					t.Error("a connection bypassed the proxy")
				}
				if end, err := jet.CertificateEnd(t.Context(), server, alice); err != nil || end.IsZero() {
					t.Errorf("CertificateEnd = %v, %v", end, err)
				}
				alice.CA = func() ([]byte, error) { return oldCA, nil }
				if _, err := jet.Dial(t.Context(), []string{server}, alice); !errors.Is(err, jet.ErrCertificate) {
					t.Errorf("Dial with the old CA = %v", err)
				}
			})
		}
	}
}

// Dial returns a descriptive error if a mandatory proxy is broken, and connects directly if the
// proxy is optional.
func TestBrokenProxies(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{"greeting", "websocket"} {
		s, server, address := startServer(t, kind)
		untrusted, _ := tunnelTo(t, "https", address)
		untrusted.CA = nil
		for name, c := range map[string]struct {
			proxy jet.Proxy
			want  error
		}{
			"407":         {fixedReplyProxy(t, "HTTP/1.1 407 "+proxyPassword), jet.ErrProxy},
			"403":         {fixedReplyProxy(t, "HTTP/1.0 403 No"), jet.ErrProxy},
			"503":         {fixedReplyProxy(t, "HTTP/1.1 503 Later"), jet.ErrUnreachable},
			"not HTTP":    {fixedReplyProxy(t, proxyPassword), jet.ErrProxy},
			"refused":     {proxyAt("http", unusedAddress(t).String()), jet.ErrUnreachable},
			"certificate": {untrusted, jet.ErrProxy},
			"malformed":   {jet.Proxy{URL: func(string) (*url.URL, error) { return nil, errors.New("malformed") }}, jet.ErrProxy},
		} {
			alice := s.Credentials("alice")
			alice.Proxy = c.proxy
			_, err := jet.Dial(t.Context(), []string{server}, alice)
			if !errors.Is(err, c.want) || !strings.Contains(err.Error(), name) || strings.Contains(err.Error(), proxyPassword) {
				t.Errorf("%s, %s: %v, want %v", kind, name, err, c.want)
			}
			alice.Proxy.Optional = true
			nc, err := jet.Dial(t.Context(), []string{server}, alice)
			if err != nil {
				t.Fatalf("%s, %s, optional: %v", kind, name, err)
			}
			nc.Close()
		}
	}
}

func TestOptionalProxy(t *testing.T) {
	t.Parallel()
	s, _, address := startServer(t, "greeting")
	alice, closed := s.Credentials("alice"), unusedAddress(t).String()
	alice.Proxy, _ = tunnelTo(t, "http", address)
	alice.Proxy.Optional = true
	for firewall, at := range map[string]string{
		"is open": address, "refuses": closed, "hangs up": serveTCP(t, func(net.Conn) {}),
		"drops packets": serveTCP(t, func(conn net.Conn) { _, _ = io.Copy(io.Discard, conn) }),
	} {
		if route, err := jet.Probe(t.Context(), "tls://"+at, alice.Proxy); err != nil || (route.Proxy == "") != (at == address) {
			t.Errorf("the firewall %s: proxy %q, %v", firewall, route.Proxy, err)
		}
	}
	alice.Proxy.URL = fixedReplyProxy(t, "HTTP/1.1 403 No").URL
	if _, err := jet.Dial(t.Context(), []string{"tls://" + closed}, alice); !errors.Is(err, jet.ErrUnreachable) {
		t.Errorf("a party would not wait for its server: %v", err)
	}
}

// A proxy can pass on the server's greeting in the same packet as its own reply.
func TestGreetingBehindProxyReply(t *testing.T) {
	t.Parallel()
	proxy := fixedReplyProxy(t, "HTTP/1.1 200 OK\r\n\r\nINFO {}")
	if _, err := jet.Probe(t.Context(), "tls://"+unusedAddress(t).String(), proxy); !errors.Is(err, jet.ErrNoTLS) {
		t.Errorf("Probe = %v, want the greeting to be read", err)
	}
}

func TestWebsocketPortAndPath(t *testing.T) {
	t.Parallel()
	asked := make(chan string, 2)
	web := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		asked <- r.URL.Path
		w.WriteHeader(http.StatusBadGateway)
	}))
	defer web.Close()
	alice := servertest.New(t, 1, false, "alice").Credentials("alice")
	alice.CA = func() ([]byte, error) {
		return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: web.Certificate().Raw}), nil
	}
	alice.Proxy = proxyAt("http", serveTCP(t, func(conn net.Conn) {
		if r, err := http.ReadRequest(bufio.NewReader(conn)); err == nil {
			asked <- r.Host
			fmt.Fprint(conn, "HTTP/1.1 200 OK\r\n\r\n")
			splice(conn, conn, web.Listener.Addr().String())
		}
	}))
	_, err := jet.Dial(t.Context(), []string{"wss://127.0.0.1/risk/nats"}, alice)
	if !errors.Is(err, jet.ErrUnreachable) || len(asked) != 2 || <-asked != "127.0.0.1:443" || <-asked != "/risk/nats" {
		t.Errorf("Dial = %v, or it asked for the wrong port or path", err)
	}
}

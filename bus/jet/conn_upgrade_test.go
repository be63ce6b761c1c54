package jet_test

import (
	"bufio"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"riskprop/bus/jet"
)

// fakeServer describes how a fake NATS server treats one connection.
type fakeServer struct {
	offer string      // "tls_required", "tls_available" or empty
	tls   *tls.Config // nil for a server without TLS
}

// serve greets a client, and returns how it logged in: "plain", "tls" or "refused".
func (s fakeServer) serve(conn net.Conn) string {
	fmt.Fprintf(conn, "INFO {%q:true,\"max_payload\":1000}\r\n", s.offer)
	r := bufio.NewReader(conn)
	how := "plain"
	if first, err := r.Peek(1); err == nil && first[0] != 'C' && s.tls != nil {
		conn = tls.Server(bufferedConn{conn, r}, s.tls)
		r, how = bufio.NewReader(conn), "tls"
	}
	if first, err := r.Peek(1); err != nil || first[0] != 'C' {
		return "refused"
	}
	if login, _ := r.ReadString('\n'); !strings.Contains(login, "secret") {
		return "anonymous"
	}
	_, _ = r.ReadString('\n') // PING
	fmt.Fprint(conn, "PONG\r\n")
	return how
}

type bufferedConn struct {
	net.Conn
	r io.Reader
}

func (c bufferedConn) Read(p []byte) (int, error) { return c.r.Read(p) }

// With a nats:// address, the login is sent over TLS 1.3 with a verified certificate as soon as any
// server has required TLS, also after a reconnect. No attempt costs an extra connection.
func TestPlainAddressUsesTLSIfRequired(t *testing.T) {
	t.Parallel()
	issue := func() ([]byte, *tls.Config) {
		ca, pair := newCertificate(t, time.Now())
		return ca, &tls.Config{Certificates: []tls.Certificate{pair}}
	}
	ca, trusted := issue()
	_, foreign := issue()
	outdated := trusted.Clone()
	outdated.MaxVersion = tls.VersionTLS12
	var (
		plain    = fakeServer{}
		optional = fakeServer{"tls_available", trusted}
		required = fakeServer{"tls_required", trusted}
		impostor = fakeServer{"tls_required", foreign}
		old      = fakeServer{"tls_required", outdated}
	)
	for name, c := range map[string]struct {
		servers []fakeServer // one for each connection
		want    string
	}{
		"never required":  {[]fakeServer{optional, plain, optional}, "plain plain plain"},
		"required first":  {[]fakeServer{required, impostor, old, plain, optional}, "tls refused refused refused tls"},
		"required later":  {[]fakeServer{plain, required, plain, optional}, "plain tls refused tls"},
		"bad certificate": {[]fakeServer{plain, impostor, old, required}, "plain refused refused tls"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var connections atomic.Int32
			logins := make([]chan string, len(c.servers))
			for i := range logins {
				logins[i] = make(chan string, 1)
			}
			address := serveTCP(t, func(conn net.Conn) {
				if i := int(connections.Add(1)) - 1; i < len(logins) {
					logins[i] <- c.servers[i].serve(conn)
				}
			})
			nc, err := jet.Dial(t.Context(), []string{"nats://" + address}, jet.Credentials{
				Name:   "a",
				Secret: func() (string, error) { return "secret", nil },
				CA:     func() ([]byte, error) { return ca, nil },
			})
			if err != nil {
				t.Fatal(err)
			}
			defer nc.Close()
			var got []string
			for _, login := range logins {
				got = append(got, <-login)
			}
			if strings.Join(got, " ") != c.want {
				t.Errorf("the logins were %q, want %s", got, c.want)
			}
		})
	}
}

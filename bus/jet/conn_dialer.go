package jet

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"syscall"

	"github.com/nats-io/nats.go"
)

// dialer opens network connections for the client library. Until the initial connection is
// established, cancelling the context passed to [Dial] closes those connections.
type dialer struct {
	scheme      string
	servers     []string // configured server URLs
	credentials Credentials

	mu   sync.Mutex
	ctx  context.Context // context passed to jet.Dial; nil after the initial connection succeeds
	stop []func() bool

	// The client library never dials concurrently, so these fields need no lock.
	last     link        // latest connection attempt
	config   *tls.Config // TLS settings for the server of last
	opened   bool        // tlsOption has opened last, and the client library has yet to dial
	plain    bool        // the client library has no TLS settings
	upgraded bool        // the client library has no TLS settings, but a server has required TLS

	verified atomic.Bool                      // the latest attempt negotiated TLS 1.3 with a valid certificate
	heard    atomic.Bool                      // the client library received data in the latest attempt
	failure  atomic.Pointer[error]            // why the latest reconnect failed before the server's INFO line
	offer    atomic.Pointer[certificateOffer] // reply to a client certificate request in the latest attempt, or nil
}

func (d *dialer) tlsConfig(roots *x509.CertPool) *tls.Config {
	return &tls.Config{
		MinVersion:           tls.VersionTLS13,
		RootCAs:              roots,
		GetClientCertificate: d.clientCertificate,
		VerifyConnection: func(tls.ConnectionState) error {
			d.verified.Store(true)
			return nil
		},
	}
}

// securingDialer wraps a dialer to tell nats.go to skip the TLS handshake if the dialer has already
// performed it.
type securingDialer struct {
	nats.CustomDialer
	inner *dialer
}

func (d securingDialer) SkipTLSHandshake() bool { return d.inner.last.tls != nil }

// tlsOption gives the client library the TLS settings for connecting to server. The library demands
// TLS if it has any such setting. For nats://, the option therefore opens the connection, and adds
// the settings only if the server's greeting requires TLS.
func (d *dialer) tlsOption(server string) nats.Option {
	return func(o *nats.Options) error {
		if d.scheme == "nats" {
			_, address, _ := parseServer(server) // already validated by Dial
			if err := d.open(address); err != nil {
				return err
			}
			d.opened = true
			d.plain = !d.last.greeted.info.TLSRequired
		}
		if !d.plain {
			o.Secure = true
			o.TLSConfig = d.tlsConfig(nil)
			o.RootCAsCB = d.credentials.roots
		}
		return nil
	}
}

// Dial implements nats.CustomDialer.
func (d *dialer) Dial(_, address string) (net.Conn, error) {
	if !d.opened {
		if err := d.open(address); err != nil {
			return nil, err
		}
	}
	d.opened = false
	l := &d.last
	// The library's settings cannot be changed for a reconnect. It would start TLS without the
	// configured CA if a server now requires TLS, and with every later server that offers it.
	if d.plain && (d.upgraded || l.greeted.info.TLSRequired) {
		if l.err = l.secure(d.config); l.err != nil {
			l.close()
			return nil, l.err
		}
		d.upgraded = true
	}
	conn := l.conn
	if l.greeted != nil {
		conn = unread(conn, l.greeted.line)
	}
	return drainedConn{conn, &d.heard}, nil
}

// open connects to address, and stores the attempt in d.last.
func (d *dialer) open(address string) error {
	d.mu.Lock()
	ctx := d.ctx
	d.mu.Unlock()
	if ctx == nil {
		ctx = context.Background()
	}
	d.last.close()
	d.last = link{}
	d.verified.Store(false)
	d.heard.Store(false)
	d.offer.Store(nil)
	// Discovered servers have not been validated by checkServers.
	if err := checkTransport(d.scheme, address, d.credentials.AllowNonTLS); err != nil {
		return err
	}
	roots, err := d.credentials.roots()
	if err != nil {
		return err
	}
	d.config = d.tlsConfig(roots)
	d.config.ServerName = certifiedName(address, d.servers)
	d.last = target{d.scheme, address, d.credentials.Proxy, d.config}.reach(ctx)
	if d.last.err != nil {
		return d.last.err
	}
	d.mu.Lock()
	if d.ctx != nil {
		d.stop = append(d.stop, context.AfterFunc(d.ctx, d.last.close))
	}
	d.mu.Unlock()
	if d.scheme == "nats" {
		d.last.err = d.last.greet()
	}
	if d.last.err != nil {
		d.last.close()
	}
	return d.last.err
}

// drainedConn ignores write errors caused by the server closing the connection, so that Read
// reports the failure instead. The client library writes CONNECT and PING separately, and would
// otherwise miss a refusal that arrives between them.
type drainedConn struct {
	net.Conn
	heard *atomic.Bool // set once Read has returned data
}

func (c drainedConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if n > 0 {
		c.heard.Store(true)
	}
	return n, err
}

func (c drainedConn) Write(p []byte) (int, error) {
	n, err := c.Conn.Write(p)
	if errors.Is(err, syscall.EPIPE) || errors.Is(err, syscall.ECONNRESET) {
		return len(p), nil
	}
	return n, err
}

// established marks the initial connection as complete. From then on, cancelling the context passed
// to [Dial] no longer closes connections.
func (d *dialer) established() {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, stop := range d.stop {
		stop()
	}
	d.ctx, d.stop = nil, nil
}

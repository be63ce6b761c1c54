package jet

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"github.com/nats-io/nats.go"

	"riskprop/bus"
)

// dialTimeout is the timeout for one step of connecting to a server, such as the TCP dial or the
// handshake.
const dialTimeout = 5 * time.Second

// These errors explain why Dial cannot use a server. Dial wraps them together with the client
// library's errors.
var (
	// ErrUnreachable means that the connection failed or the server did not respond.
	ErrUnreachable = errors.New("cannot reach the server: check that it is running and that the address is right")
	// ErrCertificate means that the server's certificate could not be verified.
	ErrCertificate = errors.New("cannot verify the server's certificate: " +
		"check that the configured CA issued it, that it names this host, and that it has not expired")
	// ErrNoTLS means that the server does not support the NATS protocol over TLS 1.3.
	ErrNoTLS = errors.New("the server does not speak the NATS protocol with TLS 1.3: " +
		"check that this is its address for clients")
	// ErrNotAdmitted means that the server refuses the party's login.
	ErrNotAdmitted = errors.New("not admitted: " +
		"check that the server's configuration was generated from this consortium")
	// ErrCrowded means that the party has reached its maximum number of connections.
	ErrCrowded = errors.New("this party has too many connections: " +
		"stop another copy of it, or a running doctor or status command")
)

// Credentials identify a party to the servers.
type Credentials struct {
	Name string                       // the party's name
	NKey string                       // public NKey of the NATS user, starting with "U"
	Sign func([]byte) ([]byte, error) // signs the server's challenge with the private key

	// These functions are called for each connection, so credentials can be renewed without a
	// restart.
	JWT    func() (string, error) // returns the user JWT for servers in operator mode; may be nil
	Secret func() (string, error) // returns a password or token to use instead of the key; may be nil
	Token  func() (string, error) // returns a token that accompanies the key, JWT or password; may be nil
	CA     func() ([]byte, error) // returns root certificates in PEM; if nil, the system roots are used

	// Certificate returns the client certificate when a server requests one. If the function is nil
	// or returns nil, no certificate is sent.
	Certificate func() (*tls.Certificate, error)

	User   string // user name if Secret returns a password; empty for a token
	Source string // file or variables that supplied the login; empty if the party's own key is used

	// SharedAccount means that all parties use the NATS account that holds the streams. In this
	// mode, if Source is empty and a server rejects the party's key, Dial retries anonymously.
	SharedAccount bool
	AllowNonTLS   bool // allow nats:// for non-loopback addresses
	Discover      bool // if only one server is configured, also reconnect to the servers it advertises

	InboxPrefix string // prefix of reply subjects; defaults to InboxPrefix(Name)

	Proxy Proxy // HTTP proxy used to reach the servers, if any
}

// Dial connects to the first of servers that admits the party. If the connection is lost later, it
// retries all of them indefinitely. Servers advertised by the cluster are ignored unless c.Discover
// is set. handlers are called for asynchronous errors.
//
// The addresses must all use the same scheme, tls://host:port or wss://host[:port][/path], and the
// servers must support TLS 1.3. Dial detects servers that expect the TLS handshake first. On the
// loopback interface, or with AllowNonTLS, nats://host:port is also allowed. It uses TLS only if a
// server requires it, and then for all later reconnects.
//
// The error says for each server why it cannot be used and what to do. Where the reason is known,
// the error wraps ErrUnreachable, ErrCertificate, ErrNoTLS, ErrNotAdmitted, ErrCrowded or ErrProxy.
// It wraps bus.ErrInvalid if servers or credentials are malformed.
func Dial(ctx context.Context, servers []string, c Credentials, handlers ...func(error)) (*nats.Conn, error) {
	if err := checkToken("party", c.Name); err != nil {
		return nil, err
	}
	scheme, err := checkServers(servers, c.AllowNonTLS)
	if err != nil {
		return nil, err
	}
	if _, err := c.roots(); err != nil {
		return nil, err
	}
	d := &dialer{ctx: ctx, scheme: scheme, servers: servers, credentials: c}
	options := append(options(c.Name, handlers...),
		nats.Timeout(dialTimeout),
		nats.SetCustomDialer(d),
		closeWhenIdle,
		nats.SkipHostLookup(), // the dialer or the proxy resolves host names
		nats.ReconnectErrHandler(func(_ *nats.Conn, err error) { d.failure.Store(new(d.explain(err))) }),
		nats.ReconnectHandler(func(*nats.Conn) { d.failure.Store(nil) }),
		nats.DontRandomize(),
		nats.IgnoreDiscoveredServers(),
		nats.CustomInboxPrefix(cmp.Or(c.InboxPrefix, InboxPrefix(c.Name))),
		nats.IgnoreAuthErrorAbort(), // a server being reconfigured may briefly reject the login
		func(o *nats.Options) error {
			o.CustomDialer = securingDialer{o.CustomDialer, d}
			return nil
		},
	)
	var errs []error
	for _, server := range servers {
		nc, err := c.connect(server, append(options, d.tlsOption(server)))
		discover := err == nil && c.Discover && len(servers) == 1 && InCluster(nc)
		if discover {
			nc, err = reconnectWithDiscovery(nc)
		}
		if err == nil {
			d.established()
			if discover { // SetServerPool would drop the discovered servers
				return nc, nil
			}
			if err := nc.SetServerPool(servers); err != nil {
				nc.Close()
				return nil, fmt.Errorf("use the servers %v: %w", servers, err)
			}
			return nc, nil
		}
		d.last.close() // nats.go leaves the connection open after a failed WebSocket upgrade
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		err = d.explain(cmp.Or(d.last.err, err)) // the library drops some dial errors
		errs = append(errs, fmt.Errorf("%s cannot connect to %s: %w", c.Name, server, err))
	}
	return nil, errors.Join(errs...)
}

// reconnectWithDiscovery replaces nc with a connection that discovers the cluster's other servers.
// Discovery is off for the first connection, because the client library would retry a rejected
// login on every server and report only the last error.
func reconnectWithDiscovery(nc *nats.Conn) (*nats.Conn, error) {
	nc.Close()
	options := nc.Opts
	options.IgnoreDiscoveredServers = false
	return options.Connect()
}

// CertificateEnd returns the expiry time of server's certificate, even if it has already expired.
func CertificateEnd(ctx context.Context, server string, c Credentials) (time.Time, error) {
	nc, err := Dial(ctx, []string{server}, c)
	var refused *tls.CertificateVerificationError
	if errors.As(err, &refused) && len(refused.UnverifiedCertificates) > 0 {
		return refused.UnverifiedCertificates[0].NotAfter, nil
	}
	if err != nil {
		return time.Time{}, err
	}
	defer nc.Close()
	state, err := nc.TLSConnectionState()
	if err != nil { // nats.go has no TLS state if the dialer performed the handshake
		if route, _ := Probe(ctx, server, c.Proxy); route.TLS != nil {
			state, err = *route.TLS, nil
		}
	}
	if err != nil {
		return time.Time{}, fmt.Errorf("the certificate of %s: %w", server, err)
	}
	return state.PeerCertificates[0].NotAfter, nil
}

// roots returns the configured root certificates, or nil if there are none. Package tls then uses
// its cached system roots.
func (c Credentials) roots() (*x509.CertPool, error) { return readRoots(c.CA) }

// noSystemRoots reports whether the system trusts no CA. It returns false on macOS and Windows,
// where the operating system verifies certificates.
func noSystemRoots() bool {
	roots, err := x509.SystemCertPool()
	return err == nil && roots.Equal(x509.NewCertPool())
}

// readRoots parses the PEM certificates that read returns. It returns nil if read is nil.
func readRoots(read func() ([]byte, error)) (*x509.CertPool, error) {
	if read == nil {
		return nil, nil
	}
	pem, err := read()
	if err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(pem) {
		return nil, fmt.Errorf("%w: the CA's PEM data contains no certificate", bus.ErrInvalid)
	}
	return roots, nil
}

// reconnectError returns why the latest attempt to reconnect failed, or nil.
func reconnectError(nc *nats.Conn) error {
	d, dialed := nc.Opts.CustomDialer.(securingDialer)
	if !dialed || nc.IsClosed() {
		return nil
	}
	// Prefer the error recorded by nats.go. It does not record failures that precede the server's
	// INFO line, so fall back to the error saved by the dialer.
	if err := nc.LastError(); err != nil {
		return d.inner.explain(err)
	}
	if err := d.inner.failure.Load(); err != nil {
		return *err
	}
	return nil
}

const caAdvice = "for a private CA, the operator must run riskprop invite --ca FILE " +
	"(without an invitation, set ca in the configuration)"

// explain adds the cause, if known, to the error from the latest connection attempt.
func (d *dialer) explain(err error) error {
	var certificate *tls.CertificateVerificationError
	var header tls.RecordHeaderError
	var op *net.OpError
	meaning := ErrUnreachable
	clientCertErr := d.certificateError(err)
	switch {
	case connectionLimitError(err) != nil:
		return connectionLimitError(err)
	case errors.Is(err, ErrUnreachable), errors.Is(err, ErrNoTLS), errors.Is(err, ErrProxy):
		return err
	case clientCertErr != nil:
		return clientCertErr
	// This error also occurs if the server behind a reverse proxy is down.
	case strings.Contains(err.Error(), "invalid websocket connection"):
		err = fmt.Errorf("%w: check the path, and that proxies pass WebSocket upgrades", err)
	case isLoginRefused(err):
		return d.credentials.explainRefusal(d.scheme, err)
	case d.scheme == "tls" && d.verified.Load() && !d.heard.Load() && isNetworkError(err):
		err = fmt.Errorf("%w: TLS works, but NATS does not answer: use wss:// if this is the WebSocket port", err)
	case errors.As(err, &certificate):
		meaning = ErrCertificate
		if d.credentials.CA == nil && noSystemRoots() {
			return problem("no CA is configured, and the system's trust store is empty",
				"install CA certificates or, "+caAdvice, meaning, err)
		}
		if d.credentials.CA == nil && errors.As(err, new(x509.UnknownAuthorityError)) {
			return problem("the server's certificate is signed by an unknown authority, and no CA is configured",
				caAdvice, meaning, err)
		}
	case errors.Is(err, nats.ErrSecureConnWanted), errors.Is(err, nats.ErrNoInfoReceived), errors.As(err, &header),
		errors.As(err, &op) && (op.Op == "remote error" || op.Op == "local error"): // TLS alerts
		if d.verified.Load() {
			return err
		}
		meaning = ErrNoTLS
	case errors.Is(err, nats.ErrNoServers), errors.Is(err, nats.ErrTimeout), isNetworkError(err):
	default:
		return err
	}
	return fmt.Errorf("%w (%w)", meaning, err)
}

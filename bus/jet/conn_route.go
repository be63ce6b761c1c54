package jet

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/url"
	"time"
)

// headStart is how long raceRoutes waits for the preferred route (direct or proxied) before it also
// tries the other. Waiting for a failure could be slow, because firewalls often drop packets
// instead of refusing a connection.
const headStart = 2 * time.Second

// target holds a server's address and the proxy and TLS settings for connecting to it.
type target struct {
	scheme, address string
	proxy           Proxy
	config          *tls.Config
}

// link is the result of one attempt to connect to a server, directly or through a proxy.
type link struct {
	proxy   string       // proxy URL without credentials; empty for a direct connection
	raw     net.Conn     // TCP connection or tunnel; nil if dialling failed
	greeted *greetedConn // wraps raw to strip the plain-text INFO line; nil for wss://
	tls     *tls.Conn    // TLS layer, if this package rather than nats.go started TLS
	conn    net.Conn     // outermost connection layer: tls, greeted or raw
	err     error        // why the attempt failed; if set, the connection is closed

	bypassed error // why the preferred route failed, if this link uses the fallback
}

func (l link) close() {
	if l.raw != nil {
		l.raw.Close()
	}
}

// reach connects to the server directly or through its proxy.
func (t target) reach(ctx context.Context) link {
	direct := func(ctx context.Context) link { return t.open(ctx, nil) }
	if t.proxy.URL == nil || (t.scheme == "nats" && isLoopback(t.address)) {
		return direct(ctx)
	}
	proxy, err := t.proxy.URL(t.address)
	proxied := func(ctx context.Context) link {
		if err != nil {
			return link{err: fmt.Errorf("%w: %w", ErrProxy, err)}
		}
		return t.open(ctx, proxy)
	}
	switch {
	case proxy == nil && err == nil:
		return direct(ctx)
	case !t.proxy.Optional:
		return proxied(ctx)
	case t.scheme == "wss":
		return raceRoutes(ctx, proxied, direct)
	}
	return raceRoutes(ctx, direct, proxied)
}

// raceRoutes tries two routes to a server and returns the first link that connects. The fallback
// route starts when the preferred route fails, or after headStart. If both fail, the error
// describes both failures. It wraps only the preferred route's error, so the fallback does not
// affect whether a caller retries.
func raceRoutes(ctx context.Context, preferred, fallback func(context.Context) link) link {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	failed, result := make(chan struct{}), make(chan link)
	go func() {
		select {
		case <-failed:
		case <-time.After(headStart):
		case <-ctx.Done():
			result <- link{err: ctx.Err()}
			return
		}
		l := fallback(ctx)
		if l.err == nil {
			cancel()
		}
		result <- l
	}()
	first := preferred(ctx)
	if first.err == nil {
		cancel()
		unused := <-result
		unused.close()
		return first
	}
	close(failed)
	second := <-result
	if second.err == nil {
		second.bypassed = first.err
		return second
	}
	first.err = fmt.Errorf("%w; the fallback route also failed: %v", first.err, second.err)
	return first
}

// open connects through proxy, or directly if proxy is nil. For wss://, the TLS handshake is left
// to the client library, which panics if told to skip it.
func (t target) open(ctx context.Context, proxy *url.URL) (l link) {
	if proxy == nil {
		l.raw, l.err = dialTCP(ctx, t.address)
	} else {
		l.proxy = proxyName(proxy)
		l.raw, l.err = t.proxy.tunnel(ctx, proxy, t.address)
	}
	l.conn = l.raw
	if l.err == nil && t.scheme == "tls" {
		stop := context.AfterFunc(ctx, l.close)
		l.err = l.handshake(t.config)
		if !stop() {
			l.err = ctx.Err()
		}
	}
	if l.err != nil {
		l.close()
		return l
	}
	// The client library sets no deadline for the wss:// TLS handshake, so set one here. The
	// library clears it later.
	_ = l.conn.SetDeadline(time.Now().Add(2 * dialTimeout))
	return l
}

// dialTCP resolves address and tries each IP address for up to dialTimeout. The timeout does not
// cover name resolution.
func dialTCP(ctx context.Context, address string) (conn net.Conn, err error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	ips, err := net.DefaultResolver.LookupHost(ctx, host)
	for _, ip := range ips {
		conn, err = (&net.Dialer{Timeout: dialTimeout}).DialContext(ctx, "tcp", net.JoinHostPort(ip, port))
		if err == nil {
			break
		}
	}
	return conn, err
}

// Route describes the connection attempt made by Probe.
type Route struct {
	Proxy       string               // proxy URL without credentials; empty for a direct connection
	Bypassed    error                // why the preferred route failed, if the fallback was used
	Connected   bool                 // the TCP connection or the tunnel was established
	Version     string               // server version, if announced before the TLS handshake
	TLSOptional bool                 // the server also admits clients without TLS
	TLS         *tls.ConnectionState // handshake result, with unverified certificates; nil for nats://
}

// Probe connects to server as Dial does, but stops after the TLS handshake. It accepts TLS 1.2 and
// any certificate, so that the caller can diagnose an outdated TLS version or an invalid
// certificate. On error, the returned Route shows how far the attempt got.
func Probe(ctx context.Context, server string, proxy Proxy) (Route, error) {
	scheme, address, err := parseServer(server)
	if err != nil {
		return Route{}, err
	}
	t := target{scheme, address, proxy, &tls.Config{InsecureSkipVerify: true, MinVersion: tls.VersionTLS12}}
	t.config.ServerName, _, _ = net.SplitHostPort(address)
	l := t.reach(ctx)
	defer l.close()
	route := Route{Proxy: l.proxy, Bypassed: l.bypassed, Connected: l.raw != nil}
	if l.err != nil || scheme == "nats" {
		return route, l.err
	}
	if l.tls == nil {
		defer context.AfterFunc(ctx, l.close)()
		if err := l.secure(t.config); err != nil {
			return route, cmp.Or(connectionLimitError(err), err)
		}
	}
	if g := l.greeted; g != nil && g.line != nil {
		route.Version, route.TLSOptional = g.info.Version, !g.info.TLSRequired
	}
	route.TLS = new(l.tls.ConnectionState())
	return route, nil
}

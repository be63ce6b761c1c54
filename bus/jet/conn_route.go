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

// headStart is how long the preferred route is tried alone, if the proxy is optional. Firewalls
// often drop packets instead of refusing a connection.
const headStart = 2 * time.Second

// target is a server and the means to reach it.
type target struct {
	scheme, address string
	proxy           Proxy
	config          *tls.Config
}

// link is an attempt to reach a server by one route.
type link struct {
	proxy   string       // without credentials; empty for a direct connection
	raw     net.Conn     // the TCP connection or tunnel; nil if there was none
	greeted *greetedConn // for tls://
	tls     *tls.Conn    // nil until TLS is started
	conn    net.Conn     // the outermost of these
	err     error        // if set, the connection is closed

	bypassed error // why the preferred route failed, if this is the other one
}

func (l link) close() {
	if l.raw != nil {
		l.raw.Close()
	}
}

// reach connects to the server directly or through its proxy.
func (t target) reach(ctx context.Context) link {
	direct := func(ctx context.Context) link { return t.open(ctx, nil) }
	if t.proxy.URL == nil || (t.scheme == "nats" && loopback(t.address)) {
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
		return either(ctx, proxied, direct)
	}
	return either(ctx, direct, proxied)
}

// either returns the first route that works. If both fail, the error names both and wraps only the
// preferred one's, so that the fallback never decides whether a caller waits or gives up.
func either(ctx context.Context, preferred, fallback func(context.Context) link) link {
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

// open connects through proxy, or directly if that is nil. For wss://, the handshake is left to the
// client library, which panics if it is told to skip it.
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
	// The library's TLS handshake for wss:// has no deadline of its own. It clears this one later.
	_ = l.conn.SetDeadline(time.Now().Add(2 * dialTimeout))
	return l
}

// dialTCP tries each address of a host for dialTimeout, however long resolving takes.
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

// Route is what Probe has found out.
type Route struct {
	Proxy       string               // URL without credentials; empty for a direct connection
	Bypassed    error                // why the preferred route failed, if the other one was taken
	Connected   bool                 // the TCP connection or the tunnel was established
	Version     string               // of the server, if it greets before TLS
	TLSOptional bool                 // the server also admits clients without TLS
	TLS         *tls.ConnectionState // not verified; nil for nats://
}

// Probe reaches a server as Dial does, and stops after the TLS handshake. It accepts TLS 1.2 and
// any certificate, so that the caller can say what is wrong with them. With an error, the route
// tells how far it got.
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
			return route, cmp.Or(crowded(err), err)
		}
	}
	if g := l.greeted; g != nil && g.line != nil {
		route.Version, route.TLSOptional = g.info.Version, !g.info.TLSRequired
	}
	route.TLS = new(l.tls.ConnectionState())
	return route, nil
}

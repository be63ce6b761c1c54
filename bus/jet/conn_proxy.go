package jet

import (
	"bufio"
	"context"
	"crypto/tls"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"time"
)

// ErrProxy means that a proxy refuses the tunnel or is configured wrongly. A proxy that is down, or
// cannot reach the server, causes ErrUnreachable instead.
var ErrProxy = errors.New("cannot use the proxy")

// Proxy selects an HTTP proxy, through which connections are tunnelled with CONNECT. Loopback
// nats:// connections bypass it. The zero value means no proxy. URL and CA are called anew for each
// connection.
type Proxy struct {
	// URL returns the http:// or https:// proxy for a server's host:port, or nil for none. Any
	// credentials in the URL are sent with Basic authentication.
	URL func(server string) (*url.URL, error)
	// CA returns the root certificates of an https:// proxy in PEM. If nil, the system roots are
	// used.
	CA func() ([]byte, error)
	// Optional also permits direct connections. For wss://, the proxy is tried first; otherwise the
	// direct route is tried first.
	Optional bool
}

// maxProxyReply is the maximum size of the headers in a proxy's reply, in bytes.
const maxProxyReply = 64 << 10

// proxyName returns a proxy's URL without credentials.
func proxyName(proxy *url.URL) string { return proxy.Scheme + "://" + hostPort(proxy) }

// tunnel returns a connection to address through proxy. The proxy resolves the server's host name.
func (p Proxy) tunnel(ctx context.Context, proxy *url.URL, address string) (net.Conn, error) {
	raw, err := dialTCP(ctx, hostPort(proxy))
	if err != nil {
		return nil, proxyDown(proxy, err)
	}
	defer context.AfterFunc(ctx, func() { raw.Close() })()
	_ = raw.SetDeadline(time.Now().Add(2 * dialTimeout)) // allow time for the proxy's own dial
	conn := raw
	if proxy.Scheme == "https" {
		conn, err = p.secure(raw, proxy)
	}
	if err == nil {
		conn, err = requestTunnel(conn, proxy, address)
	}
	if err != nil {
		raw.Close()
		if ctx.Err() != nil { // the cancellation closed the connection, so report it as the cause
			err = proxyDown(proxy, ctx.Err())
		}
		return nil, err
	}
	return conn, nil
}

// secure performs the TLS handshake with a proxy.
func (p Proxy) secure(conn net.Conn, proxy *url.URL) (net.Conn, error) {
	roots, err := readRoots(p.CA)
	if err != nil {
		return nil, fmt.Errorf("%w %s: %w", ErrProxy, proxyName(proxy), err)
	}
	client := tls.Client(conn, &tls.Config{ServerName: proxy.Hostname(), RootCAs: roots})
	switch err := client.Handshake(); {
	case err == nil:
		return client, nil
	case isNetworkError(err):
		return nil, proxyDown(proxy, err)
	default: // wrapping err would blame the NATS server for the proxy's certificate
		return nil, fmt.Errorf("%w %s: %v: check its CA (proxy_ca), or use http:// if it does not use TLS",
			ErrProxy, proxyName(proxy), err)
	}
}

// requestTunnel sends a CONNECT request for address. Its errors do not quote the reply, which could
// echo the password.
func requestTunnel(conn net.Conn, proxy *url.URL, address string) (net.Conn, error) {
	request := &http.Request{
		Method: http.MethodConnect, URL: &url.URL{Opaque: address}, Host: address,
		Header: http.Header{"User-Agent": {"riskprop"}},
	}
	if user := proxy.User; user != nil {
		password, _ := user.Password()
		request.Header.Set("Proxy-Authorization",
			"Basic "+base64.StdEncoding.EncodeToString([]byte(user.Username()+":"+password)))
	}
	if err := request.Write(conn); err != nil {
		return nil, proxyDown(proxy, err)
	}
	r := bufio.NewReader(io.LimitReader(conn, maxProxyReply))
	reply, err := http.ReadResponse(r, request)
	if isNetworkError(err) {
		return nil, proxyDown(proxy, err)
	}
	if err != nil {
		return nil, fmt.Errorf("%w %s: its reply is not HTTP: check its address", ErrProxy, proxyName(proxy))
	}
	code := reply.StatusCode
	status := fmt.Sprintf("%d %s", code, http.StatusText(code))
	remedy := "ask its administrator to allow CONNECT to " + address + ", or use wss:// on port 443"
	switch {
	case code/100 == 2:
		early, _ := r.Peek(r.Buffered()) // the server's greeting can arrive with the reply
		return unread(conn, early), nil
	case code >= 500, code == http.StatusRequestTimeout, code == http.StatusTooManyRequests:
		return nil, fmt.Errorf("%w (the proxy %s answers %s)", ErrUnreachable, proxyName(proxy), status)
	case code == http.StatusProxyAuthRequired, code == http.StatusUnauthorized: // tinyproxy uses both codes
		remedy = "check the user and password (spaces are significant); only Basic authentication is supported"
		if proxy.User == nil {
			remedy = "configure proxy, proxy_user and proxy_password_file"
		}
	}
	return nil, fmt.Errorf("%w %s: it answers %s: %s", ErrProxy, proxyName(proxy), status, remedy)
}

// proxyDown wraps err, a possibly temporary failure to reach proxy, in ErrUnreachable.
func proxyDown(proxy *url.URL, err error) error {
	return fmt.Errorf("%w (the proxy %s does not answer: %w)", ErrUnreachable, proxyName(proxy), err)
}

// isNetworkError reports whether err is a network failure or EOF, as opposed to a protocol error.
func isNetworkError(err error) bool {
	_, network := errors.AsType[net.Error](err)
	return network || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
}

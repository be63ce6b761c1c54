package jet

import (
	"cmp"
	"fmt"
	"net"
	"net/netip"
	"net/url"

	"riskprop/bus"
)

// checkServers verifies the addresses and returns their common scheme.
func checkServers(servers []string, allowNonTLS bool) (scheme string, err error) {
	if len(servers) == 0 {
		return "", fmt.Errorf("%w: no servers", bus.ErrInvalid)
	}
	for _, server := range servers {
		next, address, err := parseServer(server)
		if err != nil {
			return "", err
		}
		if err := checkTransport(next, address, allowNonTLS); err != nil {
			return "", err
		}
		if scheme != "" && next != scheme {
			return "", fmt.Errorf("%w: the server addresses mix %s:// and %s://: use one scheme for all",
				bus.ErrInvalid, scheme, next)
		}
		scheme = next
	}
	return scheme, nil
}

// checkTransport rejects the plain-text scheme nats:// for a non-loopback address, unless
// allowNonTLS is set.
func checkTransport(scheme, address string, allowNonTLS bool) error {
	if scheme == "nats" && !isLoopback(address) && !allowNonTLS {
		return fmt.Errorf("%w: server %q is on another machine, so it needs tls://", bus.ErrInvalid, "nats://"+address)
	}
	return nil
}

// certifiedName returns the host name to verify in the certificate of the server at address.
// Clusters usually advertise bare IP addresses; as in nats.go, a server discovered that way is
// verified against the host name of a configured server.
func certifiedName(address string, configured []string) string {
	host, _, _ := net.SplitHostPort(address)
	name := host
	for _, server := range configured {
		_, known, _ := parseServer(server) // already validated by Dial
		if known == address || net.ParseIP(host) == nil {
			return host
		}
		if knownHost, _, _ := net.SplitHostPort(known); net.ParseIP(knownHost) == nil {
			name = knownHost
		}
	}
	return name
}

// parseServer returns the scheme of a server's URL, and its host:port.
func parseServer(server string) (scheme, address string, err error) {
	u, err := url.Parse(server)
	switch {
	case err != nil || u.Hostname() == "" || u.User != nil || u.RawQuery != "" || u.Fragment != "":
	case u.Scheme == "wss":
		return u.Scheme, hostPort(u), nil
	case u.Port() == "" || u.Path != "":
	case u.Scheme == "tls", u.Scheme == "nats":
		return u.Scheme, u.Host, nil
	}
	return "", "", fmt.Errorf("%w: server %q: expected tls://host:port, wss://host[:port][/path] or nats://host:port",
		bus.ErrInvalid, server)
}

// hostPort returns the host:port of an http, https or wss URL.
func hostPort(u *url.URL) string {
	port := "443"
	if u.Scheme == "http" {
		port = "80"
	}
	return net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), port))
}

// isLoopback reports whether address, a host:port, is on the loopback interface.
func isLoopback(address string) bool {
	host, _, _ := net.SplitHostPort(address)
	addr, err := netip.ParseAddr(host)
	return host == "localhost" || (err == nil && addr.IsLoopback())
}

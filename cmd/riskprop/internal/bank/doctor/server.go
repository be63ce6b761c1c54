package doctor

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"net/url"
	"strings"
	"time"

	"riskprop/bus/jet"
	"riskprop/cmd/riskprop/internal/engine/monitor"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/human"
)

const (
	expiresSoon = 30 * 24 * time.Hour // warn if a certificate expires within this time
	almostFull  = 80                  // warn once a server has used this percentage of its storage
)

// Remedies shared by several findings.
const (
	reconfigure    = "ask the operator to regenerate the server's configuration (riskprop server-config)"
	readServerLog  = "check the server's log, or ask the operator"
	newCertificate = "ask the operator for a new server certificate"
)

// checkServers checks the connection to each server and returns the servers that the party can use.
func (c *checker) checkServers(ctx context.Context) []string {
	if c.party.SharedAccount {
		c.warn("rights", "for real data, give each party an account: see docs/nats.md", "%s", config.SharedAccountRisk)
	}
	roots, err := c.readRoots()
	if err != nil {
		c.fail("ca", "get the servers' CA certificate from the operator", "%v", err)
		return nil
	}
	var admitted []string
	for _, server := range c.party.Servers {
		address, err := url.Parse(server)
		if err != nil {
			c.fail("name", "specify each server as tls://host:port", "%v", err)
			continue
		}
		if c.checkAddress(ctx, address, roots) && c.checkAccount(ctx, server) {
			admitted = append(admitted, server)
		}
	}
	return admitted
}

// readRoots loads the servers' CA certificate. If none is configured it returns nil, which selects
// the system roots.
func (c *checker) readRoots() (*x509.CertPool, error) {
	if c.party.CA == "" {
		return nil, nil
	}
	pem, err := client.ReadRoots(c.party.CA)
	if err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(pem)
	c.ok("ca", "%s contains the servers' CA certificate", c.party.CA)
	return roots, nil
}

// checkAddress connects to server the way a party would, and checks its TLS setup.
func (c *checker) checkAddress(ctx context.Context, server *url.URL, roots *x509.CertPool) bool {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	route, err := jet.Probe(ctx, server.String(), client.Proxy(c.party))
	if !c.checkRoute(ctx, server, route, err) {
		return false
	}
	switch {
	case errors.Is(err, jet.ErrCrowded):
		c.report("server", readServerLog, err)
	case err != nil:
		c.fail("tls", "check that this is the server's port for "+server.Scheme+":// clients, "+
			"that the server has TLS enabled, and that nothing in between alters the traffic", "%v", err)
	case route.TLS == nil:
		c.warn("tls", "use tls://, except on a single machine or a private network", "%s does not use TLS", server)
		return true
	case route.TLSOptional:
		c.fail("tls", reconfigure, "the server does not require TLS")
	case route.TLS.Version < tls.VersionTLS13:
		c.fail("tls", "enable TLS 1.3 on any reverse proxy in front of the server, or "+reconfigure,
			"the server uses %s, not TLS 1.3", tls.VersionName(route.TLS.Version))
	default:
		name := "the server"
		if route.Version != "" {
			name = "nats-server " + human.Printable(route.Version)
		}
		return c.checkCertificate(route.TLS.PeerCertificates, server.Hostname(), roots, name)
	}
	return false
}

// checkRoute reports on the connection steps before TLS: either the proxy tunnel, or DNS and TCP.
func (c *checker) checkRoute(ctx context.Context, server *url.URL, route jet.Route, err error) bool {
	if errors.Is(route.Bypassed, jet.ErrProxy) {
		c.warn("proxy", "fix HTTPS_PROXY or set proxy: none, since failed logins can lock the account at the proxy",
			"connected directly instead: %v", route.Bypassed)
	}
	if route.Proxy != "" || errors.Is(err, jet.ErrProxy) {
		if !route.Connected {
			c.fail("proxy", "check the proxy setting or HTTPS_PROXY, or ask the proxy's administrator",
				"%v", err)
			return false
		}
		c.ok("proxy", "%s opened a tunnel to %s", route.Proxy, server.Host)
		return true
	}
	if _, unresolved := errors.AsType[*net.DNSError](err); unresolved {
		c.fail("name", "check the host name in the configuration, and DNS", "%v", err)
		return false
	}
	if addresses, err := net.DefaultResolver.LookupHost(ctx, server.Hostname()); err == nil {
		c.ok("name", "%s resolves to %s", server.Hostname(), strings.Join(addresses, ", "))
	}
	if !route.Connected {
		c.fail("tcp", "check that the server is running, that the port is correct, and that no firewall blocks it",
			"%v", err)
		return false
	}
	c.ok("tcp", "%s accepts connections", server.Host)
	return true
}

// checkCertificate verifies the dates, the chain and the name of a certificate.
func (c *checker) checkCertificate(chain []*x509.Certificate, host string, roots *x509.CertPool, server string) bool {
	leaf, now := chain[0], c.now()
	intermediates := x509.NewCertPool()
	for _, certificate := range chain[1:] {
		intermediates.AddCert(certificate)
	}
	begin, end := leaf.NotBefore.UTC().Format(human.Time), leaf.NotAfter.UTC().Format(human.Time)
	// Verify also checks the leaf's dates, but the first two cases give a more specific remedy.
	switch _, err := leaf.Verify(x509.VerifyOptions{Roots: roots, Intermediates: intermediates, CurrentTime: now}); {
	case now.After(leaf.NotAfter):
		c.fail("tls", newCertificate, "the certificate of %s expired at %s", host, end)
	case now.Before(leaf.NotBefore):
		c.fail("tls", "check the system clock, or wait",
			"the certificate of %s is not valid before %s", host, begin)
	case err != nil:
		c.fail("tls", "get the current CA certificate (ca) from the operator, who may have replaced it",
			"the certificate of %s cannot be verified against a trusted CA: %v", host, err)
	case leaf.VerifyHostname(host) != nil:
		c.fail("tls", "set servers to a host name that the certificate covers, or "+newCertificate,
			"%v", leaf.VerifyHostname(host))
	case leaf.NotAfter.Sub(now) < expiresSoon:
		c.warn("tls", newCertificate, "the certificate of %s expires at %s", host, end)
		return true
	default:
		c.ok("tls", "%s uses TLS 1.3; the certificate of %s is valid until %s", server, host, end)
		return true
	}
	return false
}

// consortiumSource names the document from which the operator configures the servers.
func (c *checker) consortiumSource() string {
	if c.party.Invitation != nil {
		return "invitation"
	}
	return "consortium.yaml"
}

// checkAccount checks that the party can log in to server and use it.
func (c *checker) checkAccount(ctx context.Context, server string) bool {
	if c.id == nil {
		return false // an earlier check reported why
	}
	credentials, err := client.Credentials(c.party, c.id)
	if err != nil {
		c.fail("account", "fix the configuration", "%v", err)
		return false
	}
	connection, err := jet.Dial(ctx, []string{server}, credentials, c.logError)
	switch _, explained := errors.AsType[*jet.Problem](err); {
	case errors.Is(err, jet.ErrNotAdmitted) && !explained:
		remedy := c.reconfigureAdvice() + ", and to load it"
		if strings.HasPrefix(server, "wss:") {
			remedy += " (wss:// needs accounts with the connection type WEBSOCKET)"
		}
		c.fail("account", remedy+"; for servers in operator mode, set jwt or creds",
			"%s rejected the key of %s", server, c.id.Name)
		return false
	case err != nil:
		c.report("account", readServerLog, err)
		return false
	}
	defer connection.Close()
	c.ok("account", "logged in to %s as %s", server, c.id.Name)
	return c.checkServer(server, connection)
}

// logError logs an asynchronous error from a NATS connection.
func (c *checker) logError(err error) { c.logger.Debug().Err(err).Msg("nats") }

// checkMonitors queries each monitoring endpoint to check that the server accepts and syncs writes
// and has storage left.
func (c *checker) checkMonitors(ctx context.Context) {
	if len(c.party.Monitor) == 0 {
		c.unknown("sync", "no monitor is configured: cannot check whether writes are stored and synced")
	}
	for _, address := range c.party.Monitor {
		limited, cancel := context.WithTimeout(ctx, c.timeout)
		storage, err := monitor.Read(limited, address)
		cancel()
		if err != nil {
			c.warn("sync", "fix or remove the monitor setting: "+
				"the address is often reachable only from the server's own machine", "%v", err)
			continue
		}
		if storage.Refusal != "" {
			c.fail("writes", monitor.Remedy, "%s: the server refuses writes: %s", address, storage.Refusal)
			continue
		}
		c.checkCapacity(address, storage)
		if !storage.Config.SyncAlways {
			c.fail("sync", "set sync_interval: always in the server's configuration: "+
				"otherwise a power failure loses records "+
				"that it has acknowledged", "%s: the server does not sync every write", address)
			continue
		}
		c.ok("sync", "%s: the server acknowledges writes only after syncing them to disk", address)
	}
}

// checkCapacity checks a server's storage usage, and that the members' quotas fit in its storage.
// The disk may have less space now than the server measured at startup. This can be detected only
// if doctor runs on the server's machine.
func (c *checker) checkCapacity(address string, s monitor.Storage) {
	used, limit := human.Size(int64(s.Used)), human.Size(int64(s.Config.Limit))
	capacity := s.Config.Limit
	if free, err := c.free(s.Config.Store); err == nil {
		capacity = min(capacity, s.Used+uint64(free))
	}
	switch {
	case s.Config.Limit == 0:
		c.unknown("room", "%s does not report the server's storage limit", address)
	case s.Used/100*100 >= s.Config.Limit/100*almostFull:
		c.warn("room", "free up space on the server's disk, or move the store; then restart the server, "+
			"since it derives its limit from the disk when it starts",
			"%s: %s of %s are used; when the storage is full, the log accepts no more records", address, used, limit)
	case s.Quotas > capacity:
		c.warn("room", "free up space on the server's disk, or move the store to a larger one; then restart the server",
			"%s: the log's quotas total %s, but the server can store only %s",
			address, human.Size(int64(s.Quotas)), human.Size(int64(capacity)))
	default:
		c.ok("room", "%s: %s of %s are used", address, used, limit)
	}
}

// Package workers carries jobs between a party and its workers, by request and reply over a NATS
// server inside the bank. The workers are a queue group, so the server distributes the jobs.
//
// A worker acknowledges a job with an empty reply immediately, and again every second until it
// sends the answer. The party therefore need not estimate how long a job takes: it retries the job
// if the replies stop.
package workers

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"time"

	"github.com/nats-io/nats.go"

	"riskprop/bus/disk"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/internal/job"
)

const (
	service    = "riskprop-worker"
	subject    = "riskprop.jobs.v1" // NATS subject for jobs; must change when the job format does
	queueGroup = "workers"
	nameHeader = "Riskprop-Worker" // header or ping metadata key that holds the worker's name
	serverName = "riskprop-workers"

	headerReserve = 1 << 10 // bytes of max_payload reserved for headers
	largestJob    = 4 << 20 // maximum job size in bytes; larger jobs would save little overhead

	heartbeat      = time.Second
	silenceTimeout = 4 * time.Second // how long to wait for an unresponsive worker or server
)

// ErrRefused is wrapped in the error for a server that does not appear to be a dedicated workers'
// server.
var ErrRefused = errors.New("jobs reveal the bank's data, so they must use the bank's own server for workers, " +
	"never the consortium's: see riskprop worker-config")

var (
	errLost     = errors.New("lost the connection to the workers' server")
	errNoAnswer = errors.New("cannot be reached: check the address and that the server is running")

	errExpired = errors.New("renew the certificate with riskprop worker-config, or correct this machine's clock")

	// errUnverified advises a restart because a systemd service keeps the copies of its credential
	// files that it received at startup.
	errUnverified = errors.New("use this server's ca.pem and a host name that its certificate covers; " +
		"after a renewal, restart the party and the workers with the new files")
)

// conn is a connection to the workers' NATS server, verified by [conn.check]. It does not
// reconnect, since the same address may lead to a different server next time.
type conn struct {
	*nats.Conn
	closed chan struct{}
}

// dial connects to the first usable server in w.Servers. It rereads the credentials and CA files on
// every call.
func dial(w config.Workers, name string, hooks client.Hooks) (*conn, error) {
	if err := w.Validate(); err != nil {
		return nil, err
	}
	if err := cmp.Or(disk.CheckRegular(w.Credentials), config.CheckPrivate(w.Credentials)); err != nil {
		return nil, fmt.Errorf("credentials for the workers' server: %w", err)
	}
	login, err := nats.NkeyOptionFromSeed(w.Credentials)
	if err != nil {
		return nil, fmt.Errorf("%s contains no NATS user seed (SU…): use a .nk file from riskprop worker-config",
			w.Credentials)
	}
	secure := &tls.Config{MinVersion: tls.VersionTLS13}
	if w.CA != "" {
		roots, err := client.ReadRoots(w.CA)
		if err != nil {
			return nil, err
		}
		secure.RootCAs = x509.NewCertPool()
		secure.RootCAs.AppendCertsFromPEM(roots)
	}
	var errs []error
	for _, server := range w.Servers {
		c := &conn{closed: make(chan struct{})}
		c.Conn, err = nats.Connect(server, login, nats.Secure(secure.Clone()), nats.Name(name), nats.NoReconnect(),
			nats.IgnoreDiscoveredServers(), nats.Timeout(silenceTimeout), nats.FlusherTimeout(silenceTimeout),
			nats.PingInterval(silenceTimeout),
			nats.SyncQueueLen(256), nats.ClosedHandler(func(*nats.Conn) { close(c.closed) }),
			nats.ErrorHandler(func(_ *nats.Conn, _ *nats.Subscription, err error) {
				hooks.Logger.Debug().Err(err).Msg("nats")
			}))
		if err == nil {
			if err = c.check(); err == nil {
				return c, nil
			}
			c.Close()
		}
		errs = append(errs, fmt.Errorf("the workers' server %s: %w", server, explain(err)))
	}
	return nil, errors.Join(errs...)
}

// check verifies that the server's advertised name and settings suit a workers' server. The address
// is not considered.
func (c *conn) check() error {
	// Wait for a round trip, since the server sends the NATS account's max_payload after the login.
	if err := c.FlushTimeout(silenceTimeout); err != nil {
		return err
	}
	name := c.ConnectedServerName()
	jetStream, _ := c.ConnectedServerJetStream()
	switch limit := c.limit(); {
	case !c.IsConnected():
		return nats.ErrConnectionClosed
	case jetStream:
		return fmt.Errorf("it has JetStream enabled, like a log server; %w", ErrRefused)
	case !strings.HasPrefix(name, serverName):
		return fmt.Errorf("its server_name %.40q does not begin with %s; %w", name, serverName, ErrRefused)
	case limit < job.MinLimit:
		return fmt.Errorf("max_payload is %d bytes: raise it to 4MB, or at least to 256KB", c.MaxPayload())
	}
	return nil
}

// denied returns an error if the connection's last error was a permission violation.
func (c *conn) denied() error {
	if err := c.LastError(); errors.Is(err, nats.ErrPermissionViolation) {
		return fmt.Errorf("%w: use the party's credentials, not a worker's", err)
	}
	return nil
}

// limit returns the maximum size of a job or answer, in bytes.
func (c *conn) limit() int { return int(min(c.MaxPayload(), largestJob)) - headerReserve }

// explain adds a suggested remedy to known NATS client errors.
func explain(err error) error {
	_, unverified := errors.AsType[*tls.CertificateVerificationError](err)
	invalid, ok := errors.AsType[x509.CertificateInvalidError](err)
	switch {
	case ok && invalid.Reason == x509.Expired: // also covers certificates that are not yet valid
		return fmt.Errorf("%w: %w", err, errExpired)
	case unverified:
		return fmt.Errorf("%w: %w", err, errUnverified)
	case errors.Is(err, nats.ErrAuthorization):
		return fmt.Errorf("credentials rejected: they must come from the same worker-config run as the server's "+
			"files; if this is not a workers' server: %w", ErrRefused)
	case errors.Is(err, nats.ErrNoServers):
		return errNoAnswer
	}
	return err
}

// isUnreachable reports whether a dial error may resolve itself once the server is up.
func isUnreachable(err error) bool {
	_, network := errors.AsType[*net.OpError](err)
	return network || errors.Is(err, errNoAnswer) || errors.Is(err, nats.ErrTimeout) || errors.Is(err, io.EOF)
}

// errorKind classifies a connection error, so that callers can suppress repeated warnings.
func errorKind(err error) string {
	switch {
	case errors.Is(err, errLost), isUnreachable(err):
		return "away"
	case errors.Is(err, ErrRefused):
		return "refused"
	case errors.Is(err, errExpired):
		return "expired"
	}
	return "unusable"
}

// sleep waits for pause to elapse. It returns false if ctx is done first.
func sleep(ctx context.Context, pause time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(pause):
		return true
	}
}

// Package workers carries jobs between a party and its workers, by request and reply over a NATS
// server inside the bank. The workers are a queue group, so the server distributes the jobs.
//
// A worker confirms a job with an empty reply at once, and again every second until it sends the
// answer. So the party needs no estimate of how long a job takes: it repeats one about which it
// hears nothing.
package workers

import (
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

	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/internal/job"
)

const (
	service    = "riskprop-worker"
	subject    = "riskprop.jobs.v1" // a new format of jobs gets a new subject
	queueGroup = "workers"
	nameHeader = "Riskprop-Worker" // in every reply
	serverName = "riskprop-workers"

	headerRoom = 1 << 10 // of max_payload
	largestJob = 4 << 20 // larger ones would save little

	heartbeat = time.Second
	silence   = 4 * time.Second // after which a worker or a server counts as gone
)

// ErrRefused is wrapped if a server is not one for workers.
var ErrRefused = errors.New("jobs reveal the bank's data, so they must use the bank's own server for workers, " +
	"never the consortium's: see riskprop worker-config")

var (
	errLost     = errors.New("lost the connection to the workers' server")
	errNoAnswer = errors.New("cannot be reached: check the address and that the server is running")

	errExpired = errors.New("renew the certificate with riskprop worker-config, or correct this machine's clock")

	// A service keeps the files with which it was started.
	errUnverified = errors.New("use this server's ca.pem and a host name that its certificate covers; " +
		"after a renewal, restart the party and the workers with the new files")
)

// conn is a connection to a server that has been checked. It does not reconnect, since an address
// may lead to another server the next time.
type conn struct {
	*nats.Conn
	closed chan struct{}
}

// dial connects to the first server that can be reached. It reads the files again.
func dial(w config.Workers, name string, hooks client.Hooks) (*conn, error) {
	if err := w.Validate(); err != nil {
		return nil, err
	}
	if err := config.CheckPrivate(w.Credentials); err != nil {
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
			nats.IgnoreDiscoveredServers(), nats.Timeout(silence), nats.FlusherTimeout(silence),
			nats.PingInterval(silence),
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

// check refuses a server by what it says of itself, whatever its address.
func (c *conn) check() error {
	if err := c.FlushTimeout(silence); err != nil { // the account's max_payload arrives after the login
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

// denied returns an error if the server has denied something to a party.
func (c *conn) denied() error {
	if err := c.LastError(); errors.Is(err, nats.ErrPermissionViolation) {
		return fmt.Errorf("%w: use the party's credentials, not a worker's", err)
	}
	return nil
}

// limit returns the largest size of a job or an answer.
func (c *conn) limit() int { return int(min(c.MaxPayload(), largestJob)) - headerRoom }

// explain adds the remedy to an error of the client library.
func explain(err error) error {
	_, unverified := errors.AsType[*tls.CertificateVerificationError](err)
	invalid, ok := errors.AsType[x509.CertificateInvalidError](err)
	switch {
	case ok && invalid.Reason == x509.Expired: // or not yet valid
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

// unreachable reports whether an error of dial may pass when a server comes up.
func unreachable(err error) bool {
	_, network := errors.AsType[*net.OpError](err)
	return network || errors.Is(err, errNoAnswer) || errors.Is(err, nats.ErrTimeout) || errors.Is(err, io.EOF)
}

// trouble returns the kind of an error of the connection, so that each is reported once.
func trouble(err error) string {
	switch {
	case errors.Is(err, errLost), unreachable(err):
		return "away"
	case errors.Is(err, ErrRefused):
		return "refused"
	case errors.Is(err, errExpired):
		return "expired"
	}
	return "unusable"
}

// sleep reports whether ctx has outlasted a pause.
func sleep(ctx context.Context, pause time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(pause):
		return true
	}
}

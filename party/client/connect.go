package client

import (
	"bytes"
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/rs/zerolog"

	"riskprop/bus/jet"
	"riskprop/party/config"
)

// Dial connects a party of any role to the log named in p, and also returns a function that closes
// the connection. Connection events are written to logger.
func Dial(ctx context.Context, p *config.Party, id *config.Identity, logger zerolog.Logger) (*jet.Log, func(), error) {
	// Set Auditor so that Tail does not wait to read back the party's last published head. This
	// does not prevent writes.
	return dial(ctx, p, id, jet.Config{Auditor: true}, logger)
}

// dial is like Dial, but takes a log configuration, which openLog completes.
func dial(ctx context.Context, p *config.Party, id *config.Identity, cfg jet.Config,
	logger zerolog.Logger) (*jet.Log, func(), error) {
	credentials, err := Credentials(p, id)
	if err != nil {
		return nil, nil, err
	}
	connection, err := jet.Dial(ctx, p.Servers, credentials, func(err error) { logger.Debug().Err(err).Msg("nats") })
	if err != nil {
		return nil, nil, err
	}
	log, err := openLog(ctx, connection, p, id, cfg)
	if err != nil {
		connection.Close()
		return nil, nil, err
	}
	return log, connection.Close, nil
}

// openLog returns a party's handle on its log. It fails if the log is known to be missing, or to
// belong to another consortium.
func openLog(
	ctx context.Context, connection *jet.Conn, p *config.Party, id *config.Identity, cfg jet.Config,
) (*jet.Log, error) {
	cfg.Stream = p.Log
	cfg.Party = id.Name
	cfg.Owner = ownerOf(p)
	cfg.Operator = id.Role == config.Operator
	if !cfg.Operator {
		cfg.APIPrefix = APIPrefix(p)
	}
	cfg.Auditor = cfg.Auditor || id.Role == config.Auditor
	log, err := jet.New(ctx, connection, cfg)
	if err == nil && p.SharedAccount && p.Invitation == nil && !cfg.Operator {
		err = checkExists(ctx, log, p.Log, jet.MayForward(connection))
	}
	if err == nil && !cfg.Auditor {
		err = checkNotForeign(ctx, log)
	}
	if err != nil {
		return nil, err
	}
	return log, nil
}

// checkExists returns an error if the servers report that log is missing, which they reveal only to
// parties in the log's NATS account. Other failures are ignored, because the caller's later
// requests are retried. leaf says whether the connected server may be a leaf node.
func checkExists(ctx context.Context, log *jet.Log, name string, leaf bool) error {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	if exists, err := log.Answers(ctx, nil); exists || err != nil {
		return nil
	}
	remedy := "check that the operator uses the same name, and has run riskprop log create (in Go, CreateLog), " +
		"or log restore if it was lost"
	if jet.IsTrialName(name) {
		remedy = "use the login that set up the trial or, if it was torn down, " +
			"run riskprop demo --setup with a new folder"
	}
	if leaf { // a leaf node with JetStream answers by itself, unless it maps the request
		remedy += "; behind a leaf node, check its mapping to the hub's domain (docs/nats.md#leaf-nodes)"
	}
	return fmt.Errorf("the servers have no log %s in this login's account: %s", name, remedy)
}

// APIPrefix returns the prefix under which a member or the auditor reaches the JetStream API.
func APIPrefix(p *config.Party) string {
	if p.SharedAccount {
		return jet.DefaultAPIPrefix
	}
	return jet.MemberAPIPrefix
}

// Credentials returns the settings for logging in to a server and verifying its identity. The
// login, proxy password and CA files are reread for each connection. Changing the key in nkey_file
// requires a new call to Credentials.
func Credentials(p *config.Party, id *config.Identity) (jet.Credentials, error) {
	if p.Name != id.Name {
		return jet.Credentials{}, errOtherIdentity(p, id)
	}
	nkey, sign, err := id.NKey()
	if err != nil {
		return jet.Credentials{}, err
	}
	login, err := p.ServerLogin(nkey)
	if err != nil {
		return jet.Credentials{}, err
	}
	c := jet.Credentials{
		Name: id.Name, NKey: cmp.Or(login.NKey, nkey), Sign: sign,
		JWT: login.JWT, User: login.User, Secret: login.Secret, Token: login.Token, Source: login.Source,
		SharedAccount: p.SharedAccount, AllowNonTLS: p.AllowNonTLS, Proxy: Proxy(p),
		Certificate: p.ClientCertificate, InboxPrefix: p.InboxPrefix,
		Discover: p.SharedAccount && p.Invitation == nil && jet.IsTrialName(p.Log),
	}
	if login.Sign != nil {
		c.Sign = login.Sign
	}
	if p.CA != "" {
		c.CA = func() ([]byte, error) { return ReadRoots(p.CA) }
	}
	return c, nil
}

// errOtherIdentity returns the error for an identity whose name differs from the configured one.
func errOtherIdentity(p *config.Party, id *config.Identity) error {
	return fmt.Errorf("the configuration is for %s, but %s holds the identity of %s: check the identity setting",
		p.Name, p.Identity, id.Name)
}

// maxRoots is the largest size of a file of root certificates, in bytes.
const maxRoots = 4 << 20

// ReadRoots reads the servers' CA certificates from a PEM file or an invitation.
func ReadRoots(path string) ([]byte, error) {
	pem, err := readPEM(path)
	if err != nil {
		return nil, fmt.Errorf("cannot read the CA certificates: %w", err)
	}
	return pem, nil
}

// readPEM returns the PEM data in the file or invitation at path, which must contain at least one
// certificate.
func readPEM(path string) ([]byte, error) {
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return nil, err
	case !info.Mode().IsRegular() || info.Size() > maxRoots:
		return nil, fmt.Errorf("%s is not a regular file of at most %d bytes", path, maxRoots)
	}
	data, err := os.ReadFile(path)
	if err == nil {
		data, err = config.Roots(path, data)
	}
	if err != nil {
		return nil, err
	}
	// Package pem skips a certificate that follows a byte order mark. A bundle may contain several
	// marks.
	data = bytes.ReplaceAll(data, []byte("\ufeff"), []byte("\n"))
	if !x509.NewCertPool().AppendCertsFromPEM(data) {
		return nil, fmt.Errorf("%s contains no PEM certificate: "+
			"save it as UTF-8, or convert DER with openssl x509 -inform der", path)
	}
	return data, nil
}

// Connect connects a member to the log, filling in cfg's stream, party and API prefix. The returned
// function closes the connection, unless it was borrowed from c.Conn.
//
// While the servers are unavailable, Connect reports the outage and retries. Both Connect and
// operations on the log give up after cfg.RetryFor, unless that is jet.Forever.
func (c *Client) Connect(ctx context.Context, cfg jet.Config) (*jet.Log, func(), error) {
	var outages jet.Outages // tracks failed connection attempts
	stop := c.ReportOutages(ctx, outages.Present)
	defer stop()
	pause := time.Tick(dialPause)
	for begun := time.Now(); ; {
		log, done, err := c.connectOnce(ctx, cfg)
		if err != nil && ctx.Err() != nil {
			return nil, nil, cancelCause(ctx, err)
		}
		unavailable := errors.Is(err, jet.ErrUnreachable) || errors.Is(err, jet.ErrCrowded)
		if !unavailable || time.Since(begun) >= cfg.RetryFor {
			return log, done, err
		}
		outages.Met(err)
		select {
		case <-pause:
		case <-ctx.Done():
			return nil, nil, cancelCause(ctx, err)
		}
	}
}

// connectOnce makes a single connection attempt.
func (c *Client) connectOnce(ctx context.Context, cfg jet.Config) (*jet.Log, func(), error) {
	if c.Conn == nil {
		return dial(ctx, c.Config, c.Identity, cfg, c.Logger)
	}
	if c.Conn.IsReconnecting() {
		return nil, nil, jet.ErrUnreachable
	}
	cfg.Borrowed = true
	log, err := openLog(ctx, c.Conn, c.Config, c.Identity, cfg)
	return log, func() {}, err
}

// cancelCause joins context.Cause(ctx) with the last connection error. It omits that error if it
// already wraps ctx.Err().
func cancelCause(ctx context.Context, last error) error {
	if errors.Is(last, ctx.Err()) {
		return context.Cause(ctx)
	}
	return errors.Join(context.Cause(ctx), last)
}

// KeyTimeout is how long to wait for unavailable servers. It applies to key share reads, dry runs
// and audits that replay a session as a bank. dialPause is the interval between connection
// attempts.
const (
	KeyTimeout = 30 * time.Second
	dialPause  = 500 * time.Millisecond
)

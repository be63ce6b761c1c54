package trial

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/url"
	"time"

	"github.com/rs/zerolog"

	"riskprop/bus/jet"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/logspec"
)

// serverTimeout is how long to wait for a server to start. It also limits the cleanup after a
// failed setup.
const serverTimeout = 5 * time.Second

// standardInbox is the inbox prefix that NATS clients use by default.
const standardInbox = "_INBOX"

// operator is a trial's operator, connected to the servers. The caller closes the connection.
type operator struct {
	party       *config.Party
	credentials jet.Credentials
	connection  *jet.Conn
}

// connect dials the servers using the operator's configuration and identity.
func connect(ctx context.Context, p config.Party, id *config.Identity) (*operator, error) {
	credentials, err := client.Credentials(&p, id)
	if err != nil {
		return nil, err
	}
	connection, err := logspec.Dial(ctx, p.Servers, credentials, serverTimeout, zerolog.Nop())
	switch problem, explained := errors.AsType[*jet.Problem](err); {
	case errors.Is(err, jet.ErrUnreachable):
		return nil, fmt.Errorf("%w; to start a server on this machine, run %s", err, serverCommands(p.Servers[0]))
	case errors.Is(err, jet.ErrCertificate) && explained:
		// Replace the default remedy with one that names the trial's CA settings.
		problem.Remedy = "specify the server's CA with --ca or NATS_CA"
		return nil, problem
	case errors.Is(err, jet.ErrCertificate) && p.CA == "":
		return nil, fmt.Errorf("%w; no CA is configured: specify a private CA with --ca or NATS_CA", err)
	case errors.Is(err, jet.ErrNoTLS) && p.CA != "":
		return nil, fmt.Errorf("%w; for a server without TLS, omit the CA %s, which turns on TLS", err, p.CA)
	case err != nil:
		return nil, err
	}
	return &operator{party: &p, credentials: credentials, connection: connection}, nil
}

// serverCommands returns the commands that start a server on the port of address.
func serverCommands(address string) string {
	port := ""
	if u, err := url.Parse(address); err == nil && u.Scheme == "nats" && u.Port() != "" && u.Port() != "4222" {
		port = " --port " + u.Port()
	}
	return "nats-server -js -a 127.0.0.1" + port + " or riskprop server" + port
}

// connectWithoutFolder connects with a temporary identity, so it needs no trial folder. If p has no
// inbox prefix, it tries "_INBOX" and then "_INBOX_operator", for servers that permit only
// per-party prefixes.
func connectWithoutFolder(ctx context.Context, p config.Party) (*operator, error) {
	id, err := config.NewIdentity(operatorName, config.Operator, rand.Reader)
	if err != nil {
		return nil, err
	}
	// Validate the client certificate even if this server does not request it.
	if _, err := p.ClientCertificate(); err != nil {
		return nil, err
	}
	prefixes := []string{cmp.Or(p.InboxPrefix, standardInbox)}
	if p.InboxPrefix == "" {
		prefixes = append(prefixes, "")
	}
	for _, prefix := range prefixes {
		p.InboxPrefix = prefix
		o, err := connect(ctx, p, id)
		if err != nil || jet.MayReceive(o.connection) {
			return o, err
		}
		o.connection.Close()
	}
	return nil, fmt.Errorf("the login has no permission to subscribe to %s.>: "+
		"set a permitted reply prefix with --inbox-prefix", prefixes[0])
}

package jet

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"net"
	"strings"
	"time"

	"github.com/nats-io/nats.go"
)

// The delay between attempts to connect to the same server grows by reconnectWait each time, up to
// longestWait. This keeps a party whose access was revoked from flooding the servers' logs.
const (
	reconnectWait = 250 * time.Millisecond
	longestWait   = 10 * time.Second
)

// reconnectDelay returns how long to wait after the given number of attempts. It adds jitter so
// that the parties do not all reconnect at once.
func reconnectDelay(attempts int) time.Duration {
	return min(time.Duration(attempts)*reconnectWait, longestWait) + rand.N(reconnectWait)
}

// The client closes a connection after two pings without an answer.
const (
	pingInterval    = 5 * time.Second
	pingsUnanswered = 2
)

// Conn is a connection to a server.
type Conn = nats.Conn

// options returns the connection options that this package relies on. The caller adds addresses,
// keys and certificates. handlers are called for asynchronous errors, and when the connection is
// lost.
//
// The connection reconnects indefinitely. It does not buffer messages while disconnected, because
// requests are retried and the duplicates would pile up. Its reply subjects start with
// InboxPrefix(name), so that the server can grant access to them per party.
func options(name string, handlers ...func(error)) []nats.Option {
	report := func(err error) {
		for _, h := range handlers {
			h(err)
		}
	}
	return []nats.Option{
		nats.Name(name),
		nats.MaxReconnects(-1),
		nats.CustomReconnectDelay(reconnectDelay),
		nats.ReconnectBufSize(-1),
		nats.PingInterval(pingInterval),
		nats.MaxPingsOutstanding(pingsUnanswered),
		nats.CustomInboxPrefix(InboxPrefix(name)),
		nats.ErrorHandler(func(_ *nats.Conn, _ *nats.Subscription, err error) { report(err) }),
		nats.DisconnectErrHandler(func(_ *nats.Conn, err error) {
			if err != nil { // err is nil if the client closed the connection
				report(fmt.Errorf("connection lost: %w", err))
			}
		}),
	}
}

// InboxPrefix returns the first token of the named party's default reply subjects.
func InboxPrefix(name string) string {
	return "_INBOX_" + name
}

// inboxPrefixOf returns the prefix of nc's reply subjects, without a final dot.
func inboxPrefixOf(nc *Conn) string {
	return cmp.Or(nc.Opts.InboxPrefix, strings.TrimSuffix(nats.InboxPrefix, "."))
}

// InProcess is a server in this process, such as natsserver.Server.
type InProcess interface {
	InProcessConn() (net.Conn, error)
}

// ConnectInProcess returns a connection to a server in this process. It uses [options].
func ConnectInProcess(s InProcess, name string, handlers ...func(error)) (*nats.Conn, error) {
	if err := checkToken("connection", name); err != nil {
		return nil, err
	}
	nc, err := nats.Connect("", append(options(name, handlers...), nats.InProcessServer(s))...)
	if err != nil {
		return nil, fmt.Errorf("connect %s to the server in this process: %w", name, err)
	}
	return nc, nil
}

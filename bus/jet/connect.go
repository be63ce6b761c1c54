package jet

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
)

// The pause between two attempts to connect to the same server grows by reconnectWait with each, up
// to longestWait: a party that is not admitted any more would fill the servers' logs.
const (
	reconnectWait = 250 * time.Millisecond
	longestWait   = 10 * time.Second
)

// pause returns how long to wait after so many attempts. Not all parties come back at the same
// moment.
func pause(attempts int) time.Duration {
	return min(time.Duration(attempts)*reconnectWait, longestWait) + rand.N(reconnectWait)
}

// The client closes a connection after two pings without an answer.
const (
	pingInterval    = 5 * time.Second
	pingsUnanswered = 2
)

// Conn is a connection to a server.
type Conn = nats.Conn

// Options returns the connection options that this package relies on. The caller adds addresses,
// keys and certificates. handlers are called for asynchronous errors, and when the connection is
// lost.
//
// The connection reconnects forever. While it is down it does not buffer messages, because a
// publish that its caller has given up must not be sent later. It only uses inboxes under
// InboxPrefix(name), so that the server's permissions can name them.
func Options(name string, handlers ...func(error)) []nats.Option {
	report := func(err error) {
		for _, h := range handlers {
			h(err)
		}
	}
	return []nats.Option{
		nats.Name(name),
		nats.MaxReconnects(-1),
		nats.CustomReconnectDelay(pause),
		nats.ReconnectBufSize(-1),
		nats.PingInterval(pingInterval),
		nats.MaxPingsOutstanding(pingsUnanswered),
		nats.CustomInboxPrefix(InboxPrefix(name)),
		nats.ErrorHandler(func(_ *nats.Conn, _ *nats.Subscription, err error) { report(err) }),
		nats.DisconnectErrHandler(func(_ *nats.Conn, err error) {
			if err != nil { // nil if this side closed it
				report(fmt.Errorf("connection lost: %w", err))
			}
		}),
	}
}

// InboxPrefix returns the first token of the subjects on which the party called name receives
// answers.
func InboxPrefix(name string) string {
	return "_INBOX_" + name
}

// InProcess is a server in this process, such as natsserver.Server.
type InProcess interface {
	InProcessConn() (net.Conn, error)
}

// ConnectInProcess returns a connection to a server in this process. It uses Options.
func ConnectInProcess(s InProcess, name string, handlers ...func(error)) (*nats.Conn, error) {
	if err := checkToken("connection", name); err != nil {
		return nil, err
	}
	nc, err := nats.Connect("", append(Options(name, handlers...), nats.InProcessServer(s))...)
	if err != nil {
		return nil, fmt.Errorf("connect %s to the server in this process: %w", name, err)
	}
	return nc, nil
}

// guard ends operations that the server does not permit. The server reports a permission violation
// separately from the operation, which would otherwise wait until it times out.
type guard struct {
	inbox string // the beginning of our inboxes, as the report quotes them

	nc *nats.Conn

	mu     sync.Mutex
	ops    map[*guarded]struct{}
	deaf   error  // why our inboxes were refused, or nil
	deafAt uint64 // the number of the connection on which they were
}

// guarded is one running operation.
type guarded struct {
	subjects []string // as the report quotes them
	cancel   context.CancelCauseFunc
}

// newGuard handles the errors of nc and passes them on to the previous handler.
func newGuard(nc *nats.Conn) *guard {
	prefix := cmp.Or(nc.Opts.InboxPrefix, strings.TrimSuffix(nats.InboxPrefix, "."))
	g := &guard{nc: nc, inbox: `"` + prefix + ".", ops: make(map[*guarded]struct{})}
	previous := nc.ErrorHandler()
	nc.SetErrorHandler(func(nc *nats.Conn, sub *nats.Subscription, err error) {
		if errors.Is(err, nats.ErrPermissionViolation) {
			g.violation(err)
		}
		if previous != nil {
			previous(nc, sub, err)
		}
	})
	return g
}

// violation ends the operations that err concerns. The server's report quotes the forbidden
// subject. If it is one of our inboxes, no operation can receive an answer, so violation ends all
// of them.
func (g *guard) violation(err error) {
	report := err.Error()
	g.mu.Lock()
	defer g.mu.Unlock()
	if strings.Contains(report, g.inbox) { // the client library subscribes only once for each connection
		err = fmt.Errorf("%w (to receive replies on other subjects, set inbox_prefix)", err)
		g.deaf, g.deafAt = err, g.nc.Stats().Reconnects
	}
	for op := range g.ops {
		for _, named := range append(op.subjects, g.inbox) {
			if strings.Contains(report, named) {
				op.cancel(err)
			}
		}
	}
}

// watch returns a context that also ends if the server does not permit one of subjects. The
// violation is then the context's cause. The caller must call the returned function when the
// operation is over.
func (g *guard) watch(ctx context.Context, subjects ...string) (context.Context, func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	op := &guarded{cancel: cancel}
	for _, s := range subjects {
		op.subjects = append(op.subjects, `"`+s+`"`)
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.ops[op] = struct{}{}
	if g.deaf != nil && g.deafAt == g.nc.Stats().Reconnects {
		cancel(g.deaf)
	}
	return ctx, func() {
		g.mu.Lock()
		defer g.mu.Unlock()
		delete(g.ops, op)
		cancel(nil)
	}
}

package jet

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
)

// violationPoll is how often a waiting operation checks a borrowed connection's last error.
const violationPoll = 100 * time.Millisecond

// guard ends operations that the server does not permit. The server reports a permission violation
// separately from the operation, which would otherwise wait until it times out.
type guard struct {
	inbox string // the text with which the server refuses one of our inboxes

	nc       *nats.Conn
	borrowed bool // poll nc.LastError, because the error handler belongs to the caller

	mu     sync.Mutex
	ops    map[*guarded]struct{}
	last   error  // the violation that was handled last
	deaf   error  // why our inboxes were refused, or nil
	deafAt uint64 // the number of the connection on which they were
}

// guarded is one running operation.
type guarded struct {
	subjects []string // as the report quotes them
	cancel   context.CancelCauseFunc
}

// newGuard returns a guard for nc. Unless nc is borrowed, it installs an error handler that passes
// each error on to the previous handler.
func newGuard(nc *nats.Conn, borrowed bool) *guard {
	prefix := cmp.Or(nc.Opts.InboxPrefix, strings.TrimSuffix(nats.InboxPrefix, "."))
	if borrowed && !nc.Opts.UseOldRequestStyle { // the caller may have other subjects under the prefix
		reply := nc.NewRespInbox()
		prefix = reply[:strings.LastIndex(reply, ".")]
	}
	g := &guard{nc: nc, borrowed: borrowed, inbox: `Subscription to "` + prefix + ".", ops: make(map[*guarded]struct{})}
	if borrowed {
		return g
	}
	previous := nc.ErrorHandler()
	nc.SetErrorHandler(func(nc *nats.Conn, sub *nats.Subscription, err error) {
		g.violation(err)
		if previous != nil {
			previous(nc, sub, err)
		}
	})
	return g
}

// violation ends the operations that err concerns, if it is a new permission violation. The
// server's report quotes the forbidden subject. If it is one of our inboxes, no operation can
// receive an answer, so violation ends all of them.
func (g *guard) violation(err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if !errors.Is(err, nats.ErrPermissionViolation) || err == g.last {
		return
	}
	g.last = err
	report := err.Error()
	if strings.Contains(report, g.inbox) { // the client library subscribes only once for each connection
		setting := "inbox_prefix"
		if g.borrowed {
			setting = "nats.CustomInboxPrefix"
		}
		err = fmt.Errorf("%w (to receive replies on other subjects, set %s)", err, setting)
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
	if g.borrowed {
		g.violation(g.nc.LastError()) // before op is registered, since an earlier violation is not op's
		go func() {
			for sleep(ctx, violationPoll) {
				g.violation(g.nc.LastError())
			}
		}()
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

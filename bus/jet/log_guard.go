package jet

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
)

// violationPoll is how often a running operation checks for permission violations when
// Config.Borrowed is set.
const violationPoll = 100 * time.Millisecond

// guard cancels operations that the server denies. The server reports permission violations
// asynchronously, so a denied operation would otherwise block until it timed out.
type guard struct {
	inbox string // error text that identifies a denied subscription to one of our reply inboxes

	nc       *nats.Conn
	borrowed bool // the caller owns nc's error handler, so the guard polls nc.LastError instead

	mu           sync.Mutex
	ops          map[*guardedOp]struct{}
	last         error  // most recently handled permission violation
	inboxErr     error  // error from a denied inbox subscription, or nil
	inboxErrConn uint64 // reconnect count when inboxErr was set
}

// guardedOp is a running operation that a guard can cancel.
type guardedOp struct {
	subjects []string // subjects in use, quoted as in the server's error messages
	cancel   context.CancelCauseFunc
}

// newGuard returns a guard for nc. Unless nc is borrowed, it installs an error handler that passes
// each error on to the previous handler.
func newGuard(nc *nats.Conn, borrowed bool) *guard {
	prefix := inboxPrefixOf(nc)
	// Other code on a borrowed connection may subscribe under the same inbox prefix, so match only
	// the inbox that nats.go uses for replies to requests.
	if borrowed && !nc.Opts.UseOldRequestStyle {
		reply := nc.NewRespInbox()
		prefix = reply[:strings.LastIndex(reply, ".")]
	}
	g := &guard{
		nc:       nc,
		borrowed: borrowed,
		inbox:    `Subscription to "` + prefix + ".",
		ops:      make(map[*guardedOp]struct{}),
	}
	if borrowed {
		return g
	}
	previous := nc.ErrorHandler()
	nc.SetErrorHandler(func(nc *nats.Conn, sub *nats.Subscription, err error) {
		g.handleViolation(err)
		if previous != nil {
			previous(nc, sub, err)
		}
	})
	return g
}

// handleViolation cancels the operations affected by err, if err is a new permission violation. The
// error text quotes the denied subject. If that is one of our inboxes, no reply can be received, so
// all operations are cancelled.
func (g *guard) handleViolation(err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if !errors.Is(err, nats.ErrPermissionViolation) || err == g.last {
		return
	}
	g.last = err
	report, _ := unmapDomain(err.Error())
	// nats.go subscribes to its reply inbox once per connection, so a denial lasts until the next
	// reconnect. Save the error for later operations.
	if strings.Contains(report, g.inbox) {
		setting := "inbox_prefix"
		if g.borrowed {
			setting = "nats.CustomInboxPrefix"
		}
		err = fmt.Errorf("%w (to receive replies on other subjects, set %s)", err, setting)
		g.inboxErr, g.inboxErrConn = err, g.nc.Stats().Reconnects
	}
	for op := range g.ops {
		for _, named := range append(op.subjects, g.inbox) {
			if strings.Contains(report, named) {
				op.cancel(err)
			}
		}
	}
}

// watch returns a child of ctx that is cancelled, with the violation as its cause, if the server
// denies access to any of subjects. The caller must call the returned function when the operation
// is done.
func (g *guard) watch(ctx context.Context, subjects ...string) (context.Context, func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	op := &guardedOp{cancel: cancel}
	for _, s := range subjects {
		op.subjects = append(op.subjects, `"`+s+`"`)
	}
	if g.borrowed {
		g.handleViolation(g.nc.LastError()) // handle any earlier violation first, so that it does not cancel op
		go func() {
			for sleep(ctx, violationPoll) {
				g.handleViolation(g.nc.LastError())
			}
		}()
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.ops[op] = struct{}{}
	if g.inboxErr != nil && g.inboxErrConn == g.nc.Stats().Reconnects {
		cancel(g.inboxErr)
	}
	return ctx, func() {
		g.mu.Lock()
		defer g.mu.Unlock()
		delete(g.ops, op)
		cancel(nil)
	}
}

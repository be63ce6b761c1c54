package jet

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

const (
	// minWait and maxWait limit the pause between two attempts.
	minWait = 20 * time.Millisecond
	maxWait = time.Second
)

const (
	codeNoPeers      jetstream.ErrorCode = 10005 // sent by a cluster for a replicated stream, while servers are missing
	codeNoQuorum     jetstream.ErrorCode = 10008 // sent by a server that knows no leader of the cluster
	codeMoreReplicas jetstream.ErrorCode = 10126 // sent while not all servers know that a stream has got more replicas
	codeStorageFull  jetstream.ErrorCode = 10023 // sent by a server whose disk was full, even after space was freed
	codeNoRoom       jetstream.ErrorCode = 10047 // sent if the other streams leave too little of the disk for a quota
)

// errAgain means that an attempt got an answer that decides nothing.
var errAgain = errors.New("temporary failure")

// backoff is an increasing pause between attempts. The zero value is ready to use.
type backoff struct{ wait time.Duration }

// pause waits for the next pause, and reports whether it ended before ctx.
func (b *backoff) pause(ctx context.Context) bool {
	b.wait = min(max(2*b.wait, minWait), maxWait)
	return sleep(ctx, b.wait)
}

// silentFor is how long a server may give no answer before the next one is tried.
const silentFor = 10 * time.Second

// stay is the time for which a server has given no answer.
type stay struct {
	since      time.Time
	connection uint64
}

// noAnswer connects to another server if this one has given no answer for some time. It takes
// connections, but may be cut off from the servers that have the log. It is not while Tail hears
// from the log: then only this request gets no answer, and would get none elsewhere.
func (l *Log) noAnswer(s *stay, err error) {
	heard := l.heard.Load()
	switch connection := l.reconnects(); {
	case l.cfg.Borrowed: // reconnecting would fail the caller's own requests
	case s.since.IsZero(), s.connection != connection:
		s.since, s.connection = time.Now(), connection
	case heard != nil && time.Since(*heard) < maxSilence:
	case !errors.Is(err, ErrFull) && time.Since(s.since) >= silentFor && l.nc.IsConnected() && len(l.nc.Servers()) > 1:
		l.nc.ForceReconnect() // fails only on a closed connection
	}
}

// persist calls try until it succeeds, fails with an error that is not transient, or
// Config.RetryFor has passed. try sends requests to subjects.
func (l *Log) persist(ctx context.Context, try func(context.Context) error, subjects ...string) error {
	return l.transfer(ctx, nil, func(ctx context.Context) (int, error) { return 0, try(ctx) }, subjects...)
}

// transfer is persist for a record whose attempts take their turns in a window. try returns the
// record's size. Config.RetryFor counts from the first turn, and excludes time on the link.
func (l *Log) transfer(
	ctx context.Context, w *partWindow, try func(context.Context) (int, error), subjects ...string,
) error {
	return l.retry(ctx, w, tryTimeout, try, subjects...)
}

// retry is transfer with the timeout of its first attempt.
func (l *Log) retry(
	ctx context.Context, w *partWindow, timeout time.Duration, try func(context.Context) (int, error),
	subjects ...string,
) error {
	release, err := w.acquire(ctx)
	if err != nil {
		return err
	}
	deadline := time.Now().Add(l.cfg.RetryFor)
	var b backoff
	var here stay
	var last error // the last answer; a timeout only if there is none
	for ; ; l.retries.Add(1) {
		var size int
		begun, allowed := time.Now(), min(timeout, time.Until(deadline))
		err := l.attempt(ctx, allowed, func(ctx context.Context) (err error) {
			size, err = try(ctx)
			return err
		}, subjects...)
		if err == nil || !transient(err) {
			release(size, true)
			l.outages.Over()
			return err
		}
		timedOut := errors.Is(err, context.DeadlineExceeded)
		if timedOut {
			err = l.explainTimeout(err, subjects)
		}
		if !errors.Is(err, errAgain) {
			l.outages.Met(err)
		}
		l.noAnswer(&here, err)
		if last == nil || !timedOut {
			last = err
		}
		if timedOut && w != nil { // the links between the servers may be slow, or their disks
			timeout = min(timeout*3/2, maxTryTimeout)
		}
		deadline = deadline.Add(max(0, time.Since(begun)-allowed))
		limited, cancel := context.WithDeadline(ctx, deadline)
		again := b.pause(limited) // within the turn, so that failing transfers do not fill the link
		cancel()
		release(size, false)
		if !again && ctx.Err() == nil {
			return fmt.Errorf("gave up after %v: %w", l.cfg.RetryFor, last)
		}
		queued := time.Now()
		if release, err = w.acquire(ctx); err != nil {
			return err
		}
		if _, out := l.outages.Present(); !out { // it has waited for transfers that succeed
			deadline = deadline.Add(time.Since(queued))
		}
	}
}

// explainTimeout adds the likely cause to the timeout of a request to subjects. A server whose
// store has failed gives no answer to a write.
func (l *Log) explainTimeout(err error, subjects []string) error {
	write := len(subjects) > 0 && !strings.HasPrefix(subjects[0], l.api(""))
	if write && l.nc.IsConnected() && !InCluster(l.nc) {
		const cause = "the server %q does not acknowledge writes, so its disk is full, failing or overloaded"
		return problem(fmt.Sprintf(cause, l.nc.ConnectedServerName()), "if this persists, "+diskAdvice, err)
	}
	const causes = "the servers are electing a leader, overloaded, cut off or out of disk space"
	return fmt.Errorf("%w: %s (run riskprop doctor)", err, causes)
}

// once makes one attempt with tryTimeout.
func (l *Log) once(ctx context.Context, try func(context.Context) error, subjects ...string) error {
	return l.attempt(ctx, tryTimeout, try, subjects...)
}

// attempt calls try with a context that ends after the timeout, see withTimeout, or when the server
// does not permit subjects.
func (l *Log) attempt(
	ctx context.Context, timeout time.Duration, try func(context.Context) error, subjects ...string,
) error {
	if l.nc.IsReconnecting() && ctx.Err() == nil { // a borrowed connection would buffer the request
		return errDisconnected
	}
	ctx, cancel := l.withTimeout(ctx, timeout)
	defer cancel()
	ctx, done := l.guard.watch(ctx, subjects...)
	defer done()
	err := try(ctx)
	if err != nil && ctx.Err() != nil {
		return ended(ctx)
	}
	return l.explain(ctx, err)
}

// ended returns why ctx has ended. If it comes from guard.watch and ended because of a permission
// violation, the error wraps ErrDenied.
func ended(ctx context.Context) error {
	if cause := context.Cause(ctx); errors.Is(cause, nats.ErrPermissionViolation) {
		return fmt.Errorf("%w: %w", ErrDenied, cause)
	} else if cause == context.DeadlineExceeded {
		return cause
	}
	return ctx.Err()
}

// transient reports whether the same request may succeed later. That is the case if the connection
// is down, a cluster is electing a leader, or the answer was late or decided nothing.
func transient(err error) bool {
	for _, target := range []error{
		errAgain,
		ErrFull,
		context.DeadlineExceeded,
		nats.ErrTimeout,
		nats.ErrNoResponders,
		nats.ErrDisconnected,
		nats.ErrStaleConnection,
		jetstream.ErrNoStreamResponse,
	} {
		if errors.Is(err, target) {
			return true
		}
	}
	if _, broken := errors.AsType[*net.OpError](err); broken { // a write on a connection that was just lost
		return true
	}
	api := apiError(err)
	if api.ErrorCode == codeNoRoom || errors.Is(err, errNotPlaced) {
		return false
	}
	return api.Code >= http.StatusInternalServerError || api.Code == http.StatusTooManyRequests ||
		api.ErrorCode == codeNoPeers || api.ErrorCode == codeMoreReplicas
}

// apiError returns the error that the JetStream API sent, or the zero value if err is another
// error.
func apiError(err error) jetstream.APIError {
	var je jetstream.JetStreamError
	if errors.As(err, &je) && je.APIError() != nil {
		return *je.APIError()
	}
	return jetstream.APIError{}
}

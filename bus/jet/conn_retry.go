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
	codeNoPeers      jetstream.ErrorCode = 10005 // too few servers are available for a replicated stream
	codeNoQuorum     jetstream.ErrorCode = 10008 // the server knows of no cluster leader
	codeMoreReplicas jetstream.ErrorCode = 10126 // a stream's increased replica count has not reached all servers
	codeStorageFull  jetstream.ErrorCode = 10023 // out of resources; a full disk causes this until the server restarts
	codeNoRoom       jetstream.ErrorCode = 10047 // too little unreserved storage remains for a stream's quota
)

// errAgain means that the server's reply was inconclusive and the request should be retried.
var errAgain = errors.New("temporary failure")

// backoff is an increasing pause between attempts. The zero value is ready to use.
type backoff struct{ wait time.Duration }

// pause sleeps for the next backoff interval. It returns false if ctx is done first.
func (b *backoff) pause(ctx context.Context) bool {
	b.wait = min(max(2*b.wait, minWait), maxWait)
	return sleep(ctx, b.wait)
}

// failoverTimeout is how long a server may be unresponsive before the client tries another.
const failoverTimeout = 10 * time.Second

// silenceTimer records when requests on a connection began to go unanswered.
type silenceTimer struct {
	since      time.Time
	connection uint64
}

// failOverIfSilent records a failed request, and switches servers if requests have failed for
// failoverTimeout. Switching helps because a server can accept connections while cut off from the
// servers that store the log. There is no switch if the application owns the connection, if err
// wraps ErrFull, or if Tail has recently received data, which shows that the server is not cut off.
func (l *Log) failOverIfSilent(s *silenceTimer, err error) {
	heard := l.lastReceived.Load()
	switch connection := l.reconnects(); {
	case l.cfg.Borrowed: // reconnecting would make the application's own requests fail
	case s.since.IsZero(), s.connection != connection:
		s.since, s.connection = time.Now(), connection
	case heard != nil && time.Since(*heard) < maxSilence:
	case !errors.Is(err, ErrFull) && time.Since(s.since) >= failoverTimeout &&
		l.nc.IsConnected() && len(l.nc.Servers()) > 1:
		l.nc.ForceReconnect() // fails only on a closed connection
	}
}

// persist calls try until it succeeds, fails with a permanent error, or Config.RetryFor has passed.
// subjects lists the subjects that try uses, so that permission violations can be detected.
func (l *Log) persist(ctx context.Context, try func(context.Context) error, subjects ...string) error {
	return l.transfer(ctx, nil, func(ctx context.Context) (int, error) { return 0, try(ctx) }, subjects...)
}

// transfer is like persist, but uses w to limit concurrent transfers: each attempt first waits for
// capacity. The try function returns the size of the transferred record. Config.RetryFor is
// measured from the first attempt and excludes network transit time.
func (l *Log) transfer(
	ctx context.Context, w *partWindow, try func(context.Context) (int, error), subjects ...string,
) error {
	return l.retry(ctx, w, tryTimeout, try, subjects...)
}

// transferOnce is like transfer, but makes a single attempt. A failure is not recorded as an outage
// and causes no failover. Only a slow attempt shrinks w.
func (l *Log) transferOnce(
	ctx context.Context, w *partWindow, try func(context.Context) (int, error), subjects ...string,
) error {
	release, err := w.acquire(ctx)
	if err != nil {
		return err
	}
	size := 0
	err = l.once(ctx, func(ctx context.Context) (err error) {
		size, err = try(ctx)
		return err
	}, subjects...)
	release(size, true)
	return err
}

// retry is like transfer, but lets the caller set the timeout of the first attempt.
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
	var silence silenceTimer
	var last error // error to report on giving up; a timeout never replaces an earlier error
	for ; ; l.retries.Add(1) {
		var size int
		begun, allowed := time.Now(), min(timeout, time.Until(deadline))
		err := l.attempt(ctx, allowed, func(ctx context.Context) (err error) {
			size, err = try(ctx)
			return err
		}, subjects...)
		if err == nil || !transient(err) {
			release(size, true)
			l.outages.over()
			return err
		}
		timedOut := errors.Is(err, context.DeadlineExceeded)
		if timedOut {
			err = l.explainTimeout(err, subjects)
		}
		if !errors.Is(err, errAgain) {
			l.outages.Met(err)
		}
		l.failOverIfSilent(&silence, err)
		if last == nil || !timedOut {
			last = err
		}
		if timedOut && w != nil { // raise the timeout, in case the servers' disks or links are slow
			timeout = min(timeout*3/2, maxTryTimeout)
		}
		deadline = deadline.Add(max(0, time.Since(begun)-allowed))
		limited, cancel := context.WithDeadline(ctx, deadline)
		again := b.pause(limited) // pause before releasing w, so that retries do not saturate the link
		cancel()
		release(size, false)
		if !again && ctx.Err() == nil {
			return fmt.Errorf("gave up after %v: %w", l.cfg.RetryFor, last)
		}
		queued := time.Now()
		if release, err = w.acquire(ctx); err != nil {
			return err
		}
		// Unless there is an outage, time spent waiting for capacity in w does not count towards
		// RetryFor.
		if _, out := l.outages.Present(); !out {
			deadline = deadline.Add(time.Since(queued))
		}
	}
}

// explainTimeout adds a likely cause to the timeout error of a request to subjects. For a write to
// a standalone server, the likely cause is the disk, because a server whose store has failed does
// not acknowledge writes.
func (l *Log) explainTimeout(err error, subjects []string) error {
	write := len(subjects) > 0 && !strings.HasPrefix(subjects[0], l.api(""))
	if write && l.onOnlyServer() {
		const cause = "the server %q does not acknowledge writes, so its disk is full, failing or overloaded"
		return problem(fmt.Sprintf(cause, l.nc.ConnectedServerName()), "if this persists, "+diskAdvice, err)
	}
	const causes = "the servers are electing a leader, overloaded, cut off or out of disk space"
	if MayForward(l.nc) {
		return fmt.Errorf("%w: %s; %s", err, causes, leafAdvice)
	}
	return fmt.Errorf("%w: %s (run riskprop doctor)", err, causes)
}

// once calls try a single time, with a timeout of tryTimeout.
func (l *Log) once(ctx context.Context, try func(context.Context) error, subjects ...string) error {
	return l.attempt(ctx, tryTimeout, try, subjects...)
}

// attempt calls try with a context that is cancelled after timeout (see withTimeout), or when the
// server denies access to one of subjects.
func (l *Log) attempt(
	ctx context.Context, timeout time.Duration, try func(context.Context) error, subjects ...string,
) error {
	// Fail at once while reconnecting, because a connection supplied by the application may buffer
	// the request.
	if l.nc.IsReconnecting() && ctx.Err() == nil {
		return errDisconnected
	}
	ctx, cancel := l.withTimeout(ctx, timeout)
	defer cancel()
	ctx, done := l.guard.watch(ctx, subjects...)
	defer done()
	err := try(ctx)
	if err != nil && ctx.Err() != nil {
		return contextError(ctx)
	}
	return l.explain(ctx, err)
}

// contextError returns the reason why ctx is done. The error wraps ErrDenied if ctx was cancelled
// because of a permission violation.
func contextError(ctx context.Context) error {
	if cause := context.Cause(ctx); errors.Is(cause, nats.ErrPermissionViolation) {
		return fmt.Errorf("%w: %w", ErrDenied, cause)
	} else if cause == context.DeadlineExceeded {
		return cause
	}
	return ctx.Err()
}

// transient reports whether a request that failed with err may succeed later. Examples of transient
// failures are a lost connection, a leader election, and a late or inconclusive reply.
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

// apiError returns the JetStream API error in err's chain, or the zero value if there is none.
func apiError(err error) jetstream.APIError {
	var je jetstream.JetStreamError
	if errors.As(err, &je) && je.APIError() != nil {
		return *je.APIError()
	}
	return jetstream.APIError{}
}

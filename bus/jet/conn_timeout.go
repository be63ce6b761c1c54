package jet

import (
	"context"
	"math"
	"net"
	"slices"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go"
)

const (
	// tryTimeout is how long the servers may take to answer a request, not counting its time on
	// the link. It grows up to maxTryTimeout for a transfer that keeps timing out.
	tryTimeout    = 3 * time.Second
	maxTryTimeout = 15 * time.Second
	// maxTransit bounds a request with its time on the link. Without any deadline, nats.go would
	// apply its own of 5 s.
	maxTransit = 10 * time.Minute
	// maxIdle is how long a connection may carry no data. It spans two pings.
	maxIdle = pingsUnanswered*pingInterval + 2*time.Second
)

// withTimeout returns a context for a request, whose timeout excludes the time on the link.
//
// A request that is repeated while it is still in transit only queues behind itself. So the clock
// stops twice: until the request has reached the server, and until everything that the server has
// sent by the end has arrived. The cause of the context is then context.DeadlineExceeded.
func (l *Log) withTimeout(ctx context.Context, timeout time.Duration) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithTimeout(ctx, maxTransit)
	ctx, expire := context.WithCancelCause(ctx)
	prompt := min(timeout, 500*time.Millisecond) // most answers come earlier, and need no ping
	timer := time.AfterFunc(prompt, func() {
		l.barrier(ctx)
		if sleep(ctx, timeout-prompt) {
			l.barrier(ctx)
		}
		sleep(ctx, 100*time.Millisecond) // nats.go dispatches answers on another goroutine
		expire(context.DeadlineExceeded)
	})
	return ctx, func() {
		timer.Stop()
		cancel()
	}
}

// barrier returns when all data in transit have arrived, in both directions, or the connection is
// lost. A connection is FIFO, so that takes one ping.
func (l *Log) barrier(ctx context.Context) {
	if !l.nc.IsConnected() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, maxTransit)
	defer cancel()
	go func() { // a ping that races with a disconnect would wait for the next connection
		for sleep(ctx, time.Second) && l.nc.IsConnected() {
		}
		cancel()
	}()
	l.nc.FlushWithContext(ctx) // after an error nothing is in transit either
}

// sleep reports whether d has passed before ctx ended.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}

// closeWhenIdle makes a connection stale when no data flow, and not when pongs are late: on a slow
// link they queue behind records. It must follow nats.SetCustomDialer.
func closeWhenIdle(o *nats.Options) error {
	o.CustomDialer, o.MaxPingsOut = idleDialer{o.CustomDialer}, math.MaxInt32
	return nil
}

type idleDialer struct{ nats.CustomDialer }

func (d idleDialer) Dial(network, address string) (net.Conn, error) {
	conn, err := d.CustomDialer.Dial(network, address)
	if err != nil {
		return nil, err
	}
	return newIdleConn(conn), nil
}

// idleConn closes itself after maxIdle without progress.
type idleConn struct {
	net.Conn
	timer *time.Timer
	stale atomic.Bool
}

func newIdleConn(conn net.Conn) *idleConn {
	c := &idleConn{Conn: conn}
	c.timer = time.AfterFunc(maxIdle, func() {
		c.stale.Store(true)
		conn.Close()
	})
	return c
}

func (c *idleConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if n > 0 {
		c.timer.Reset(maxIdle)
	}
	if err != nil && c.stale.Load() {
		err = nats.ErrStaleConnection
	}
	return n, err
}

// Write counts only full chunks as progress: the socket of a dead link accepts pings for long.
func (c *idleConn) Write(p []byte) (written int, err error) {
	const full = 16 << 10 // a TLS record
	for chunk := range slices.Chunk(p, 4*full) {
		n, err := c.Conn.Write(chunk)
		written += n
		if err != nil {
			return written, err
		}
		if n >= full {
			c.timer.Reset(maxIdle)
		}
	}
	return written, nil
}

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
	// tryTimeout is how long the servers may take to answer a request, excluding network transit
	// time. The timeout grows up to maxTryTimeout for a transfer that keeps timing out.
	tryTimeout    = 3 * time.Second
	maxTryTimeout = 15 * time.Second
	// maxTransit limits the total duration of a request, including network transit. Without a
	// deadline, nats.go would apply its default of 5 s.
	maxTransit = 10 * time.Minute
	// maxIdle is how long a connection may be idle before it is closed. It is slightly longer than
	// two ping intervals, so the replies to pings keep a healthy connection open.
	maxIdle = pingsUnanswered*pingInterval + 2*time.Second
)

// withTimeout returns a request context whose timeout excludes network transit time. On expiry, the
// context's cause is context.DeadlineExceeded.
//
// Retrying a request that is still in transit would only queue the retry behind the original. The
// timeout is therefore paused until the request has reached the server. Expiry is also delayed
// until everything that the server has already sent has arrived.
func (l *Log) withTimeout(ctx context.Context, timeout time.Duration) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithTimeout(ctx, maxTransit)
	ctx, expire := context.WithCancelCause(ctx)
	// Delay the first call to barrier, so that a request that is answered quickly costs no ping.
	prompt := min(timeout, 500*time.Millisecond)
	timer := time.AfterFunc(prompt, func() {
		l.barrier(ctx)
		if sleep(ctx, timeout-prompt) {
			l.barrier(ctx)
		}
		sleep(ctx, 100*time.Millisecond) // let nats.go dispatch a reply that has just arrived
		expire(context.DeadlineExceeded)
	})
	return ctx, func() {
		timer.Stop()
		cancel()
	}
}

// barrier blocks until all data in transit in both directions has arrived, or the connection is
// lost. A connection is FIFO, so one ping round trip is enough.
func (l *Log) barrier(ctx context.Context) {
	if !l.nc.IsConnected() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, maxTransit)
	defer cancel()
	// Stop waiting if the connection drops. A ping sent just as it drops would otherwise block
	// until the client reconnects.
	go func() {
		for sleep(ctx, time.Second) && l.nc.IsConnected() {
		}
		cancel()
	}()
	l.nc.FlushWithContext(ctx) // the error is ignored: a failed connection has nothing in transit
}

// sleep waits for d and returns true, or returns false as soon as ctx is done.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}

// closeWhenIdle is a nats.Option that detects a stale connection by inactivity instead of late
// pongs, because on a slow link pongs queue behind records. It must be applied after
// nats.SetCustomDialer.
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

// idleConn is a net.Conn that closes itself if reads and writes make no progress for maxIdle.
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

// Write resets the idle timer only for large writes, because the socket of a dead link keeps
// accepting small ones, such as pings, for a long time.
func (c *idleConn) Write(p []byte) (written int, err error) {
	const full = 16 << 10 // maximum payload of a TLS record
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

// Package linktest simulates a slow or broken network link with a TCP proxy on the loopback
// interface. It models bandwidth and latency, but neither packet loss nor TCP slow start. It also
// finds ports for servers on that interface.
//
// This package is exported for riskprop's own tests. Programs should use [riskprop/party/riskprop].
package linktest

import (
	"context"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

// Shape describes a link. The zero value is a link without limits.
type Shape struct {
	Mbit      float64 // bandwidth of each direction in Mbit/s, shared by all connections
	RoundTrip time.Duration
	Cut       bool // connections stay open, but no data is forwarded
}

// Link forwards TCP connections. It is safe for concurrent use.
type Link struct {
	ctx      context.Context
	stop     context.CancelFunc
	running  sync.WaitGroup
	shape    atomic.Pointer[Shape]
	conns    sync.Map // set of open client connections, keyed by net.Conn
	up, down direction
}

// direction is one half of a full-duplex link.
type direction struct {
	bytes atomic.Int64

	mu   sync.Mutex
	idle time.Time // when all data accepted so far will have been transmitted
}

const (
	// backlog is the amount of data, measured in transmission time, that is read ahead and queued.
	// The queue keeps the link busy when a goroutine wakes up late.
	backlog = 50 * time.Millisecond
	// A forwarded segment takes up to about segmentTime to transmit and holds at most maxSegment
	// bytes.
	segmentTime = 5 * time.Millisecond
	maxSegment  = 128 << 10
)

// New returns a link, which the caller must close.
func New(s Shape) *Link {
	l := &Link{}
	l.ctx, l.stop = context.WithCancel(context.Background())
	l.Set(s)
	return l
}

// Set changes the link's shape for both new and open connections.
func (l *Link) Set(s Shape) { l.shape.Store(&s) }

// Bytes returns the number of bytes delivered to the targets (up) and to the clients (down).
func (l *Link) Bytes() (up, down int64) { return l.up.bytes.Load(), l.down.bytes.Load() }

// Reset closes all open connections and discards their data in transit.
func (l *Link) Reset() {
	for conn := range l.conns.Range {
		conn.(net.Conn).Close()
	}
}

// Close closes all listeners and connections.
func (l *Link) Close() {
	l.stop()
	l.running.Wait()
}

// To returns a new loopback address whose connections are forwarded over the link to target. Both
// addresses have the form host:port.
func (l *Link) To(target string) (string, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "", err
	}
	context.AfterFunc(l.ctx, func() { listener.Close() })
	l.running.Go(func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			l.running.Go(func() { l.serve(client, target) })
		}
	})
	return listener.Addr().String(), nil
}

func (l *Link) serve(client net.Conn, target string) {
	l.conns.Store(client, nil)
	defer l.conns.Delete(client)
	defer client.Close()
	ctx, cancel := context.WithCancel(l.ctx)
	defer cancel()
	server, err := new(net.Dialer).DialContext(ctx, "tcp", target)
	if err != nil {
		return
	}
	defer server.Close()
	forward := func(d *direction, from, to net.Conn) {
		inTransit := make(chan segment, 1024)
		l.running.Go(func() { l.transmit(ctx, d, from, inTransit) })
		l.running.Go(func() {
			defer cancel()
			l.deliver(ctx, d, inTransit, to)
		})
	}
	forward(&l.up, client, server)
	forward(&l.down, server, client)
	<-ctx.Done()
}

// segment is a chunk of data in transit, with its scheduled arrival time.
type segment struct {
	data    []byte
	arrival time.Time
}

// transmit reads from a connection at the link's rate and sends the segments to out, which it
// closes when done.
func (l *Link) transmit(ctx context.Context, d *direction, from net.Conn, out chan<- segment) {
	buffer := make([]byte, maxSegment)
	for l.waitUntilUp(ctx) {
		size := maxSegment
		if mbit := l.shape.Load().Mbit; mbit > 0 {
			size = min(size, 1+int(mbit*1e6/8*segmentTime.Seconds()))
		}
		n, err := from.Read(buffer[:size])
		shape := l.shape.Load()
		sent := d.reserve(n, shape.Mbit)
		select {
		case out <- segment{append([]byte(nil), buffer[:n]...), sent.Add(shape.RoundTrip / 2)}:
		case <-ctx.Done():
		}
		if err != nil || !sleep(ctx, time.Until(sent)-backlog) {
			break
		}
	}
	close(out)
}

// reserve queues n bytes and returns the time at which their transmission will finish.
func (d *direction) reserve(n int, mbit float64) time.Time {
	d.mu.Lock()
	defer d.mu.Unlock()
	if now := time.Now(); d.idle.Before(now) {
		d.idle = now
	}
	if mbit > 0 {
		d.idle = d.idle.Add(time.Duration(float64(n) * 8 / mbit * float64(time.Microsecond)))
	}
	return d.idle
}

// deliver writes each segment to the connection at its scheduled arrival time.
func (l *Link) deliver(ctx context.Context, d *direction, in <-chan segment, to net.Conn) {
	for s := range in {
		if !sleep(ctx, time.Until(s.arrival)) || !l.waitUntilUp(ctx) {
			return
		}
		d.bytes.Add(int64(len(s.data)))
		if _, err := to.Write(s.data); err != nil {
			return
		}
	}
}

// waitUntilUp blocks while the link is cut. It returns false if ctx is done.
func (l *Link) waitUntilUp(ctx context.Context) bool {
	for l.shape.Load().Cut && sleep(ctx, backlog) {
	}
	return ctx.Err() == nil
}

func sleep(ctx context.Context, d time.Duration) bool {
	if d > 0 {
		select {
		case <-time.After(d):
		case <-ctx.Done():
		}
	}
	return ctx.Err() == nil
}

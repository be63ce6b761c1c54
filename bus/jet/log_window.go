package jet

import (
	"context"
	"sync"
	"time"
)

const (
	// The window is the number of parts that may be transferred concurrently in one direction. Its
	// initial size suits a 1 Mbit/s link. With 512 KiB parts, its maximum covers the
	// bandwidth-delay product of 1 Gbit/s at 60 ms.
	initialWindow = 2
	maxWindow     = 16
	// windowTime is the target time for transferring a full window of parts. It is short because
	// heads and pings queue behind the parts. Also, a server drops a client that cannot receive its
	// queued data within write_deadline (10 s by default).
	windowTime = time.Second
	// bulkSize is the minimum record size for which transfer time is a useful measure of bandwidth.
	bulkSize = 256 << 10
)

// partWindow limits the number of concurrent transfers in one direction, and adapts the limit to
// their latency. Transfers start in FIFO order. A nil window imposes no limit.
type partWindow struct {
	free chan struct{}

	mu   sync.Mutex
	size int // current limit, 1 to maxWindow; equals len(free) plus the transfers in flight
}

func newWindow() *partWindow {
	w := &partWindow{free: make(chan struct{}, maxWindow), size: initialWindow}
	for range w.size {
		w.free <- struct{}{}
	}
	return w
}

func (w *partWindow) limit() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.size
}

// acquire blocks until the window allows another transfer. The caller must call release once,
// passing the record's size and whether the server gave a definitive reply.
func (w *partWindow) acquire(ctx context.Context) (release func(size int, answered bool), err error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if w == nil {
		return func(int, bool) {}, nil
	}
	select {
	case <-w.free:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	begun, inFlight := time.Now(), max(1, w.limit()-len(w.free))
	return func(size int, answered bool) {
		took := time.Since(begun)
		w.mu.Lock()
		defer w.mu.Unlock()
		// Estimate how long the transfer would have taken with w.size transfers in flight.
		// Otherwise, quick transfers on a lightly loaded link would raise the limit too far.
		fast := answered && took*time.Duration(w.size) < windowTime*time.Duration(inFlight)
		switch {
		case w.size > 1 && (!answered || took > 2*windowTime):
			w.size--
			return
		case fast && (w.size < initialWindow || (w.size < maxWindow && size >= bulkSize)):
			w.size++
			w.free <- struct{}{}
		}
		w.free <- struct{}{}
	}, nil
}

// Window implements bus.Remote.
func (l *Log) Window() (reads, writes int) { return l.reads.limit(), l.writes.limit() }

package jet

import (
	"context"
	"sync"
	"time"
)

const (
	// A window starts small enough for 1 Mbit/s. At its largest, in parts of 512 KiB, it covers the
	// bandwidth-delay product of 1 Gbit/s at 60 ms.
	initialWindow = 2
	maxWindow     = 16
	// windowTime is how long a full window should take. Heads and pings queue behind it, and a
	// server drops a client that cannot take its backlog within write_deadline, 10 s by default.
	windowTime = time.Second
	// bulkSize is the size from which a record's transfer time says something about the bandwidth.
	bulkSize = 256 << 10
)

// partWindow limits the transfers in one direction, and adapts the limit to their latency.
// It admits them in FIFO order. A nil window admits everything.
type partWindow struct {
	free chan struct{}

	mu   sync.Mutex
	size int // 1 to maxWindow: the tokens in free plus the transfers in flight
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

// acquire waits for a place in the window. The caller must call release once, with the size of the
// record and whether the server gave a final answer.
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
		// Extrapolate, so that a caller that does not fill the window cannot inflate it.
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

package jet

import (
	"errors"
	"io"
	"net"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/nats-io/nats.go"
)

// As a simulated link's rate changes, the transfer window adapts to keep the link busy and the
// queue short.
func TestWindowFollowsTheLink(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const size, parts = 512 << 10, 400
		w, wire := newWindow(), make(chan struct{}, 1)
		for _, mbit := range []time.Duration{1000, 1, 100, 3, 10} {
			perPart, begun := size*8*time.Microsecond/mbit, time.Now()
			var running sync.WaitGroup
			for range parts {
				release, err := w.acquire(t.Context())
				if err != nil {
					t.Fatal(err)
				}
				running.Go(func() {
					wire <- struct{}{}
					time.Sleep(perPart)
					<-wire
					time.Sleep(40 * time.Millisecond)
					release(size, true)
				})
			}
			running.Wait()
			used, queue := float64(parts*perPart)/float64(time.Since(begun)), time.Duration(w.limit()-1)*perPart
			if used < 0.85 || queue > 2*windowTime || len(w.free) != w.limit() {
				t.Errorf("%d Mbit/s: %.2f of the link, a queue of %v, %d of %d free", mbit, used, queue, len(w.free), w.limit())
			}
		}
	})
}

// A trickle of data keeps a connection open. Unanswered pings do not.
func TestIdleConn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		near, far := net.Pipe()
		conn := newIdleConn(near)
		var running sync.WaitGroup
		defer running.Wait()
		running.Go(func() { io.Copy(io.Discard, far) })
		running.Go(func() {
			for i := 0; ; i++ {
				if i < 10 {
					far.Write([]byte{0})
				}
				if _, err := conn.Write([]byte("PING\r\n")); err != nil {
					return
				}
				time.Sleep(pingInterval)
			}
		})
		if got, err := io.ReadAll(conn); len(got) != 10 || !errors.Is(err, nats.ErrStaleConnection) {
			t.Errorf("%d bytes, %v", len(got), err)
		}
	})
}

package jet

import (
	"context"
	"runtime"
	"sync"
	"sync/atomic"

	"github.com/nats-io/nats.go"
)

// deliveries is a subscription to the messages of a party's consumer.
//
// It has its own queue, because nats.go's NextMsg discards an empty message with the header
// "Status: 503" and returns ErrNoResponders. Any member can store such a message as a head, and no
// reader would get past it. A channel subscription would not do, since it has no limit in bytes.
type deliveries struct {
	sub      *nats.Subscription
	messages chan *nats.Msg
	held     *nats.Msg     // message that was put back by unread, or nil
	bytes    atomic.Int64  // total size of the queued messages
	closed   chan struct{} // closed when the subscription or its connection ends
}

// subscribeDeliveries subscribes to the deliveries of the party's consumer.
func (l *Log) subscribeDeliveries() (*deliveries, error) {
	d := &deliveries{messages: make(chan *nats.Msg, nats.DefaultMaxChanLen), closed: make(chan struct{})}
	sub, err := l.nc.Subscribe(Deliveries(l.cfg.Stream, l.cfg.Party), d.add)
	if err != nil {
		return nil, translate(err)
	}
	d.sub = sub
	end := sync.OnceFunc(func() { close(d.closed) })
	sub.SetClosedHandler(func(string) { end() })
	if !sub.IsValid() { // it ended before the handler was set
		end()
	}
	return d, nil
}

// add queues m, or drops it if the queue is full; the reader then sees a gap and resets its
// consumer. Flow control does not limit the queue of a busy reader, because the party's other
// processes share the consumer and answer for it.
func (d *deliveries) add(m *nats.Msg) {
	if len(d.messages) == cap(d.messages) || d.bytes.Load() >= nats.DefaultSubPendingBytesLimit {
		return
	}
	// Only stored messages have metadata. Their headers come from a member, and can take many times
	// their size once decoded.
	if _, err := m.Metadata(); err == nil {
		m.Header = nil
	}
	d.bytes.Add(int64(m.Size()))
	d.messages <- m
}

// hasPending reports whether the connection has received a message that next has yet to return.
func (d *deliveries) hasPending() bool {
	if d.held != nil {
		return true
	}
	for len(d.messages) == 0 {
		if n, _, err := d.sub.Pending(); err != nil || n == 0 {
			break
		}
		runtime.Gosched() // add is about to run, and never blocks
	}
	return len(d.messages) > 0
}

// next waits for the next message. It returns nats.ErrBadSubscription once the subscription has
// ended.
func (d *deliveries) next(ctx context.Context) (*nats.Msg, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if m := d.held; m != nil {
		d.held = nil
		return m, nil
	}
	select {
	case m := <-d.messages:
		d.bytes.Add(-int64(m.Size()))
		return m, nil
	case <-d.closed:
		return nil, nats.ErrBadSubscription
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// unread makes next return m, its latest result, again.
func (d *deliveries) unread(m *nats.Msg) { d.held = m }

// close ends the subscription.
func (d *deliveries) close() {
	d.sub.Unsubscribe() // fails only if the subscription has ended or the connection is closing
}

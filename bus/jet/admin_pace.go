package jet

import (
	"context"
	"time"

	"github.com/nats-io/nats.go"
)

// Snapshots are sent in chunks, and the window is the maximum number of unacknowledged chunks. The
// server aborts a transfer that stalls for 5 s. The connection's keep-alive pings queue behind the
// chunks, so a full window must also be transmitted within a few seconds.
const (
	chunkSize    = 32 << 10
	narrowWindow = 16  // window for a slow link; takes 4 s to send at 1 Mbit/s
	wideWindow   = 128 // window for a fast link; allows 840 Mbit/s with a 40 ms round trip

	// A link is considered fast if it delivers narrowWindow chunks within fastFillTime. At that
	// rate, wideWindow chunks take 4 s.
	fastFillTime = 500 * time.Millisecond
	// shortRoundTrip is the round-trip time below which narrowWindow does not limit throughput.
	shortRoundTrip = 5 * time.Millisecond
)

// startSnapshot requests a snapshot with a flow-control window suited to the link. The window
// cannot change during a transfer, so startSnapshot first tries narrowWindow. If the snapshot is
// large and the link is fast but has high latency, it starts again with wideWindow.
func (o *operator) startSnapshot(
	ctx context.Context, stream string,
) (chunks *nats.Subscription, quota int64, err error) {
	request := func(window int) (size uint64, err error) {
		err = o.persist(ctx, func(ctx context.Context) (err error) {
			chunks, quota, size, err = o.requestSnapshot(ctx, stream, window)
			return err
		}, o.api("STREAM.SNAPSHOT."+stream))
		return size, err
	}
	roundTrip, _ := o.nc.RTT() // zero if disconnected
	size, err := request(narrowWindow)
	if err == nil && size > 4*narrowWindow*chunkSize && roundTrip > shortRoundTrip && fillsQuickly(chunks) {
		_ = chunks.Unsubscribe() // if the connection is closed, the next request reports it
		_, err = request(wideWindow)
	}
	return chunks, quota, err
}

// fillsQuickly reports whether narrowWindow chunks arrive within fastFillTime. It leaves them
// queued.
func fillsQuickly(chunks *nats.Subscription) bool {
	for begun := time.Now(); time.Since(begun) < fastFillTime; time.Sleep(minWait) {
		if n, _, _ := chunks.Pending(); n >= narrowWindow {
			return true
		}
	}
	return false
}

// uploadPace holds the times of recent acknowledgements during a snapshot upload. It is used to
// limit the number of chunks in flight.
type uploadPace []time.Time

// acknowledged records an acknowledgement and returns how many chunks may now be in flight: the
// number acknowledged in the last second, clamped between narrowWindow and wideWindow.
func (p *uploadPace) acknowledged(now time.Time) int {
	*p = append(*p, now)
	for len(*p) > wideWindow || now.Sub((*p)[0]) > time.Second {
		*p = (*p)[1:]
	}
	return max(narrowWindow, len(*p))
}

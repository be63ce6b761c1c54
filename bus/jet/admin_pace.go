package jet

import (
	"context"
	"time"

	"github.com/nats-io/nats.go"
)

// Snapshots travel in chunks, of which a window is unacknowledged. The server gives up if a chunk
// takes 5 s. Pings queue behind the window, so it must drain within a few seconds, too.
const (
	chunkSize    = 32 << 10
	narrowWindow = 16  // chunks: 4 s at 1 Mbit/s
	wideWindow   = 128 // chunks: 840 Mbit/s at a round trip of 40 ms

	// fastLine is the time for the narrow window at which the wide one takes 4 s.
	fastLine = 500 * time.Millisecond
	// nearby is the round trip below which the narrow window is no bottleneck.
	nearby = 5 * time.Millisecond
)

// startSnapshot requests a snapshot with a window that suits the line. The window cannot change
// afterwards, so on a fast line with a long round trip the first request only serves as a probe.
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
	roundTrip, _ := o.nc.RTT() // zero without a connection
	size, err := request(narrowWindow)
	if err == nil && size > 4*narrowWindow*chunkSize && roundTrip > nearby && fillsQuickly(chunks) {
		_ = chunks.Unsubscribe() // on a closed connection the request fails, too
		_, err = request(wideWindow)
	}
	return chunks, quota, err
}

// fillsQuickly reports whether the narrow window arrives within fastLine. It consumes nothing.
func fillsQuickly(chunks *nats.Subscription) bool {
	for begun := time.Now(); time.Since(begun) < fastLine; time.Sleep(minWait) {
		if n, _, _ := chunks.Pending(); n >= narrowWindow {
			return true
		}
	}
	return false
}

// uploadPace has the times of recent acknowledgements.
type uploadPace []time.Time

// acknowledged records an acknowledgement and returns the new window: what the line has carried in
// the last second, within the limits.
func (p *uploadPace) acknowledged(now time.Time) int {
	*p = append(*p, now)
	for len(*p) > wideWindow || now.Sub((*p)[0]) > time.Second {
		*p = (*p)[1:]
	}
	return max(narrowWindow, len(*p))
}

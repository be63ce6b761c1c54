package jet

import (
	"context"
	"strconv"

	"github.com/nats-io/nats.go/jetstream"
)

// formerQuotaKey is the stream metadata key under which Shrink saves the original quota.
const formerQuotaKey = "riskprop.quota"

// shrinkHeadroom is the number of bytes that Shrink leaves free in a member's stream, enough for a
// few thousand small records.
const shrinkHeadroom = 2 << 20

// formerQuota returns the quota that a stream had before Shrink, or 0 if it is not shrunk.
func formerQuota(metadata map[string]string) int64 {
	quota, _ := strconv.ParseInt(metadata[formerQuotaKey], 10, 64)
	return max(0, quota)
}

// Shrink releases unused storage, since the servers reserve each stream's quota in full. It lowers
// the quotas of the given streams to their current size plus some headroom, and skips streams that
// are already shrunk or have no quota. Calling [Prepare] with a non-zero Quota undoes it. Shrink
// requires the operator's permissions.
//
// Concurrent writes are safe: under DiscardNew, a server does not delete messages to meet a lower
// limit.
func Shrink(ctx context.Context, nc *Conn, cfg LogConfig, streams []StreamState) error {
	o, err := newOperator(ctx, nc, cfg)
	if err != nil {
		return err
	}
	for _, state := range streams {
		err := o.retryStream(ctx, state.Name, func(ctx context.Context) error {
			s, err := o.js.Stream(ctx, state.Name)
			if err != nil {
				return err
			}
			return o.shrink(ctx, s.CachedInfo())
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (o *operator) shrink(ctx context.Context, info *jetstream.StreamInfo) error {
	config := info.Config
	if isForeign(config) || !stateOf("", info).Reserves() {
		return nil
	}
	if info.Cluster != nil && info.Cluster.Leader == "" { // only the leader reports an up-to-date size
		return errAgain
	}
	if config.Metadata == nil {
		config.Metadata = make(map[string]string)
	}
	config.Metadata[formerQuotaKey] = strconv.FormatInt(config.MaxBytes, 10)
	headroom := int64(shrinkHeadroom)
	// Leave space for duplicates: after a restore, this stream may copy all heads from its source
	// streams again.
	if sources := int64(len(config.Sources)); sources > 0 {
		headroom = headroom*commonShare*sources + int64(info.State.Bytes)
	}
	config.MaxBytes = min(config.MaxBytes, int64(info.State.Bytes)+headroom)
	_, err := o.js.UpdateStream(ctx, config)
	return err
}

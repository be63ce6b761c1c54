package jet

import (
	"context"
	"errors"
	"fmt"

	"github.com/nats-io/nats.go/jetstream"

	"riskprop/bus"
)

// Delete deletes a log and all its records, even if an earlier release created it, and returns its
// size in bytes per replica. It requires the operator's NATS permissions. The error wraps
// bus.ErrNone if the log does not exist. If the common stream exists but a member's stream is lost,
// nothing is deleted and the error wraps both bus.ErrNone and [ErrIncomplete]. A partly restored
// log can be deleted regardless.
func Delete(ctx context.Context, nc *Conn, name string) (size int64, err error) {
	o, err := newOperator(ctx, nc, LogConfig{Name: name})
	if err != nil {
		return 0, err
	}
	streams, err := o.streams(ctx)
	if err != nil {
		return 0, err
	}
	if len(streams) == 0 {
		return 0, fmt.Errorf("%w: there is no log %s", bus.ErrNone, name)
	}
	// Refuse to delete an incomplete log, because streams that the servers cannot load would stay
	// on disk. Skip this check if the common stream is missing. That stream is deleted first, so
	// its absence suggests an interrupted Delete.
	if common := find(streams, name); common != nil && !isRestoring(common.Config) {
		if err := checkComplete(name, streams); err != nil {
			return 0, err
		}
	}
	return o.deleteStreams(ctx, streams)
}

// deleteStreams deletes streams in order, and returns their total size in bytes per replica.
func (o *operator) deleteStreams(ctx context.Context, streams []*jetstream.StreamInfo) (size int64, err error) {
	for _, s := range streams {
		if err := o.deleteStream(ctx, s.Config.Name); err != nil {
			return size, err
		}
		size += int64(s.State.Bytes)
	}
	return size, nil
}

// deleteStream deletes the named stream. A missing stream is not an error, since an attempt that
// timed out may have deleted it.
func (o *operator) deleteStream(ctx context.Context, name string) error {
	err := o.persist(ctx, func(ctx context.Context) error { return o.js.DeleteStream(ctx, name) },
		o.api("STREAM.DELETE."+name))
	if err != nil && !errors.Is(err, jetstream.ErrStreamNotFound) {
		return fmt.Errorf("delete the stream %s: %w", name, err)
	}
	return nil
}

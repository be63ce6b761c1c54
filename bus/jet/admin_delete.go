package jet

import (
	"context"
	"errors"
	"fmt"

	"github.com/nats-io/nats.go/jetstream"

	"riskprop/bus"
)

// Delete deletes a log with everything in it, also one of an earlier version, and returns how many
// bytes each replica had. Only the operator can do that. The error wraps bus.ErrNone if there is no
// such log, and also [ErrIncomplete] if it has lost a stream; then nothing is deleted.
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
	// A stream that is not listed would stay on disk. The common stream goes first, so without it
	// this call resumes an interrupted one.
	if common := find(streams, name); common != nil && !isParked(common.Config) {
		if err := checkComplete(name, streams); err != nil {
			return 0, err
		}
	}
	return o.deleteStreams(ctx, streams)
}

// deleteStreams deletes streams in this order, and returns how many bytes each replica had.
func (o *operator) deleteStreams(ctx context.Context, streams []*jetstream.StreamInfo) (size int64, err error) {
	for _, s := range streams {
		if err := o.deleteStream(ctx, s.Config.Name); err != nil {
			return size, err
		}
		size += int64(s.State.Bytes)
	}
	return size, nil
}

// deleteStream deletes a stream, if it exists. An attempt that timed out may have deleted it.
func (o *operator) deleteStream(ctx context.Context, name string) error {
	err := o.persist(ctx, func(ctx context.Context) error { return o.js.DeleteStream(ctx, name) },
		o.api("STREAM.DELETE."+name))
	if err != nil && !errors.Is(err, jetstream.ErrStreamNotFound) {
		return fmt.Errorf("delete the stream %s: %w", name, err)
	}
	return nil
}

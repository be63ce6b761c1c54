package jet

import (
	"context"
	"strings"

	"github.com/nats-io/nats.go/jetstream"
)

// codeUpdateFailed is the server's error code for a stream update that it cannot store.
const codeUpdateFailed jetstream.ErrorCode = 10069

// cannotOpen reports whether err means that a standalone server failed to open files while creating
// a stream or consumer. It matches the error text, as there is no specific error code.
func (o *operator) cannotOpen(err error) bool {
	return !o.cluster && strings.Contains(apiError(err).Description, "error creating store")
}

// rewriteStreams makes a standalone server rewrite the metadata of the log's streams. Creating a
// stream over existing files leaves damaged metadata in place, so the server would skip the stream
// after a restart. Clusters keep the metadata in their Raft log and need no rewrite.
func (o *operator) rewriteStreams(ctx context.Context) error {
	if o.cluster {
		return nil
	}
	for _, name := range o.want.streamNames() {
		err := o.retryStream(ctx, name, func(ctx context.Context) error { return o.rewriteStream(ctx, name) })
		if err != nil {
			return err
		}
	}
	return nil
}

// rewriteStream updates a stream with its current settings. If the stream is missing or the server
// rejects the settings, it returns nil; prepareStream handles those cases.
func (o *operator) rewriteStream(ctx context.Context, name string) error {
	s, err := o.js.Stream(ctx, name)
	if err == nil && !isForeign(s.CachedInfo().Config) {
		_, err = o.js.UpdateStream(ctx, s.CachedInfo().Config)
	}
	switch api := apiError(err); {
	case api.ErrorCode == codeUpdateFailed:
		return problem("the server cannot store the settings ("+api.Description+")", diskAdvice)
	case api.Code != 0:
		return nil
	}
	return err
}

// prepareConsumer creates or updates reader's consumer. On a standalone server it also replaces
// damaged consumer files, which is safe because they hold no records.
func (o *operator) prepareConsumer(ctx context.Context, reader string) error {
	_, err := o.js.CreateOrUpdatePushConsumer(ctx, o.want.Name, o.consumerConfig(reader))
	if o.cannotOpen(err) {
		err = o.removeConsumerFiles(ctx, reader)
	}
	// In a cluster, codeStorageFull here means that there are too many replicated streams and
	// consumers (HA assets). It cannot refer to storage, because consumers reserve none.
	if o.cluster && apiError(err).ErrorCode == codeStorageFull {
		return errHAAssets(err)
	}
	// Creating a consumer leaves damaged metadata in place, so repeat the request to force an
	// update.
	if err == nil && !o.cluster {
		_, err = o.js.CreateOrUpdatePushConsumer(ctx, o.want.Name, o.consumerConfig(reader))
	}
	return err
}

// removeConsumerFiles removes the files of a consumer that the server cannot load. It creates a
// consumer of the same name with the "direct" option, so that the server does not open the files.
// Deleting that consumer then removes them.
func (o *operator) removeConsumerFiles(ctx context.Context, reader string) error {
	request := map[string]any{"stream_name": o.want.Name, "config": map[string]any{
		"name": reader, "direct": true, "deliver_subject": "unused", "ack_policy": "none",
	}}
	if err := o.call(ctx, "CONSUMER.CREATE."+o.want.Name+"."+reader, request, &struct{}{}); err != nil {
		return err
	}
	return o.js.DeleteConsumer(ctx, o.want.Name, reader)
}

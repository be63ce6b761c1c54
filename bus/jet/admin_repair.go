package jet

import (
	"context"
	"strings"

	"github.com/nats-io/nats.go/jetstream"
)

// codeUpdateFailed is the server's code for an update of a stream that it cannot store.
const codeUpdateFailed jetstream.ErrorCode = 10069

// cannotOpen reports whether a single server has failed to open the files of the stream or consumer
// that it was to create. There is no code for that.
func (o *operator) cannotOpen(err error) bool {
	return !o.cluster && strings.Contains(apiError(err).Description, "error creating store")
}

// rewriteStreams makes a single server write the metadata of the log's streams again. It keeps
// damaged metadata when it creates a stream over existing files, and would skip the stream at its
// next start. A cluster has the metadata in its Raft log.
func (o *operator) rewriteStreams(ctx context.Context) error {
	if o.cluster {
		return nil
	}
	for _, name := range o.want.streamNames() {
		if err := o.each(ctx, name, func(ctx context.Context) error { return o.rewriteStream(ctx, name) }); err != nil {
			return err
		}
	}
	return nil
}

// rewriteStream updates a stream with the settings that it has. It leaves a missing stream, and
// settings that the server refuses, to prepareStream.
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

// prepareConsumer creates or corrects a reader's consumer. On a single server it also replaces
// damaged files, which hold no records.
func (o *operator) prepareConsumer(ctx context.Context, reader string) error {
	_, err := o.js.CreateOrUpdatePushConsumer(ctx, o.want.Name, o.consumer(reader))
	if o.cannotOpen(err) {
		err = o.removeConsumerFiles(ctx, reader)
	}
	if o.cluster && apiError(err).ErrorCode == codeStorageFull { // a cluster's consumer reserves no storage
		return errHAAssets(err)
	}
	if err == nil && !o.cluster { // only an update replaces damaged metadata
		_, err = o.js.CreateOrUpdatePushConsumer(ctx, o.want.Name, o.consumer(reader))
	}
	return err
}

// removeConsumerFiles removes the files of a consumer that the server cannot load. A direct
// consumer of the same name opens no files, but deleting it removes them.
func (o *operator) removeConsumerFiles(ctx context.Context, reader string) error {
	request := map[string]any{"stream_name": o.want.Name, "config": map[string]any{
		"name": reader, "direct": true, "deliver_subject": "unused", "ack_policy": "none",
	}}
	if err := o.call(ctx, "CONSUMER.CREATE."+o.want.Name+"."+reader, request, &struct{}{}); err != nil {
		return err
	}
	return o.js.DeleteConsumer(ctx, o.want.Name, reader)
}

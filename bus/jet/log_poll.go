package jet

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"riskprop/bus"
)

// pollBatch is the maximum number of messages that a polling reader requests at once. With heads of
// maximum size, a batch is about 20 MB, which is below a JetStream consumer's flow control limit.
const pollBatch = 256

// poll is the read loop for the operator, which has no consumer. It does not create one, because
// the account may be at its consumer limit. The common stream does not allow direct gets, so poll
// requests messages from the stream's leader by sequence number.
func (r *reader) poll(ctx context.Context) error {
	r.needCaughtUp = true
	for {
		if err := r.fetchNew(ctx); err != nil {
			return err
		}
		if r.needCaughtUp {
			r.needCaughtUp = false
			if err := r.caughtUp(); err != nil {
				return &callbackError{err}
			}
		}
		if !sleep(ctx, heartbeat) {
			return ctx.Err()
		}
	}
}

// fetchNew fetches and handles all new messages up to the current end of the log.
func (r *reader) fetchNew(ctx context.Context) error {
	connection := r.log.reconnects()
	newest, err := r.log.message(ctx, messageQuery{LastOf: HeadsPrefix + ">"})
	if err != nil && !errors.Is(err, bus.ErrNone) {
		return err
	}
	if err := r.verifyLast(ctx, newest); err != nil {
		return err
	}
	for end := max(newest.Seq, r.after); r.last < end; {
		records, err := r.log.messages(ctx, r.last+1, min(end-r.last, pollBatch))
		switch {
		case r.log.reconnects() != connection: // the log may have been replaced during the reconnect
			return r.fetchNew(ctx)
		case errors.Is(err, bus.ErrNone) && newest.Seq < r.after:
			return fmt.Errorf("%w: record %d is missing", bus.ErrRollback, r.after)
		case errors.Is(err, bus.ErrNone):
			return fmt.Errorf("%w: stream %s is missing a message: run riskprop log check",
				ErrDamaged, r.log.cfg.Stream)
		case err != nil:
			return err
		}
		for _, next := range records {
			r.own.observe(next)
			r.log.cache.add(next)
			if err := r.deliver(next); err != nil {
				return err
			}
			r.advance(next)
		}
	}
	return nil
}

// verifyLast checks that the log still has the last message that was handled or cached.
func (r *reader) verifyLast(ctx context.Context, newest bus.Record) (err error) {
	if r.last == 0 {
		return nil
	}
	stored := newest
	if newest.Seq != r.last {
		stored, err = r.log.messageAt(ctx, r.last)
	}
	switch {
	case err != nil && !errors.Is(err, bus.ErrNone):
		return err
	case r.cached != nil:
		return r.replayCached(stored)
	case err != nil || !bytes.Equal(digest(stored.Data), r.digest):
		return fmt.Errorf("%w: record %d is missing or changed", bus.ErrRollback, r.last)
	}
	return nil
}

// messages fetches count consecutive messages of the common stream concurrently, starting at
// sequence number first.
func (l *Log) messages(ctx context.Context, first, count uint64) ([]bus.Record, error) {
	records := make([]bus.Record, count)
	failures := make([]error, count)
	var requests sync.WaitGroup
	for i := range count {
		requests.Go(func() { records[i], failures[i] = l.messageAt(ctx, first+i) })
	}
	requests.Wait()
	return records, cmp.Or(failures...)
}

// messageAt returns message seq of the common stream. If it is missing, messageAt retries for
// Config.ReplicaLag so that a new leader can catch up.
func (l *Log) messageAt(ctx context.Context, seq uint64) (bus.Record, error) {
	var pauses backoff
	for begun := time.Now(); ; {
		record, err := l.message(ctx, messageQuery{Seq: seq})
		if !errors.Is(err, bus.ErrNone) || time.Since(begun) >= l.cfg.ReplicaLag {
			return record, err
		}
		if !pauses.pause(ctx) {
			return record, ctx.Err()
		}
	}
}

// messageQuery selects a message by sequence number, or the last message that matches a subject.
type messageQuery struct {
	Seq    uint64 `json:"seq,omitempty"`
	LastOf string `json:"last_by_subj,omitempty"`
}

// message returns the message of the common stream that matches query, or bus.ErrNone.
func (l *Log) message(ctx context.Context, query messageQuery) (bus.Record, error) {
	record, err := l.messageOf(ctx, l.cfg.Stream, query)
	if errors.Is(err, jetstream.ErrStreamNotFound) {
		err = problem("there is no log "+l.cfg.Stream, "run riskprop log create", err)
	}
	return record, err
}

// messageOf requests the head that matches query from the leader of stream, and returns bus.ErrNone
// if there is none. It ignores the message headers, which the writing member controls.
func (l *Log) messageOf(ctx context.Context, stream string, query messageQuery) (bus.Record, error) {
	var answer struct{ Message bus.Record } // the server's JSON keys match these field names
	call := "STREAM.MSG.GET." + stream
	err := l.persist(ctx, func(ctx context.Context) error { return l.call(ctx, call, query, &answer) }, l.api(call))
	if apiError(err).ErrorCode == jetstream.JSErrCodeMessageNotFound {
		err = bus.ErrNone
	}
	answer.Message.Subject = strings.TrimPrefix(answer.Message.Subject, HeadsPrefix+l.cfg.Stream+".")
	return answer.Message, err
}

package jet

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"riskprop/bus"
)

// sync asks the server to resume delivery at the last handled message, and retries after transient
// errors. If the server cannot reset consumers, sync returns nil and leaves r.synced false.
func (r *reader) sync(ctx context.Context) error {
	var here silenceTimer
	for first := true; ; first = false {
		if r.log.usesPolling() {
			r.synced = false
			return nil
		}
		if !first || r.answered {
			r.log.rebuilt.Add(1)
			if !r.resetBackoff.pause(ctx) {
				return contextError(ctx)
			}
		}
		err := r.reset(ctx)
		switch {
		case err == nil:
			return nil
		case (!transient(err) && !errors.Is(err, errLost)) || errors.Is(err, bus.ErrClosed):
			return err
		case r.log.usesPolling(): // the attempt found an old server, which is no outage
			continue
		case !r.answered && time.Since(r.begun) >= r.log.cfg.RetryFor:
			return fmt.Errorf("gave up after %v: %w", r.log.cfg.RetryFor, err)
		}
		r.log.outages.Met(err)
		r.log.failOverIfSilent(&here, err)
	}
}

// reset makes one attempt to resume delivery. If the log is shorter than expected, reset reports a
// rollback only after Config.ReplicaLag, because a replica may be lagging.
func (r *reader) reset(ctx context.Context) error {
	l := r.log
	connection := l.reconnects()
	r.unsubscribe()
	r.verified = false
	if err := r.findOwnHead(ctx); err != nil {
		return err
	}
	before, info, err := r.subscribe(ctx)
	if errors.Is(err, context.DeadlineExceeded) {
		if gone := l.checkNotTornDown(ctx); gone != nil {
			return gone
		}
		return fmt.Errorf("the log %s does not respond (%w): %s", l.cfg.Stream, err, l.silenceAdvice())
	}
	if err != nil {
		return err
	}
	if r.end, err = r.endAfterReset(ctx, before, info); err != nil {
		return err
	}
	l.outages.over()
	l.lastReceived.Store(new(time.Now()))
	l.recordCluster(info.Cluster)
	if info.Cluster != nil {
		r.leader, r.replicated = info.Cluster.Leader, len(info.Cluster.Replicas) > 0
	}
	if r.cached != nil && r.end < r.last {
		r.discardCached()
		return r.reset(ctx)
	}
	if need := max(r.last, r.after); r.end < need {
		if r.tooShortSince.IsZero() {
			r.tooShortSince = time.Now()
		}
		if time.Since(r.tooShortSince) >= l.cfg.ReplicaLag {
			return fmt.Errorf("%w: record %d is missing", bus.ErrRollback, need)
		}
		return fmt.Errorf("%w: record %d is missing, perhaps because a replica lags behind", errLost, need)
	}
	// The last call of caughtUp may have seen stale data, so schedule another.
	r.synced = true
	r.verified = r.last == 0
	r.needCaughtUp = true
	r.tooShortSince = time.Time{}
	r.connection = connection
	r.lastProgress = time.Now()
	return nil
}

// recordCluster records where the log is stored, given the cluster info of its common stream or of
// a consumer. The info may be nil.
func (l *Log) recordCluster(info *jetstream.ClusterInfo) {
	clustered := info != nil && isCluster(info.Name, info.Leader)
	l.clustered.Store(clustered)
	l.unreplicated.Store(clustered && len(info.Replicas) == 0)
}

// subscribe moves the consumer to the last handled message and subscribes to its deliveries. It
// returns the consumer's info from before and after the move.
//
// An unused consumer is moved first, or the server would send up to 32 MB from its old position. If
// another process listens, delivery starts with the move, so the subscription must come first.
func (r *reader) subscribe(ctx context.Context) (before, after *jetstream.ConsumerResetResponse, err error) {
	// A member may not request the consumer's info directly. A reset to 0 returns the info without
	// moving the consumer.
	before, err = r.log.moveConsumer(ctx, 0)
	after = before
	if err == nil && isUnused(before) {
		after, err = r.log.moveConsumer(ctx, max(r.last, 1))
	}
	if err != nil {
		return nil, nil, err
	}
	r.answered = true
	if r.sub, err = r.log.subscribeDeliveries(); err != nil {
		return nil, nil, err
	}
	if !isUnused(after) {
		after, err = r.log.moveConsumer(ctx, max(r.last, 1))
	}
	return before, after, err
}

// isUnused reports whether the consumer has no subscriber, and has sent nothing since its reset.
func isUnused(info *jetstream.ConsumerResetResponse) bool {
	return !info.PushBound && info.Delivered.Last == nil
}

// looksEmpty reports whether the consumer was reset to the start of the log, and shows neither a
// sent nor a pending message.
func looksEmpty(info *jetstream.ConsumerResetResponse) bool {
	return info.ResetSeq == 1 && info.Delivered.Last == nil && info.NumPending == 0
}

// endAfterReset returns the number of messages in the log, given the results of subscribe.
//
// A reset's reply does not count the messages that the server has sent since the reset. A low count
// is harmless if the reader must still wait for a message, since each delivery has the true count.
//
// While a process listens, the reply cannot prove that the log is empty, because another process's
// reset can erase every trace of a delivery from it. That takes heartbeats. Their answer is reused
// for maxSilence if the replies agree, since a command reads the log several times.
func (r *reader) endAfterReset(ctx context.Context, before, after *jetstream.ConsumerResetResponse) (uint64, error) {
	l := r.log
	if end := max(r.last, 1) - 1 + after.NumPending; after.NumPending > 0 && end >= r.after {
		return end, nil
	}
	empty := looksEmpty(before) && looksEmpty(after)
	proven := l.foundEmpty.Load()
	switch {
	case empty && isUnused(before) && isUnused(after):
		l.foundEmpty.Store(new(time.Now()))
	case empty && proven != nil && time.Since(*proven) < maxSilence:
	default:
		end, err := r.awaitEnd(ctx)
		if err == nil && end == 0 {
			l.foundEmpty.Store(new(time.Now()))
		}
		return end, err
	}
	// No delivery will confirm the subscription, so check that the server has not denied it.
	l.barrier(ctx)
	l.guard.handleViolation(l.nc.LastError())
	return 0, contextError(ctx)
}

// awaitEnd returns the log's end according to the next delivery, which stays in the queue.
//
// Without a delivery, the second heartbeat has the answer. The server queues heartbeats behind the
// messages that it has sent, but the first one may predate the reset.
func (r *reader) awaitEnd(ctx context.Context) (end uint64, err error) {
	for beats := 0; beats < 2; {
		m, err := r.next(ctx)
		if err != nil {
			return 0, cmp.Or(contextError(ctx), fmt.Errorf("%w: the consumer sends no heartbeats", errLost))
		}
		if meta, err := m.Metadata(); err == nil {
			r.sub.unread(m)
			return meta.Sequence.Stream + meta.NumPending, nil
		}
		r.ackFlowControl(m)
		if last, err := strconv.ParseUint(m.Header.Get(lastHeader), 10, 64); err == nil {
			end = last
			beats++
		}
	}
	return end, nil
}

// moveConsumer resets the party's consumer to seq. It retries an "invalid reset" a few times,
// because a server also gives that answer if it fails to read the consumer's state file. On
// Windows, the read can collide with the server's own replacement of that file.
func (l *Log) moveConsumer(ctx context.Context, seq uint64) (info *jetstream.ConsumerResetResponse, err error) {
	const attempts = 6
	var b backoff
	for attempt := 1; ; attempt++ {
		err = l.once(ctx, func(ctx context.Context) (err error) {
			info, err = l.js.ResetConsumerToSequence(ctx, l.cfg.Stream, l.cfg.Party, seq)
			return err
		}, l.api("CONSUMER.RESET."+l.cfg.Stream+"."+l.cfg.Party))
		if errors.Is(err, context.DeadlineExceeded) { // an old server ignores the request
			l.recordLeaderVersion(ctx)
		}
		if !errors.Is(err, jetstream.ErrConsumerInvalidReset) || attempt == attempts {
			return info, err
		}
		if !b.pause(ctx) {
			return nil, contextError(ctx)
		}
	}
}

// unsubscribe ends the subscription and discards any status messages that queued up during a slow
// callback. Each of those messages would otherwise trigger another consumer reset.
func (r *reader) unsubscribe() {
	if r.sub != nil {
		r.sub.close()
	}
	r.sub, r.previous = nil, nats.SequencePair{}
}

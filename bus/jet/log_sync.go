package jet

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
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
	if err := r.findOwnHead(ctx); err != nil {
		return err
	}
	info, err := r.subscribe(ctx)
	if errors.Is(err, context.DeadlineExceeded) {
		if gone := l.checkNotTornDown(ctx); gone != nil {
			return gone
		}
		return fmt.Errorf("the log %s does not respond (%w): %s", l.cfg.Stream, err, createAdvice)
	}
	if err != nil {
		return err
	}
	l.outages.Over()
	l.unreplicated.Store(info.Cluster != nil && info.Cluster.Name != "" && len(info.Cluster.Replicas) == 0)
	r.end = info.Delivered.Stream + info.NumPending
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
	// Schedule another call of caughtUp, since its last call may have seen stale data.
	r.synced = true
	r.verified = r.last == 0
	r.needCaughtUp = true
	r.tooShortSince = time.Time{}
	r.connection = connection
	r.lastProgress = time.Now()
	return nil
}

// subscribe subscribes to the consumer's deliveries and moves the consumer to the last handled
// message. Before subscribing, it moves the consumer to the end of the log; otherwise the server
// would send up to 32 MB from the old position.
func (r *reader) subscribe(ctx context.Context) (*jetstream.ConsumerResetResponse, error) {
	// A reset to 0 does not move the consumer. It is the only way a member is permitted to get the
	// consumer's info.
	info, err := r.log.moveConsumer(ctx, 0)
	if err == nil && info.NumPending > 0 {
		_, err = r.log.moveConsumer(ctx, info.Delivered.Stream+info.NumPending+1)
	}
	if err != nil {
		return nil, err
	}
	r.answered = true
	if r.sub, err = r.log.nc.SubscribeSync(Deliveries(r.log.cfg.Stream, r.log.cfg.Party)); err != nil {
		return nil, translate(err)
	}
	return r.log.moveConsumer(ctx, max(r.last, 1))
}

func (l *Log) moveConsumer(ctx context.Context, seq uint64) (info *jetstream.ConsumerResetResponse, err error) {
	err = l.once(ctx, func(ctx context.Context) (err error) {
		info, err = l.js.ResetConsumerToSequence(ctx, l.cfg.Stream, l.cfg.Party, seq)
		return err
	}, l.api("CONSUMER.RESET."+l.cfg.Stream+"."+l.cfg.Party))
	return info, err
}

// unsubscribe ends the subscription. This also discards the status messages that queued up during a
// slow callback, each of which would trigger another reset.
func (r *reader) unsubscribe() {
	if r.sub != nil {
		r.sub.Unsubscribe() // fails only on a closed connection, which has no subscriptions
	}
	r.sub, r.previous = nil, nats.SequencePair{}
}

// findOwnHead looks up the last head that this party wrote, and stores it in r.own. Tail does not
// call caughtUp until it has received that head. Otherwise a restarted server that briefly reports
// an outdated end of the log could make the party overlook a head that it has already published.
//
// The lookup is repeated before each consumer reset until the reader has handled a message, because
// a partitioned server can return stale heads for several seconds.
func (r *reader) findOwnHead(ctx context.Context) error {
	l := r.log
	if (r.last > 0 && r.cached == nil) || l.cfg.Auditor {
		r.own.seen = r.own.seen || r.own.subject == ""
		return nil
	}
	at, err := l.placeOf("risk.*.*.*.all." + l.cfg.Party + ".head")
	if err != nil {
		return err
	}
	try := func(ctx context.Context) error {
		m, err := l.lastMessage(ctx, at)
		if err != nil {
			return err
		}
		if seq, _ := strconv.ParseUint(m.Header.Get(jetstream.SequenceHeader), 10, 64); seq >= r.own.seq {
			r.own.seq = seq
			r.own.subject, _ = strings.CutPrefix(m.Header.Get(jetstream.SubjectHeader), HeadsPrefix+l.cfg.Stream+".")
		}
		return nil
	}
	if err := l.once(ctx, try, l.directGet(at)); err != nil && !errors.Is(err, bus.ErrNone) {
		return err
	}
	r.own.seen = r.own.subject == ""
	return nil
}

package jet

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

// Servers before 2.14 cannot reset a consumer. There, a party in the log's account requests heads
// from the leader of the common stream, as the operator does, and uses its consumer's deliveries
// only as a signal that there are new ones. A temporary consumer for each Tail would count against
// the account's limits, and could be placed on a replica that is behind or cut off.

// leaderLease is how recently a leader must have heard from a majority for its answer to be current.
// Followers answer a heartbeat every second, and start an election only after four without one.
const leaderLease = 3 * time.Second

// polls reports whether the handle reads without resetting its consumer. Once it has met an old
// server it keeps doing so, because polling also works on the others of a half-upgraded cluster.
func (l *Log) polls() bool {
	version := l.nc.ConnectedServerVersion() // empty while reconnecting
	if l.cfg.APIPrefix == DefaultAPIPrefix && version != "" && needVersion(version, 14, 0, "") != nil {
		l.metOldServer.Store(true)
	}
	return l.metOldServer.Load()
}

// currentInfo returns the state of the common stream, as reported by a leader that has a quorum. A
// leader that is cut off keeps answering for ten seconds or more, after another may be elected.
func (l *Log) currentInfo(ctx context.Context) (info *jetstream.StreamInfo, err error) {
	err = l.persist(ctx, func(ctx context.Context) error {
		info, err = l.commonInfo(ctx)
		if err == nil && !hasQuorum(info) {
			return fmt.Errorf("%w: no leader of the stream %s reaches a majority of its replicas",
				nats.ErrTimeout, l.cfg.Stream)
		}
		return err
	}, l.api("STREAM.INFO."+l.cfg.Stream))
	return info, err
}

func hasQuorum(info *jetstream.StreamInfo) bool {
	if info.Config.Replicas <= 1 {
		return true
	}
	if info.Cluster == nil || info.Cluster.Leader == "" {
		return false
	}
	reached := 1 // the leader
	for _, follower := range info.Cluster.Replicas {
		if 0 < follower.Active && follower.Active < leaderLease { // 0: never heard from
			reached++
		}
	}
	return 2*reached > info.Config.Replicas
}

// pollAsParty is run for a member or the auditor on an old server.
func (r *reader) pollAsParty(ctx context.Context) (err error) {
	l := r.log
	r.unsubscribe()
	if r.sub, err = l.nc.SubscribeSync(Deliveries(l.cfg.Stream, l.cfg.Party)); err != nil {
		return translate(err)
	}
	defer l.idleOn.Store(0)
	r.verified = false
	for {
		err := r.pollOnce(ctx)
		_, fromCallback := errors.AsType[*userError](err)
		interrupted := transient(err) || errors.Is(err, jetstream.ErrStreamNotFound)
		switch {
		case fromCallback:
			return err
		case ctx.Err() != nil:
			return ended(ctx)
		case r.answered && interrupted:
			r.verified = false
		case err != nil:
			return err
		}
	}
}

// pollOnce handles the new messages or, if there are none, waits for up to a heartbeat.
func (r *reader) pollOnce(ctx context.Context) error {
	l := r.log
	if err := r.findEnd(ctx); err != nil {
		return err
	}
	if r.verified && r.last == r.end {
		r.recordDelay()
		if r.atEnd() {
			l.idleOn.Store(r.connection + 1)
		}
		r.awaitDelivery(ctx)
		return nil
	}
	l.idleOn.Store(0)
	r.due = r.due || !r.verified // after an interruption, what caughtUp has seen may be stale
	if err := l.persist(ctx, r.findOwn); err != nil {
		return err
	}
	if err := r.fetchNew(ctx); err != nil {
		return err
	}
	r.verified = true
	if r.last < r.end { // another leader has answered
		r.trouble.pause(ctx)
	}
	return r.reportEnd()
}

// findEnd sets r.end. If the connection was lost, the answer is late or the stream is a new one, the
// reader must verify its last message again, and is not current meanwhile.
func (r *reader) findEnd(ctx context.Context) error {
	l := r.log
	silence := time.AfterFunc(maxSilence, func() { l.idleOn.Store(0) })
	info, err := l.currentInfo(ctx)
	late := !silence.Stop()
	if err != nil {
		l.idleOn.Store(0)
		return err
	}
	connection := l.reconnects()
	if r.answered && (late || connection != r.connection || !info.Created.Equal(r.created)) {
		l.rebuilt.Add(1)
		r.verified = false
	}
	r.answered = true
	r.connection = connection
	r.created = info.Created
	r.end = info.State.LastSeq
	l.heard.Store(new(time.Now()))
	l.single.Store(InCluster(l.nc) && info.Config.Replicas == 1)
	return nil
}

// awaitDelivery waits for up to a heartbeat until the consumer delivers a new message.
func (r *reader) awaitDelivery(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, heartbeat)
	defer cancel()
	for {
		m, err := r.sub.NextMsgWithContext(ctx)
		if err != nil { // the next request reports a lost connection
			return
		}
		meta, err := m.Metadata()
		if err != nil { // a heartbeat, or flow control
			r.answer(m)
		} else if meta.Sequence.Stream > r.last {
			r.log.idleOn.Store(0)
			return
		}
	}
}

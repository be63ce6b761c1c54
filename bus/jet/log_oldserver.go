package jet

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

// Servers before 2.14 cannot reset a consumer. On these servers, a party in the log's account polls
// the leader of the common stream for heads, as the operator does, and uses its consumer's
// deliveries only as a wake-up signal. Tail avoids temporary consumers, which would count against
// the account's limits and could be placed on a lagging or partitioned replica.

// leaderLease is how long a leader's replies are trusted after it last heard from a majority.
// Followers answer a heartbeat every second, and start an election only after four seconds without
// one.
const leaderLease = 3 * time.Second

// usesPolling reports whether the handle must poll for heads because a server older than 2.14
// cannot reset its consumer. The result stays true once such a server has been seen, since polling
// also works on the newer servers of a partly upgraded cluster.
func (l *Log) usesPolling() bool {
	if version := l.nc.ConnectedServerVersion(); version != "" && !MayForward(l.nc) { // empty while reconnecting
		l.recordVersion(version)
	}
	return cmp.Or(l.origin, l).sawOldServer.Load()
}

// recordVersion makes the handle and its siblings poll if version, that of a server that may store
// the log, is older than 2.14. A member with its own account is not permitted to poll.
func (l *Log) recordVersion(version string) {
	if l.cfg.APIPrefix == DefaultAPIPrefix && requireVersion(version, 14, 0, "") != nil {
		cmp.Or(l.origin, l).sawOldServer.Store(true)
	}
}

// recordLeaderVersion calls recordVersion for the server that leads the party's consumer. Behind a
// leaf node or in a partly upgraded cluster, that is not the connected server. Servers before 2.11
// report no version, which recordVersion treats as old.
func (l *Log) recordLeaderVersion(ctx context.Context) {
	if l.cfg.APIPrefix != DefaultAPIPrefix {
		return
	}
	// After an error, the next unanswered reset tries again.
	_ = l.once(ctx, func(ctx context.Context) error {
		consumer, err := l.js.PushConsumer(ctx, l.cfg.Stream, l.cfg.Party)
		if err == nil {
			l.recordVersion(consumer.CachedInfo().Config.Metadata["_nats.ver"])
		}
		return err
	}, l.api("CONSUMER.INFO."+l.cfg.Stream+"."+l.cfg.Party))
}

// currentInfo returns the state of the common stream, as reported by a leader that has a quorum.
// The check is needed because a partitioned leader keeps replying for ten seconds or more, by which
// time it may have been replaced.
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
	reached := 1 // count the leader itself
	for _, follower := range info.Cluster.Replicas {
		if 0 < follower.Active && follower.Active < leaderLease { // Active is 0 if the follower has never responded
			reached++
		}
	}
	return 2*reached > info.Config.Replicas
}

// pollAsParty is the read loop for a member or the auditor on a server older than 2.14.
func (r *reader) pollAsParty(ctx context.Context) (err error) {
	l := r.log
	r.unsubscribe()
	if r.sub, err = l.subscribeDeliveries(); err != nil {
		return err
	}
	defer l.idleOn.Store(0)
	r.verified = false
	for {
		err := r.pollOnce(ctx)
		_, fromCallback := errors.AsType[*callbackError](err)
		interrupted := transient(err) || errors.Is(err, jetstream.ErrStreamNotFound)
		switch {
		case fromCallback:
			return err
		case ctx.Err() != nil:
			return contextError(ctx)
		case r.answered && interrupted:
			r.verified = false
		case err != nil:
			return err
		}
	}
}

// pollOnce handles any new messages. If there are none, it waits for up to one heartbeat interval.
func (r *reader) pollOnce(ctx context.Context) error {
	l := r.log
	if err := r.findEnd(ctx); err != nil {
		return err
	}
	if r.verified && r.last == r.end {
		r.repairStall(ctx, r.recordDelay(), time.Now())
		if r.atEnd() {
			l.idleOn.Store(r.connection + 1)
		}
		r.awaitDelivery(ctx)
		return nil
	}
	l.idleOn.Store(0)
	// The last call of caughtUp may have seen stale data, so repeat it after an interruption.
	r.needCaughtUp = r.needCaughtUp || !r.verified
	if err := l.persist(ctx, r.findOwnHead); err != nil {
		return err
	}
	if err := r.fetchNew(ctx); err != nil {
		return err
	}
	r.verified = true
	if r.last < r.end { // the leader has changed since findEnd, and the new one has fewer messages
		r.resetBackoff.pause(ctx)
	}
	return r.reportEnd(ctx)
}

// findEnd asks the server for the common stream's last sequence number and stores it in r.end. It
// clears r.verified if the client has reconnected, the request took longer than maxSilence or the
// stream was recreated. Log.Current is then false until the reader has checked that the log still
// holds the last handled message.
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
	l.lastReceived.Store(new(time.Now()))
	l.recordCluster(info.Cluster)
	return nil
}

// awaitDelivery waits up to one heartbeat interval for the consumer to deliver a new message.
func (r *reader) awaitDelivery(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, heartbeat)
	defer cancel()
	for {
		m, err := r.sub.next(ctx)
		if err != nil { // if the connection was lost, the next request reports it
			return
		}
		meta, err := m.Metadata()
		if err != nil { // heartbeat or flow control message
			r.ackFlowControl(m)
		} else if meta.Sequence.Stream > r.last {
			r.log.idleOn.Store(0)
			return
		}
	}
}

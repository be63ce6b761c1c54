package jet

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

const (
	// scanBatch is the maximum number of messages that one consumer scans. It bounds the data in
	// flight, since the operator has no permission to send acknowledgements or flow control
	// replies.
	scanBatch = 1000
	// maxScanConsumers limits the number of consumers created for one batch. The cluster places
	// each on a random replica, so reaching every replica can take many tries.
	maxScanConsumers = 50
	// scanBeat is the heartbeat interval of a scan's consumer. If an up-to-date replica sends
	// scanIdle heartbeats in a row without delivering a message, the next message is considered
	// lost.
	scanBeat = 250 * time.Millisecond
	scanIdle = 20
	// scanWait is how long to wait for replicas that are starting.
	scanWait = 5 * time.Second
	// A replica that is silent for scanSilence is considered offline, because a killed server does
	// not announce its shutdown.
	scanSilence = 3 * time.Second
)

// Verify makes every replica of the named streams read its messages, which verifies their
// checksums. Only headers are transferred. Verify scans the streams round-robin, newest batch
// first, so a scan cut short by a deadline is still useful. It uses one temporary consumer at a
// time and requires the operator's permissions.
//
// If a replica cannot read a message, the error is a [*Problem] that wraps [ErrDamaged] and names
// the server. Any other error means that no damage was found, but the scan is incomplete. If the
// only obstacle is an offline server, an account limit or a missing permission, the error is a
// Problem marked as a warning.
func Verify(ctx context.Context, nc *Conn, cfg LogConfig, streams ...string) error {
	o, err := newOperator(ctx, nc, cfg)
	if err != nil {
		return err
	}
	if err := o.loadAccount(ctx); err != nil {
		return err
	}
	v := &verifier{operator: o, batch: scanBatch, damage: make(map[string]string), behind: make(map[string]string)}
	if most := o.account.Limits.MaxAckPending; most > 0 {
		v.batch = min(v.batch, uint64(most))
	}
	ready := time.Now().Add(scanWait)
	for _, name := range streams {
		s := &scan{stream: name}
		v.scans = append(v.scans, s)
		v.recordSkipped(v.plan(ctx, s, ready))
	}
	for queue := slices.Clone(v.scans); len(queue) > 0; queue = queue[1:] {
		s := queue[0]
		if s.last == 0 {
			continue
		}
		first := s.last - min(s.last, v.batch) + 1
		err := v.scanReplicas(ctx, s, first)
		if err != nil && v.plan(ctx, s, ready) == nil { // a server may just have stopped or started
			err = v.scanReplicas(ctx, s, first)
		}
		if err != nil {
			v.recordSkipped(fmt.Errorf("stream %s: %w", s.stream, err))
			continue
		}
		s.last, queue = first-1, append(queue, s)
	}
	return v.result()
}

// verifier holds the state of one call to Verify.
type verifier struct {
	*operator
	batch          uint64
	scans          []*scan
	damage, behind map[string]string // descriptions of unreadable messages and of replica lag, by server name
	commonDamaged  bool              // whether damage was found in the common stream
	unavailable    error             // first warning about an offline server, account limit or denied request
	failed         error             // first error, other than a warning, that left the scan incomplete
}

// scan tracks the progress of verifying one stream.
type scan struct {
	stream   string
	replicas int
	servers  []string // running servers that hold a replica, leader first
	// last is the highest sequence number still to be scanned, or 0 if nothing remains.
	last uint64
}

func (v *verifier) recordSkipped(err error) {
	if p, ok := errors.AsType[*Problem](err); ok && errors.Is(err, ErrLimit) {
		v.unavailable = cmp.Or[error](v.unavailable, warning(p.Cause, p.Remedy, err))
	} else if errors.Is(err, ErrDenied) {
		v.unavailable = cmp.Or[error](v.unavailable,
			warning(err.Error(), askAdmin+"let the operator create consumers", err))
	} else {
		v.failed = cmp.Or(v.failed, err)
	}
}

func (v *verifier) leader(c *jetstream.ClusterInfo) string {
	if c == nil {
		return v.nc.ConnectedServerName()
	}
	return c.Leader
}

// plan records in s which running servers hold the stream. On the first call it also records the
// stream's last sequence number. It waits for lagging replicas until the given deadline.
func (v *verifier) plan(ctx context.Context, s *scan, ready time.Time) error {
	offline := func(r *jetstream.PeerInfo) bool {
		return r.Offline || r.Active > scanSilence || (r.Active == 0 && !r.Current)
	}
	unready := func(r *jetstream.PeerInfo) bool { return offline(r) || !r.Current }
	for pauses := new(backoff); ; {
		var info jetstream.StreamInfo
		err := v.retryStream(ctx, s.stream, func(ctx context.Context) error {
			stream, err := v.js.Stream(ctx, s.stream)
			if err != nil {
				return err
			}
			info = *stream.CachedInfo()
			if v.leader(info.Cluster) == "" {
				return fmt.Errorf("%w: the stream has no leader", errAgain)
			}
			return nil
		})
		if err != nil {
			return err
		}
		followers := cmp.Or(info.Cluster, &jetstream.ClusterInfo{}).Replicas
		if slices.ContainsFunc(followers, unready) && time.Now().Before(ready) && pauses.pause(ctx) {
			continue
		}
		s.replicas = info.Config.Replicas
		s.servers = []string{v.leader(info.Cluster)}
		s.last = cmp.Or(s.last, info.State.LastSeq)
		for _, r := range followers {
			if !offline(r) {
				s.servers = append(s.servers, r.Name)
			} else if v.unavailable == nil {
				v.unavailable = warning(fmt.Sprintf("the server %q is offline", r.Name), "start it and check again")
			}
		}
		return nil
	}
}

// scanReplicas checks that each server in s.servers can read the messages in [first, s.last], and
// records any damage or lag in v. It skips servers already known to lag.
func (v *verifier) scanReplicas(ctx context.Context, s *scan, first uint64) error {
	left := slices.DeleteFunc(slices.Clone(s.servers), func(server string) bool { return v.behind[server] != "" })
	for range maxScanConsumers {
		consumer, err := v.createScanConsumer(ctx, s.stream, first)
		if err != nil {
			return err
		}
		server := s.servers[0] // a standalone server does not name itself in a consumer's info
		if consumer.Cluster != nil {
			server = consumer.Cluster.Leader
		}
		if i := slices.Index(left, server); i >= 0 {
			left = slices.Delete(left, i, i+1)
			var lost uint64
			lost, err = v.firstLost(ctx, consumer.Config.DeliverSubject, first, s.last)
			// If a follower has not yet received the missing message, it is lagging, not damaged.
			// The leader can report a follower as up to date while that follower is still copying
			// the stream.
			if server != s.servers[0] && lost >= first+consumer.NumPending {
				v.behind[server] = fmt.Sprintf("the server %q has not caught up with %s", server, s.stream)
			} else if lost > 0 {
				v.commonDamaged = v.commonDamaged || s.stream == v.want.Name
				v.damage[server] = cmp.Or(v.damage[server],
					fmt.Sprintf("the server %q cannot read message %d of %s", server, lost, s.stream))
			}
		}
		// If the deletion fails, the consumer expires on its own.
		_ = v.once(context.WithoutCancel(ctx), func(ctx context.Context) error {
			return v.js.DeleteConsumer(ctx, s.stream, consumer.Name)
		})
		if err != nil || len(left) == 0 {
			return err
		}
	}
	return fmt.Errorf("the cluster did not place a consumer on the servers %q", left)
}

// createScanConsumer creates a consumer on a replica chosen by the cluster. The consumer sends its
// subscriber one batch of messages, starting at the given sequence number.
func (v *verifier) createScanConsumer(
	ctx context.Context, stream string, first uint64,
) (*jetstream.ConsumerInfo, error) {
	name := "verify-" + rand.Text()
	call := "CONSUMER.CREATE." + stream + "." + name
	request := map[string]any{"stream_name": stream, "config": jetstream.ConsumerConfig{
		Name: name, Replicas: 1, MemoryStorage: true, InactiveThreshold: 10 * time.Second,
		DeliverSubject: v.nc.NewInbox(), HeadersOnly: true, IdleHeartbeat: scanBeat,
		DeliverPolicy: jetstream.DeliverByStartSequencePolicy, OptStartSeq: first,
		AckPolicy: jetstream.AckAllPolicy, AckWait: time.Hour, MaxAckPending: int(v.batch),
	}}
	info := new(jetstream.ConsumerInfo)
	return info, v.persist(ctx, func(ctx context.Context) error {
		return v.call(ctx, call, request, info)
	}, v.api(call))
}

// firstLost subscribes to a consumer's delivery subject and returns the lowest stream sequence
// number in [first, last] that the server fails to read, or 0 if there is none. The consumer
// numbers its deliveries separately. A gap in those numbers means a loss in transit rather than on
// disk, and yields errLost.
func (v *verifier) firstLost(ctx context.Context, deliveries string, first, last uint64) (uint64, error) {
	messages := make(chan *nats.Msg, 2*scanBatch)
	sub, err := v.nc.ChanSubscribe(deliveries, messages)
	if err != nil {
		return 0, translate(err)
	}
	defer sub.Unsubscribe() // fails only if the subscription is already closed or draining
	for next, idle := first, 0; next <= last; {
		var m *nats.Msg
		select {
		case m = <-messages:
		case <-time.After(maxStall):
			return 0, errLost
		case <-ctx.Done():
			return 0, ctx.Err()
		}
		var delivered, passed uint64 // last consumer and stream sequence numbers before message m
		meta, err := m.Metadata()
		if err == nil {
			delivered = meta.Sequence.Consumer - 1
			passed = meta.Sequence.Stream - 1
			idle = 0
		} else { // a heartbeat
			delivered, _ = strconv.ParseUint(m.Header.Get("Nats-Last-Consumer"), 10, 64)
			passed, _ = strconv.ParseUint(m.Header.Get(lastHeader), 10, 64)
			idle++
		}
		switch {
		case delivered != next-first, passed < next-1:
			return 0, errLost
		case passed >= next, idle >= scanIdle:
			return next, nil
		case idle == 0:
			next++
		}
	}
	return 0, nil
}

func (v *verifier) result() error {
	cause := strings.Join(append(slices.Sorted(maps.Values(v.damage)), slices.Sorted(maps.Values(v.behind))...), ", ")
	switch {
	case len(v.damage) > 0:
		return problem(cause, v.remedy(), ErrDamaged)
	case len(v.behind) > 0:
		return problem(cause, "check again later; if it stays behind, "+
			"restart it with an empty store and keep the old one")
	}
	return cmp.Or(v.failed, v.unavailable)
}

// remedy returns repair instructions for the damage found. It recommends a restore only if there is
// a stream whose replicas are all on damaged servers.
func (v *verifier) remedy() string {
	known := v.failed == nil && v.unavailable == nil
	var intact []string
	for _, s := range v.scans {
		sound := slices.DeleteFunc(slices.Clone(s.servers), func(server string) bool { return v.damage[server] != "" })
		if len(sound) == 0 && len(s.servers) >= max(s.replicas, 1) {
			if v.commonDamaged {
				return commonAdvice + "; otherwise " + RestoreAdvice()
			}
			return RestoreAdvice()
		}
		sound = slices.DeleteFunc(sound, func(server string) bool { return v.behind[server] != "" })
		known, intact = known && len(sound) > 0, append(intact, sound...)
	}
	switch {
	case !known:
		return "keep all stores, and run riskprop log check when all servers are up to date: another one may be intact"
	case len(v.damage)+len(v.behind) == 1:
		return "stop that server, move its damaged store away and start it again: it copies the log from the others"
	}
	slices.Sort(intact)
	if len(slices.Compact(intact)) > 1 { // the streams are spread over more than three servers
		return "keep all stores, and ask the servers' administrator to replace those replicas from the intact ones"
	}
	// Never advise emptying two stores: two empty servers can form a new cluster without the log.
	return fmt.Sprintf("the server %q is intact: stop the parties and all servers, move the other two stores away, "+
		"put a copy of its store in place of each (never empty two stores), and start all again", intact[0])
}

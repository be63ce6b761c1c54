package jet

import (
	"cmp"
	"context"
	"crypto/rand"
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
	// scanPage is the number of messages that one consumer scans. The operator may neither
	// acknowledge messages nor answer flow control, so this is what bounds the data in flight.
	scanPage = 1000
	// scanDraws bounds the consumers for one page. The cluster places each on a random replica.
	scanDraws = 50
	// A replica that is up to date, but idle for scanIdle heartbeats, lacks the next message.
	scanBeat = 250 * time.Millisecond
	scanIdle = 20
)

// Verify makes every replica of the named streams read its messages, which verifies their checksums.
// Only headers are transferred. It takes the streams in turn, newest messages first, so it is also
// useful with a deadline. It needs one temporary consumer, and only the operator can call it.
//
// If a replica cannot read a message, the error is a [*Problem] that wraps [ErrDamaged] and names
// the server. Any other error means that no damage was found, but the scan is incomplete.
func Verify(ctx context.Context, nc *Conn, cfg LogConfig, streams ...string) error {
	o, err := newOperator(ctx, nc, cfg)
	if err != nil {
		return err
	}
	if err := o.loadAccount(ctx); err != nil {
		return err
	}
	v := &verifier{operator: o, page: scanPage, damage: make(map[string]string)}
	if most := o.account.Limits.MaxAckPending; most > 0 {
		v.page = min(v.page, uint64(most))
	}
	var queue []*scan
	for _, name := range streams {
		v.skip(o.each(ctx, name, func(ctx context.Context) error {
			s, err := o.js.Stream(ctx, name)
			if err == nil && s.CachedInfo().State.LastSeq > 0 {
				queue = append(queue, v.plan(s.CachedInfo()))
			}
			return err
		}))
	}
	for ; len(queue) > 0; queue = queue[1:] {
		s := queue[0]
		first := s.last - min(s.last, v.page) + 1
		if err := v.scanReplicas(ctx, s, first); err != nil {
			v.skip(fmt.Errorf("stream %s: %w", s.stream, err))
		} else if s.last = first - 1; s.last > 0 {
			queue = append(queue, s)
		}
	}
	return v.result()
}

// verifier is one call of Verify.
type verifier struct {
	*operator
	page       uint64
	damage     map[string]string // the first finding for each server
	onlyCopy   bool              // a damaged stream has no other replica
	incomplete error             // the first reason why something was not scanned
}

// scan is what remains to be verified of a stream.
type scan struct {
	stream   string
	replicas int
	servers  []string // those that are up to date
	last     uint64
}

func (v *verifier) skip(err error) { v.incomplete = cmp.Or(v.incomplete, err) }

func (v *verifier) leader(c *jetstream.ClusterInfo) string {
	if c == nil {
		return v.nc.ConnectedServerName()
	}
	return c.Leader
}

func (v *verifier) plan(info *jetstream.StreamInfo) *scan {
	s := &scan{info.Config.Name, info.Config.Replicas, []string{v.leader(info.Cluster)}, info.State.LastSeq}
	for _, replica := range cmp.Or(info.Cluster, &jetstream.ClusterInfo{}).Replicas {
		if replica.Current && !replica.Offline {
			s.servers = append(s.servers, replica.Name)
		} else {
			v.skip(fmt.Errorf("the replica of %s on the server %q is offline or behind", s.stream, replica.Name))
		}
	}
	return s
}

// scanReplicas scans the messages from first to s.last on each server.
func (v *verifier) scanReplicas(ctx context.Context, s *scan, first uint64) error {
	left := slices.Clone(s.servers)
	for range scanDraws {
		consumer, err := v.draw(ctx, s.stream, first)
		if err != nil {
			return err
		}
		server := v.leader(consumer.Cluster)
		if i := slices.Index(left, server); i >= 0 {
			left = slices.Delete(left, i, i+1)
			var lost uint64
			if lost, err = v.firstLost(ctx, consumer.Config.DeliverSubject, first, s.last); lost > 0 {
				v.damage[server] = cmp.Or(v.damage[server],
					fmt.Sprintf("the server %q cannot read message %d of %s", server, lost, s.stream))
				v.onlyCopy = v.onlyCopy || s.replicas == 1
			}
		}
		_ = v.once(context.WithoutCancel(ctx), func(ctx context.Context) error { // otherwise it expires
			return v.js.DeleteConsumer(ctx, s.stream, consumer.Name)
		})
		if err != nil || len(left) == 0 {
			return err
		}
	}
	return fmt.Errorf("the cluster places no consumer on the servers %q", left)
}

// draw creates a consumer on any one replica. It delivers one page, once somebody subscribes.
func (v *verifier) draw(ctx context.Context, stream string, first uint64) (*jetstream.ConsumerInfo, error) {
	name := "verify-" + rand.Text()
	call := "CONSUMER.CREATE." + stream + "." + name
	request := map[string]any{"stream_name": stream, "config": jetstream.ConsumerConfig{
		Name: name, Replicas: 1, MemoryStorage: true, InactiveThreshold: 10 * time.Second,
		DeliverSubject: v.nc.NewInbox(), HeadersOnly: true, IdleHeartbeat: scanBeat,
		DeliverPolicy: jetstream.DeliverByStartSequencePolicy, OptStartSeq: first,
		AckPolicy: jetstream.AckAllPolicy, AckWait: time.Hour, MaxAckPending: int(v.page),
	}}
	info := new(jetstream.ConsumerInfo)
	return info, v.persist(ctx, func(ctx context.Context) error { return v.call(ctx, call, request, info) }, v.api(call))
}

// firstLost returns the first message from first to last that a consumer skips, or 0. Deliveries
// have their own numbers, which tell a loss in transit from one on disk.
func (v *verifier) firstLost(ctx context.Context, deliveries string, first, last uint64) (uint64, error) {
	messages := make(chan *nats.Msg, 2*scanPage)
	sub, err := v.nc.ChanSubscribe(deliveries, messages)
	if err != nil {
		return 0, translate(err)
	}
	defer sub.Unsubscribe() // fails only on a closed connection, which has no subscriptions
	for next, idle := first, 0; next <= last; {
		var m *nats.Msg
		select {
		case m = <-messages:
		case <-time.After(maxStall):
			return 0, errLost
		case <-ctx.Done():
			return 0, ctx.Err()
		}
		var delivered, passed uint64 // before m
		meta, err := m.Metadata()
		if err == nil {
			delivered, passed, idle = meta.Sequence.Consumer-1, meta.Sequence.Stream-1, 0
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
	if len(v.damage) == 0 {
		return v.incomplete
	}
	remedy := "stop that server, move its damaged store away and start it again: it copies the log from the others"
	if v.onlyCopy || len(v.damage) > 1 {
		remedy = "stop the servers, move their stores away, start them again and restore a backup (riskprop log restore)"
	} else if v.incomplete != nil {
		remedy = "verify the other replicas with riskprop log check while all servers run; then " + remedy
	}
	return problem(strings.Join(slices.Sorted(maps.Values(v.damage)), ", "), remedy, ErrDamaged)
}

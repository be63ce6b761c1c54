package jet

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"riskprop/bus"
)

const (
	// heartbeat is how often the server reports to readers while there is nothing to deliver.
	heartbeat = time.Second
	// maxSilence is how long a reader waits for a message or a report before it asks again.
	maxSilence = 3 * heartbeat
)

// Headers of the server's reports.
const (
	lastHeader    = "Nats-Last-Stream"      // sequence number of the last message that was delivered
	stalledHeader = "Nats-Consumer-Stalled" // the server waits for a message to this subject
)

// errLost means that deliveries were late or incomplete. The reader must ask for them again.
var errLost = errors.New("reading was interrupted")

// Tail implements bus.Log.
//
// Tail returns an error if it gets no first answer within Config.RetryFor. After that it continues
// through lost connections and restarts of the server, however long they take.
func (l *Log) Tail(ctx context.Context, after uint64, filter string,
	record func(bus.Record) error, caughtUp func() error,
) error {
	if err := bus.CheckFilter(filter); err != nil {
		return err
	}
	r := &reader{log: l, after: after, filter: filter, record: record, caughtUp: caughtUp, begun: time.Now(), seen: make(map[string]bool)}
	err := r.run(ctx)
	var own *userError
	if errors.As(err, &own) {
		return own.err
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	return fmt.Errorf("%s tails %s: %w", l.cfg.Party, filter, err)
}

// userError marks an error of a callback, which Tail returns unchanged.
type userError struct{ err error }

func (e *userError) Error() string { return e.err.Error() }

// reader is one Tail. The sequence numbers of the common stream have no gaps, so a reader only
// needs to know the last one. It always begins with the first message, since the stream can hold a
// record twice.
type reader struct {
	log      *Log
	after    uint64
	filter   string
	record   func(bus.Record) error
	caughtUp func() error
	sub      *nats.Subscription // to what the server delivers

	last       uint64          // all messages up to this sequence number were handled
	digest     []byte          // SHA-256 of the data of the last message
	seen       map[string]bool // subjects that match the filter
	end        uint64          // number of messages that the log has, by the latest estimate of the server
	own        ownHead
	due        bool      // caughtUp must be called at the end of the log
	synced     bool      // the messages after the last one are being delivered
	verified   bool      // the log still has the last message
	connection uint64    // number of the connection on which that was found out
	moved      time.Time // when the last message was handled, or the messages after it were asked for

	begun    time.Time
	trouble  backoff   // before the next reset; it begins anew when a message was handled
	answered bool      // the log has answered at least once
	doubtful time.Time // when the log was first found to be too short; zero if it is not
}

// ownHead is the last head that this party had written before.
type ownHead struct {
	last string // its subject; empty if there is none
	seq  uint64 // its number in the stream of this party's heads
	seen bool   // the reader has seen it
}

// run reads until a callback fails, ctx ends or the log reports a final error.
func (r *reader) run(ctx context.Context) error {
	l := r.log
	subject := Deliveries(l.cfg.Stream, l.cfg.Party)
	ctx, done := l.guard.watch(ctx, subject)
	defer done()
	sub, err := l.nc.SubscribeSync(subject)
	if err != nil {
		return translate(err)
	}
	defer sub.Unsubscribe() // fails only on a closed connection, which has no subscriptions
	r.sub = sub
	for {
		if !r.synced || l.reconnects() != r.connection {
			if err := r.sync(ctx); err != nil {
				return err
			}
		}
		if r.due && r.verified && r.last >= r.end && r.own.seen {
			r.due = false
			if err := r.caughtUp(); err != nil {
				return &userError{err}
			}
		}
		if err := r.receive(ctx); err != nil {
			return err
		}
	}
}

// receive waits for the next message and handles it.
func (r *reader) receive(ctx context.Context) error {
	wait, cancel := context.WithTimeout(ctx, maxSilence)
	defer cancel()
	m, err := r.sub.NextMsgWithContext(wait)
	switch {
	case ctx.Err() != nil:
		return ended(ctx)
	case errors.Is(err, nats.ErrConnectionClosed), errors.Is(err, nats.ErrBadSubscription):
		return fmt.Errorf("%w: %w", bus.ErrClosed, err)
	case err != nil, r.log.reconnects() != r.connection: // the message may come from another log
		r.synced = false
		return nil
	}
	now := time.Now()
	r.log.heard.Store(&now)
	meta, err := m.Metadata()
	if err != nil { // only the server's own reports lack it
		return r.report(m)
	}
	if err := r.handle(m, meta); err != nil {
		return err
	}
	if (!r.verified || r.last < r.end) && time.Since(r.moved) > maxSilence { // the messages are for another process
		r.synced = false
	}
	return nil
}

// drop forgets what was delivered before a reset. While a callback computes, reports pile up, and
// each would ask for another reset.
func (r *reader) drop() {
	for n, _, err := r.sub.Pending(); err == nil && n > 0; n-- {
		m, err := r.sub.NextMsg(maxSilence)
		if errors.Is(err, nats.ErrSlowConsumer) { // said once, before the messages that are left
			m, err = r.sub.NextMsg(maxSilence)
		}
		if err != nil {
			return // on a closed connection, as the reset will find out
		}
		if _, err := m.Metadata(); err != nil {
			r.answer(m)
		}
	}
}

// answer tells the server that the reader keeps up, if a report asks.
func (r *reader) answer(m *nats.Msg) {
	for _, answer := range []string{m.Reply, m.Header.Get(stalledHeader)} {
		if answer != "" {
			if err := r.log.nc.Publish(answer, nil); err != nil {
				r.synced = false // on a lost connection
			}
		}
	}
}

// report handles a report of the server: a heartbeat, or the question whether the reader keeps up.
func (r *reader) report(m *nats.Msg) error {
	r.answer(m)
	last, err := strconv.ParseUint(m.Header.Get(lastHeader), 10, 64)
	switch {
	case err != nil:
	case last != r.last || !r.verified:
		r.synced = false
	case m.Header.Get(stalledHeader) != "": // paused by flow control
	case last < r.end: // paused for another reason, or the estimate was too high: ask again
		r.synced = false
	default: // the end of the log
		r.end = last
		late := r.log.underway.late(r.filter, r.seen)
		if !r.own.seen && time.Since(r.begun) > maxBehind {
			late = r.begun
		}
		r.log.behind.Store(nil)
		if !late.IsZero() {
			r.log.behind.Store(&late)
		}
	}
	return nil
}

// handle handles a message of the common stream.
func (r *reader) handle(m *nats.Msg, meta *nats.MsgMetadata) error {
	seq := meta.Sequence.Stream
	r.end = seq + meta.NumPending
	// The subject is that under which the member's stream took the message. Do not look at the
	// headers, which are the member's.
	subject, whole := strings.CutPrefix(m.Subject, HeadsPrefix+r.log.cfg.Stream+".")
	r.own.seen = r.own.seen || subject == r.own.last
	switch {
	case !r.verified && seq == r.last:
		if !bytes.Equal(digest(m.Data), r.digest) {
			return fmt.Errorf("%w: record %d was changed", bus.ErrRollback, seq)
		}
		r.verified = true
		return nil
	case !r.verified || seq <= r.last: // sent before the last sync, or for another process of this party
		return nil
	case seq > r.last+1, !whole:
		r.synced = r.last == 0 // then the message was sent for another process, before the first sync
		return nil
	}
	next := bus.Record{Seq: seq, Subject: subject, Data: m.Data, Time: meta.Timestamp}
	sum := digest(m.Data)
	if err := r.deliver(next); err != nil {
		return err
	}
	r.last, r.digest, r.moved, r.trouble = seq, sum, time.Now(), backoff{}
	return nil
}

// deliver passes a record to the callback if it is the first one under a subject that matches the
// filter.
func (r *reader) deliver(next bus.Record) error {
	switch {
	case bus.CheckRecord(next.Subject, next.Data) != nil:
		r.log.noise.Add(1)
		return nil
	case !bus.Match(r.filter, next.Subject) || r.seen[next.Subject]:
		return nil
	}
	r.seen[next.Subject] = true
	if next.Seq <= r.after {
		return nil
	}
	r.due = true
	if err := r.record(next); err != nil {
		return &userError{err}
	}
	return nil
}

// sync asks the server to deliver everything from the last message handled, however often that
// takes.
func (r *reader) sync(ctx context.Context) error {
	var here stay
	for first := true; ; first = false {
		if !first || r.answered {
			r.log.rebuilt.Add(1)
			if !r.trouble.pause(ctx) {
				return ended(ctx)
			}
		}
		err := r.reset(ctx)
		switch {
		case err == nil:
			return nil
		case !transient(err) && !errors.Is(err, errLost) || errors.Is(err, bus.ErrClosed):
			return err
		case !r.answered && time.Since(r.begun) >= r.log.cfg.RetryFor:
			return fmt.Errorf("gave up after %v: %w", r.log.cfg.RetryFor, err)
		}
		r.log.outages.Met(err)
		r.log.noAnswer(&here, err)
	}
}

// reset makes one attempt to sync. If the log is too short, reset reports a rollback only after
// Config.ReplicaLag, because a replica may lag behind.
func (r *reader) reset(ctx context.Context) error {
	l, from := r.log, max(r.last, 1)
	connection := l.reconnects()
	if err := r.findOwn(ctx); err != nil {
		return err
	}
	r.drop()
	var info *jetstream.ConsumerResetResponse
	try := func(ctx context.Context) (err error) {
		info, err = l.js.ResetConsumerToSequence(ctx, l.cfg.Stream, l.cfg.Party, from)
		return err
	}
	err := l.once(ctx, try, l.api("CONSUMER.RESET."+l.cfg.Stream+"."+l.cfg.Party))
	if errors.Is(err, context.DeadlineExceeded) {
		return fmt.Errorf("%w: too few servers are running, or there is no log %s that is prepared for %s (riskprop log create)",
			err, l.cfg.Stream, l.cfg.Party)
	}
	if err != nil {
		return err
	}
	r.answered = true
	l.outages.Over()
	l.single.Store(info.Cluster != nil && info.Cluster.Name != "" && len(info.Cluster.Replicas) == 0)
	r.end = info.Delivered.Stream + info.NumPending
	if need := max(r.last, r.after); r.end < need {
		if r.doubtful.IsZero() {
			r.doubtful = time.Now()
		}
		if time.Since(r.doubtful) >= l.cfg.ReplicaLag {
			return fmt.Errorf("%w: record %d is missing", bus.ErrRollback, need)
		}
		return fmt.Errorf("%w: record %d is missing, perhaps because a replica lags behind", errLost, need)
	}
	// Call caughtUp again, because what it found at the end of the log may have been stale.
	r.synced, r.verified, r.due, r.doubtful, r.connection = true, r.last == 0, true, time.Time{}, connection
	r.moved = time.Now()
	return nil
}

// findOwn finds out which head this party had written last before Tail began. Tail calls caughtUp
// only after it: a server that has just come back can deliver an earlier end of the log first, and
// a party must not forget what it has said. Until the reader has got a message, findOwn asks before
// each reset: a server that is cut off knows only earlier heads, but can answer for some seconds.
func (r *reader) findOwn(ctx context.Context) error {
	l := r.log
	if r.last > 0 || l.cfg.Auditor {
		r.own.seen = r.own.seen || r.own.last == ""
		return nil
	}
	at, err := l.placeOf("risk.*.*.*.all." + l.cfg.Party + ".head")
	if err != nil {
		return err
	}
	try := func(ctx context.Context) error {
		m, err := l.nc.RequestWithContext(ctx, l.directGet(at), nil) // the last message that matches
		if err != nil {
			return err
		}
		switch status := m.Header.Get(statusHeader); status {
		case "":
			seq, _ := strconv.ParseUint(m.Header.Get(jetstream.SequenceHeader), 10, 64)
			if seq >= r.own.seq {
				r.own.seq = seq
				r.own.last, _ = strings.CutPrefix(m.Header.Get(jetstream.SubjectHeader), HeadsPrefix+l.cfg.Stream+".")
			}
			return nil
		case statusNotFound:
			return nil
		default:
			return fmt.Errorf("%w: direct get has status %s", errAgain, status)
		}
	}
	if err := l.once(ctx, try, l.directGet(at)); err != nil {
		return err
	}
	r.own.seen = r.own.last == ""
	return nil
}

// digest returns the SHA-256 of data.
func digest(data []byte) []byte {
	sum := sha256.Sum256(data)
	return sum[:]
}

// reconnects returns the number of the current connection, from 0.
func (l *Log) reconnects() uint64 { return l.nc.Stats().Reconnects }

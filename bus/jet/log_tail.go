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

	"riskprop/bus"
)

const (
	// heartbeat is the interval between the server's heartbeats while it has nothing to deliver.
	heartbeat = time.Second
	// maxSilence is how long a reader waits for a message or heartbeat before resetting its
	// consumer.
	maxSilence = 3 * heartbeat
)

// Headers of the server's status messages.
const (
	lastHeader    = "Nats-Last-Stream"      // sequence number of the last message that was delivered
	stalledHeader = "Nats-Consumer-Stalled" // subject on which a stalled consumer expects a flow control reply
)

// errLost means that expected messages of a stream are late or missing. A retry may succeed.
var errLost = errors.New("reading was interrupted")

// Tail implements bus.Log.
//
// Tail returns an error if the log does not reply within Config.RetryFor of the call. After the
// first reply, it survives lost connections and server restarts of any duration. A gap in the log
// is reported as an [Outage], and returned as an error after Config.RetryFor; both wrap
// [ErrDamaged]. The operator's Tail gives up after any outage that lasts for Config.RetryFor.
func (l *Log) Tail(ctx context.Context, after uint64, filter string,
	record func(bus.Record) error, caughtUp func() error,
) error {
	if err := bus.CheckFilter(filter); err != nil {
		return err
	}
	r := &reader{
		log:      l,
		after:    after,
		filter:   filter,
		caughtUp: caughtUp,
		begun:    time.Now(),
		seen:     make(map[string]bool),
	}
	r.record = func(next bus.Record) error {
		if err := ctx.Err(); err != nil {
			return err
		}
		next.Data = bytes.Clone(next.Data) // the cache keeps the original
		return record(next)
	}
	r.skipCached()
	defer r.unsubscribe()
	err := r.run(ctx)
	var own *callbackError
	if errors.As(err, &own) {
		r.cacheInTransit(ctx)
		return own.err
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	return fmt.Errorf("%s cannot read the log: %w", l.cfg.Party, err)
}

// callbackError wraps an error from one of Tail's callbacks, so that Tail can return it unchanged.
type callbackError struct{ err error }

func (e *callbackError) Error() string { return e.err.Error() }

// reader holds the state of one Tail call. The common stream's sequence numbers are contiguous, so
// the last one handled identifies the reader's position. A reader always starts at the first
// message, so that it can recognize duplicate records.
type reader struct {
	log      *Log
	after    uint64
	filter   string
	record   func(bus.Record) error
	caughtUp func() error
	sub      *deliveries  // subscription to the consumer's deliveries; non-nil while synced
	cached   []bus.Record // cached heads, held back until the last one is found to match the log

	last         uint64          // sequence number of the last message handled or cached
	digest       []byte          // SHA-256 of the last handled message's data
	seen         map[string]bool // set of handled subjects that match filter; used to skip duplicates
	end          uint64          // server's latest estimate of the number of messages in the log
	own          ownHead
	needCaughtUp bool      // whether to call caughtUp on reaching the end of the log
	synced       bool      // the consumer has been reset to this reader's position
	verified     bool      // the log is known to still contain the last handled message
	connection   uint64    // reconnect count when the reader last synced or polled
	lastProgress time.Time // when the reader last handled a message or reset the consumer

	begun         time.Time
	created       time.Time // creation time of the common stream, as last seen by findEnd
	resetBackoff  backoff   // delay before the next consumer reset; cleared when a message is handled
	answered      bool      // the log has answered at least once
	tooShortSince time.Time // when the log was first found shorter than expected; zero after a sync

	gap        gap
	previous   nats.SequencePair // sequence numbers of the previous delivery; zero after a reset
	rewound    bool              // another process has moved the consumer back to messages already handled
	leader     string            // name of the server that leads the consumer; empty outside a cluster
	replicated bool              // the stream has replicas on other servers
}

// run reads the log until a callback fails, ctx is done or a permanent error occurs.
func (r *reader) run(ctx context.Context) error {
	l := r.log
	if l.cfg.Operator {
		return r.poll(ctx)
	}
	ctx, done := l.guard.watch(ctx, Deliveries(l.cfg.Stream, l.cfg.Party))
	defer done()
	for {
		if !r.synced || l.reconnects() != r.connection {
			if err := r.sync(ctx); err != nil {
				return err
			}
		}
		if !r.synced {
			return r.pollAsParty(ctx)
		}
		if err := r.reportEnd(ctx); err != nil {
			return err
		}
		if err := r.receive(ctx); err != nil {
			return err
		}
	}
}

// reportEnd calls caughtUp if a call is pending and the reader is at the end of the log.
func (r *reader) reportEnd(ctx context.Context) error {
	r.dropForgedOwnHead(ctx)
	if !r.needCaughtUp || !r.atEnd() {
		return nil
	}
	r.needCaughtUp = false
	if err := r.caughtUp(); err != nil {
		return &callbackError{err}
	}
	return nil
}

// atEnd reports whether the reader has verified its position and handled every message that it
// knows of, including this party's own last head.
func (r *reader) atEnd() bool { return r.verified && r.last >= r.end && r.own.seen }

// receive waits for the next message and handles it.
func (r *reader) receive(ctx context.Context) error {
	m, err := r.next(ctx)
	switch {
	case ctx.Err() != nil:
		return contextError(ctx)
	case errors.Is(err, nats.ErrBadSubscription):
		// The connection was closed or drained.
		return errClosed
	case err != nil, r.log.reconnects() != r.connection: // after a reconnect, the log may have been replaced
		r.synced = false
		return nil
	}
	now := time.Now()
	r.log.lastReceived.Store(&now)
	meta, err := m.Metadata()
	if err != nil { // only the server's status messages have no metadata
		return r.handleStatus(ctx, m)
	}
	if err := r.handle(m, meta); err != nil {
		return err
	}
	// If messages keep arriving but none is the one that this reader needs, reset the consumer.
	// Another process of this party may have moved it.
	if (!r.verified || r.last < r.end) && time.Since(r.lastProgress) > maxSilence {
		if r.synced && meta.Sequence.Stream > r.last {
			return r.recordMiss(false)
		}
		r.synced = false
	}
	return nil
}

// next waits up to maxSilence for a message. Before giving up, it also waits for data in transit,
// because the message may be queued behind large parts.
func (r *reader) next(ctx context.Context) (*nats.Msg, error) {
	wait, cancel := context.WithTimeout(ctx, maxSilence)
	defer cancel()
	if r.atEnd() && !r.rewound && !r.sub.hasPending() {
		r.log.idleOn.Store(r.connection + 1)
	}
	m, err := r.sub.next(wait)
	r.log.idleOn.Store(0)
	if errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil {
		r.log.barrier(ctx)
		if r.sub.hasPending() {
			r.lastProgress = time.Now()
			return r.sub.next(ctx)
		}
	}
	return m, err
}

// ackFlowControl sends a flow control reply if the status message m requests one.
func (r *reader) ackFlowControl(m *nats.Msg) {
	for _, answer := range []string{m.Reply, m.Header.Get(stalledHeader)} {
		if answer != "" {
			if err := r.log.nc.Publish(answer, nil); err != nil {
				r.synced = false // the connection was lost, so sync again
			}
		}
	}
}

// handleStatus handles a status message from the server: a heartbeat or a flow control request.
func (r *reader) handleStatus(ctx context.Context, m *nats.Msg) error {
	last, err := strconv.ParseUint(m.Header.Get(lastHeader), 10, 64)
	stalled := m.Header.Get(stalledHeader) != ""
	switch {
	case err != nil:
		r.ackFlowControl(m)
	case last > r.last, last == r.last && !r.verified:
		// A message was missed. Do not reply to flow control, which would only make the server send
		// more of the later messages.
		return r.recordMiss(false)
	case stalled: // paused by flow control
		r.ackFlowControl(m)
	case last < r.last:
		r.synced = false
	case last < r.end: // delivery stopped before the expected end, or r.end was too high
		return r.recordMiss(false)
	default: // the reader is at the end of the log
		r.end, r.rewound = last, false
		r.markIntact(last + 1)
		r.repairStall(ctx, r.recordDelay(), time.Now())
	}
	return nil
}

// recordDelay records whether one of this party's heads is overdue in the common stream. It returns
// when the oldest missing head was written, or the zero time. The reader must be at the end of the
// log, unless a head is already overdue.
func (r *reader) recordDelay() time.Time {
	written := r.log.underway.oldest(r.filter, r.seen)
	if !r.own.seen {
		written = r.begun
	}
	if !written.IsZero() && time.Since(written) > maxBehind {
		r.log.behind.Store(&written)
	} else {
		r.log.behind.Store(nil)
	}
	return written
}

// handle processes a message of the common stream, and delivers it if it is the next in sequence.
func (r *reader) handle(m *nats.Msg, meta *nats.MsgMetadata) error {
	seq := meta.Sequence.Stream
	r.end = seq + meta.NumPending
	next, isHead := r.recordOf(m, meta)
	// follows is true if the previous delivery was message r.last and no delivery has been lost
	// since. Consumer sequence numbers are contiguous, and restart at 1 after each reset.
	follows := r.previous.Consumer > 0 &&
		r.previous == nats.SequencePair{Consumer: meta.Sequence.Consumer - 1, Stream: r.last}
	r.previous = meta.Sequence
	r.rewound = seq < r.last
	r.own.observe(next)
	switch {
	case r.cached != nil && seq == r.last:
		return r.replayCached(next)
	case !r.verified && seq == r.last:
		if !bytes.Equal(digest(m.Data), r.digest) {
			return fmt.Errorf("%w: record %d was changed", bus.ErrRollback, seq)
		}
		r.verified = true
		return nil
	// Ignore messages sent before the last consumer reset, or for another process of this party.
	case !r.verified || seq <= r.last:
		return nil
	case seq > r.last+1, !isHead:
		if r.last == 0 { // m was sent for another process, before this reader first reset the consumer
			return nil
		}
		return r.recordMiss(follows)
	}
	r.log.cache.add(next)
	r.markIntact(seq)
	if err := r.deliver(next); err != nil {
		return err
	}
	r.advance(next)
	return nil
}

// recordOf converts m to a record and reports whether m's subject has this log's prefix for heads.
func (r *reader) recordOf(m *nats.Msg, meta *nats.MsgMetadata) (bus.Record, bool) {
	// Use the message's subject, which the server checked when the member published it. The headers
	// are controlled by the member and cannot be trusted.
	subject, isHead := strings.CutPrefix(m.Subject, HeadsPrefix+r.log.cfg.Stream+".")
	return bus.Record{Seq: meta.Sequence.Stream, Subject: subject, Data: m.Data, Time: meta.Timestamp}, isHead
}

// advance moves the reader's position to a record that has just been handled.
func (r *reader) advance(to bus.Record) {
	r.last = to.Seq
	r.digest = digest(to.Data)
	r.lastProgress = time.Now()
	r.resetBackoff = backoff{}
}

// deliver passes next to the callback if it is valid, matches the filter, is not a duplicate and
// has a sequence number above r.after.
func (r *reader) deliver(next bus.Record) error {
	switch {
	case bus.CheckRecord(next.Subject, next.Data) != nil:
		r.log.ignored.Add(1)
		return nil
	case !bus.Match(r.filter, next.Subject) || r.seen[next.Subject]:
		return nil
	}
	r.seen[next.Subject] = true
	if r.log.behind.Load() != nil {
		r.recordDelay()
	}
	if next.Seq <= r.after {
		return nil
	}
	r.needCaughtUp = true
	if err := r.record(next); err != nil {
		return &callbackError{err}
	}
	return nil
}

// digest returns the SHA-256 of data.
func digest(data []byte) []byte {
	sum := sha256.Sum256(data)
	return sum[:]
}

// reconnects returns the reconnect count, which identifies the current connection.
func (l *Log) reconnects() uint64 { return l.nc.Stats().Reconnects }

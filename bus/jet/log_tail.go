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
// through lost connections and restarts of the server, however long they take. A gap in the log is
// an [Outage], and after Config.RetryFor an error; both wrap [ErrDamaged]. The operator's Tail
// gives up after any outage of Config.RetryFor.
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
	var own *userError
	if errors.As(err, &own) {
		r.cacheInTransit(ctx)
		return own.err
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	return fmt.Errorf("%s cannot read the log: %w", l.cfg.Party, err)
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
	sub      *nats.Subscription // to what the server delivers; not nil while synced
	cached   []bus.Record       // messages up to last, to be delivered once it is verified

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
	created  time.Time // of the common stream, as findEnd last saw it
	trouble  backoff   // before the next reset; it begins anew when a message was handled
	answered bool      // the log has answered at least once
	tooShort time.Time // when the log was first found to be too short; zero if it is not

	gap        gap
	previous   nats.SequencePair // of the last message received since the last reset
	diverted   bool              // another process has moved the consumer past the next message
	rewound    bool              // another process has moved it back to handled messages
	leader     string            // the server that delivers; empty outside a cluster
	replicated bool              // other servers have the stream as well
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
		if err := r.reportEnd(); err != nil {
			return err
		}
		if err := r.receive(ctx); err != nil {
			return err
		}
	}
}

// reportEnd calls caughtUp if the reader has newly reached the end of the log.
func (r *reader) reportEnd() error {
	if !r.due || !r.atEnd() {
		return nil
	}
	r.due = false
	if err := r.caughtUp(); err != nil {
		return &userError{err}
	}
	return nil
}

// atEnd reports whether the reader has handled every message that it knows of.
func (r *reader) atEnd() bool { return r.verified && r.last >= r.end && r.own.seen }

// receive waits for the next message and handles it.
func (r *reader) receive(ctx context.Context) error {
	m, err := r.next(ctx)
	switch {
	case ctx.Err() != nil:
		return ended(ctx)
	case errors.Is(err, nats.ErrConnectionClosed), errors.Is(err, nats.ErrBadSubscription): // closed or drained
		return errClosed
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
		if r.synced && meta.Sequence.Stream > r.last {
			return r.missed(false)
		}
		r.synced = false
	}
	return nil
}

// next waits for a message for maxSilence, and for as long as one can be queued behind parts.
func (r *reader) next(ctx context.Context) (*nats.Msg, error) {
	wait, cancel := context.WithTimeout(ctx, maxSilence)
	defer cancel()
	if r.atEnd() && !r.rewound && !r.pending() {
		r.log.idleOn.Store(r.connection + 1)
	}
	m, err := r.sub.NextMsgWithContext(wait)
	r.log.idleOn.Store(0)
	if errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil {
		r.log.barrier(ctx)
		if r.pending() {
			r.moved = time.Now()
			return r.sub.NextMsgWithContext(ctx)
		}
	}
	return m, err
}

// pending reports whether a message is waiting.
func (r *reader) pending() bool {
	n, _, err := r.sub.Pending()
	return err == nil && n > 0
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
	last, err := strconv.ParseUint(m.Header.Get(lastHeader), 10, 64)
	stalled := m.Header.Get(stalledHeader) != ""
	switch {
	case err != nil:
		r.answer(m)
	case last > r.last, last == r.last && !r.verified: // an answer would only release what follows the gap
		return r.missed(false)
	case stalled: // paused by flow control
		r.answer(m)
	case last < r.last:
		r.synced = false
	case last < r.end: // paused for another reason, or the estimate was too high: ask again
		return r.missed(false)
	default: // the end of the log
		r.end, r.rewound = last, false
		r.intact(last + 1)
		r.recordDelay()
	}
	return nil
}

// recordDelay records whether the end of the log has been missing a head of this party for too long.
func (r *reader) recordDelay() {
	late := r.log.underway.late(r.filter, r.seen)
	if !r.own.seen && time.Since(r.begun) > maxBehind {
		late = r.begun
	}
	r.log.behind.Store(nil)
	if !late.IsZero() {
		r.log.behind.Store(&late)
	}
}

// handle handles a message of the common stream.
func (r *reader) handle(m *nats.Msg, meta *nats.MsgMetadata) error {
	seq := meta.Sequence.Stream
	r.end = seq + meta.NumPending
	next, whole := r.recordOf(m, meta)
	// The consumer numbers its deliveries without gaps, and from 1 whenever it is moved.
	follows := r.previous.Consumer > 0 &&
		r.previous == nats.SequencePair{Consumer: meta.Sequence.Consumer - 1, Stream: r.last}
	r.previous = meta.Sequence
	r.rewound = seq < r.last
	r.diverted = seq > r.last+1 && (r.diverted || meta.Sequence.Consumer == 1)
	r.own.seen = r.own.seen || next.Subject == r.own.last
	switch {
	case r.cached != nil && seq == r.last:
		return r.replayCached(next)
	case !r.verified && seq == r.last:
		if !bytes.Equal(digest(m.Data), r.digest) {
			return fmt.Errorf("%w: record %d was changed", bus.ErrRollback, seq)
		}
		r.verified = true
		return nil
	case !r.verified || seq <= r.last: // sent before the last sync, or for another process of this party
		return nil
	case r.diverted:
		// A process that parks the consumer rewinds it next, and a reset would interrupt that
		// process in turn. If it does not rewind far enough, a heartbeat or maxSilence ends the
		// wait.
		return nil
	case seq > r.last+1, !whole:
		if r.last == 0 { // sent for another process, before the first sync
			return nil
		}
		return r.missed(follows)
	}
	r.log.cache.add(next)
	r.intact(seq)
	if err := r.deliver(next); err != nil {
		return err
	}
	r.advance(next)
	return nil
}

// recordOf returns the record in a message, and whether its subject is that of a head.
func (r *reader) recordOf(m *nats.Msg, meta *nats.MsgMetadata) (bus.Record, bool) {
	// The subject is that under which the member's stream took the message. Do not look at the
	// headers, which are the member's.
	subject, whole := strings.CutPrefix(m.Subject, HeadsPrefix+r.log.cfg.Stream+".")
	return bus.Record{Seq: meta.Sequence.Stream, Subject: subject, Data: m.Data, Time: meta.Timestamp}, whole
}

// advance notes that a record was handled.
func (r *reader) advance(to bus.Record) {
	r.last = to.Seq
	r.digest = digest(to.Data)
	r.moved = time.Now()
	r.trouble = backoff{}
}

// deliver passes a record to the callback if it is the first one under a subject that matches the
// filter.
func (r *reader) deliver(next bus.Record) error {
	switch {
	case bus.CheckRecord(next.Subject, next.Data) != nil:
		r.log.ignored.Add(1)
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

// digest returns the SHA-256 of data.
func digest(data []byte) []byte {
	sum := sha256.Sum256(data)
	return sum[:]
}

// reconnects returns the number of the current connection, from 0.
func (l *Log) reconnects() uint64 { return l.nc.Stats().Reconnects }

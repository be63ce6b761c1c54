// Package node runs a party's machine on a log. It is the only place of a party that knows a log, a
// context and a logger.
//
// [Run] reads the heads of a session, opens every record, folds it into the machine, and performs
// the effects that are due: it fetches the parts of a complete round, and writes what the party has
// to send. It keeps no state that matters. After a restart it reads the heads from the beginning,
// skips the parts that the party no longer needs ([party.Machine.Skip]), and goes on where the log
// ends.
//
// On a [bus.Remote] log, the node keeps a window of parts in flight, and applies parts while it
// reads others. While the party computes and uploads a round, the node downloads the parts that
// the others have written for it so far: up to half of the memory that is free under GOMEMLIMIT,
// or 1 GiB without a limit. It uses any other log one call at a time.
//
// Records that no member signed, and repetitions, are counted, logged and ignored.
// Such a record in the slot of a member's next head is a warning, as the slot cannot be written again: the
// session will wait for that member in vain.
//
// The node appends an abort and returns the error if the machine finds that the session cannot go
// on: a member broke the protocol, the parties have different transcripts or manifests, or the log
// does not hold a part that a member signed. Trouble with the log itself, or with this party's own
// input, is returned without an abort. Started again, the party goes on.
//
// # Time
//
// Time comes in as events, through [Config].Ticks. While the node waits for others, it reports
// every nine seconds whom it is waiting for. After the deadline it appends an abort. If the session
// can go on without some members, the node votes for that after [Config].Grace, or at the deadline.
// The grace begins again if a missing member has written more of a long message meanwhile.
// Both are heads on the log, and what becomes of the session is decided by the order in which the
// log holds them.
//
// A party that has voted holds what follows from its vote. If that is the result, and the others do
// not end the session within another grace, or end it without a result, the run ends with this
// result.
//
// Parts that a round withholds until all heads are there are awaited until the deadline as well.
//
// A party whose clock is ahead would act too early, so it asks the log for its time first. Whoever
// runs the log can delay the deadline in this way, as they can by not answering.
//
// A program needs only [Event], to trace a party. The rest is exported for riskprop's own commands.
// Programs should start at [riskprop/party/riskprop].
package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/schema"
)

// Config is what a node runs.
type Config struct {
	Log     bus.Log
	Roster  *schema.Roster
	Machine *party.Machine
	Logger  zerolog.Logger // gets a line for each round, with its phase, records, bytes and seconds
	Observe func(Event)    // called for every event, one at a time; it may use the machine. May be nil

	// Applied is called like Observe, after each head or part that was read, with the machine's
	// error for it. The event is zero if the record is missing or schema.Open refuses it.
	// Applied may be nil.
	Applied func(bus.Record, schema.Event, error)

	// ReadOnly makes Run write nothing, skip no round, and return ErrIncomplete if the log ends
	// before the session.
	ReadOnly bool
	// PartTimeout is how long Run waits for a part that a head lists and the log does not hold yet,
	// as replicas may lag behind. 0 means 30 seconds. If a majority has voted to complete the round
	// with this part, one of them has read it, and a party that is given Ticks also waits until
	// the deadline.
	PartTimeout time.Duration

	// Ticks delivers the time about once a second. Without it the node waits for ever, and reports
	// no waiting.
	Ticks <-chan time.Time
	// Start is when Run is called. A party does not join a session after its deadline. Zero: always
	// in time.
	Start time.Time
	// Deadline is when the node ends a session that still waits for members. Zero: never.
	Deadline time.Time
	// Now asks the log for its time. The node does so before it acts on the deadline, and waits on
	// if the deadline has not passed by the log's clock. If Now is nil or fails, the party's own
	// clock counts.
	Now func(context.Context) (time.Time, error)
	// Grace is how long a party waits for silent members without which the session can go on.
	Grace time.Duration
	// Connected reports whether the log answers. Meanwhile the node does not wait for anybody,
	// since what it has read may be stale. Nil: it always answers.
	Connected func() bool
	// Current reports whether the log's reader is waiting at the end of the log. Otherwise a head
	// may be on its way, so the node ignores ticks. Nil: it is, whenever it has caught up.
	Current func() bool
}

// ErrLate is wrapped when a party joins a session after its deadline. It writes nothing then: its
// first record would be an abort, after which the session's name could not be used any more.
var ErrLate = errors.New("the deadline passed before this party started the session")

// ErrIncomplete is returned by a read-only run if the log ends before the session.
var ErrIncomplete = errors.New("the log ends before the session does")

// Stats counts what a node did in this run. Records that it appended again after a restart count
// again.
type Stats struct {
	Records int   // appended
	Bytes   int64 // appended
	Noise   int   // records ignored
}

// Run takes part in the session until it has ended. The result is in the machine's final round.
func Run(ctx context.Context, config Config) (Stats, error) {
	inner, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	n := &node{
		Config: config, ctx: inner, sentRound: -1, shown: -1,
		warned: make(map[string]int), pages: make(map[string]listed),
		found: make(map[schema.Slot]foundPart), failures: make(map[schema.Slot]failedPart),
	}
	session := config.Machine.Session()
	n.Logger = config.Logger.With().Str("session", session.ID).Str("protocol", session.Proto).
		Str("party", config.Machine.Self()).Logger()
	if err := n.reportRounds(); err != nil {
		return n.stats, nil // it had ended before
	}
	var ticking sync.WaitGroup
	ticking.Go(func() { n.watch(cancel) })
	err := config.Log.Tail(inner, 0, config.Machine.Filter(),
		func(r bus.Record) error { return n.locked(func() error { return n.fold(r) }) },
		func() error { return n.locked(n.caughtUp) })
	cancel(err)
	ticking.Wait()
	if cause := context.Cause(inner); errors.Is(err, context.Canceled) && ctx.Err() == nil {
		err = cause // of the clock's goroutine
	}
	switch {
	case errors.Is(err, errFinished):
		err = nil
	case ctx.Err() != nil && errors.Is(err, ctx.Err()):
		m := config.Machine
		err = fmt.Errorf("in round %d (%s), waiting for %v: %w", m.Number(), m.Name(), m.Waiting(), err)
	}
	return n.stats, err
}

// errFinished stops reading when the session has ended with a result.
var errFinished = errors.New("the session has ended")

// node is one run. The log's reader and the clock take turns under mu, which guards all that
// follows it.
type node struct {
	Config
	ctx       context.Context
	mu        sync.Mutex
	failed    error // why the run has ended
	stats     Stats
	sentRound int           // the last round in which this run has written everything
	shown     int           // the last round that was reported as begun
	majority  bool          // that round is decided by votes
	excluded  int           // number of excluded members that was reported
	left      int           // number of members that have left and were reported
	withheld  bool          // a withheld part was not there when it was to be fetched
	abort     error         // found by its subject, and still to be delivered; see lookForAborts
	pause     time.Duration // the last one of awaitWithheld
	asked     time.Time     // when awaitWithheld was to name the members that withhold parts
	round     roundStats
	pages     map[string]listed // by member, as long as its head is missing
	clock     clock
	warned    map[string]int // by member: one more than the last round in which it was warned of

	found        map[schema.Slot]foundPart // in this round, by lookup, readAhead and othersAtWork
	failures     map[schema.Slot]failedPart
	warnedAbsent int  // one more than the last round with a warning of an absent part
	backlog      bool // prefetch is still downloading; false after finitely many calls
}

// locked calls f with the machine to itself. After an error it does nothing any more.
func (n *node) locked(f func() error) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.failed == nil {
		n.failed = f()
	}
	return n.failed
}

// fold applies one record, and the parts that its round needs then.
func (n *node) fold(record bus.Record) error {
	n.clock.caughtUp = false
	if n.abort != nil {
		return n.foldAbort(record)
	}
	if err := n.apply(record); err != nil {
		return err
	}
	for n.Machine.HeadsComplete() && !n.skip() {
		if len(n.Machine.Waiting()) > 0 { // for withheld parts
			if err := n.lookForAborts(); err != nil || n.abort != nil {
				return err
			}
		}
		if err := n.perform(); err != nil {
			return err
		}
		if err := n.awaitWithheld(); err != nil {
			return err
		}
	}
	return n.reportRounds()
}

// foldAbort ends the run at an abort that counts, and ignores any other record.
func (n *node) foldAbort(record bus.Record) error {
	event, err := schema.Open(record.Subject, record.Data, n.Roster)
	if err != nil {
		return nil
	}
	err = n.abortIn(event)
	if err != nil {
		n.reportApplied(record, event, err)
	}
	return err
}

// apply opens and folds a head, and ignores one that is unsigned or stale.
func (n *node) apply(record bus.Record) error {
	event, err := schema.Open(record.Subject, record.Data, n.Roster)
	if err == nil {
		err = n.Machine.Apply(event)
	}
	n.reportApplied(record, event, err)
	stale := errors.Is(err, party.ErrStale)
	if stale && event.Head.Kind == schema.Vote {
		return nil // the round was decided before
	}
	if stale && event.Head.Kind == schema.Regular {
		n.reportHead(Late, event, record)
	}
	if stale || errors.Is(err, schema.ErrUntrusted) {
		n.stats.Noise++
		n.reportIgnored(record.Subject, len(record.Data), err)
		return nil
	}
	kind := Received
	if len(n.Machine.Left()) > n.left && event.Head.Abort == nil {
		kind = Late
	} else if err == nil && event.Head.Kind == schema.Page {
		n.pages[event.Slot.From] = n.pages[event.Slot.From].and(event)
		return nil
	}
	if err == nil && event.Head.Kind == schema.Regular {
		n.noteHead(event.Sender)
	}
	n.reportHead(kind, event, record)
	n.reportLeft()
	return n.settle(err)
}

// largeRound is the number of bytes written from which a round's memory is worth a collection.
const largeRound = 8 << 20

// noteHead notes a member's head. With its own, the party has let go of the round before. That
// memory must be free before it receives this round, or the process grows by as much again.
func (n *node) noteHead(member int) {
	n.clock.signed |= party.SetOf(member)
	if n.Roster.Member(member).Name == n.Machine.Self() && n.round.bytes >= largeRound {
		runtime.GC()
	}
}

// reportIgnored logs a record that was ignored.
func (n *node) reportIgnored(subject string, size int, err error) {
	level := zerolog.DebugLevel
	if slot, bad := schema.ParseSubject(subject); bad == nil {
		_, member := n.Roster.Index(slot.From)
		if member && slot.Round >= n.Machine.Number() && n.warned[slot.From] < n.Machine.Number()+1 {
			level = zerolog.WarnLevel // once a round, however much comes
			n.warned[slot.From] = n.Machine.Number() + 1
		}
	}
	n.Logger.WithLevel(level).Str("subject", subject).Int("bytes", size).Err(err).Msg("noise")
	n.observe(Event{Kind: Ignored, Bytes: int64(size)})
}

// caughtUp is where the party sends its messages and its head of a round. It is called when
// everything on the log has been folded. While the party waits for others, it fetches what they
// have already sent. If it has everything, it votes.
func (n *node) caughtUp() error {
	n.clock.caughtUp = true
	n.observe(Event{Kind: CaughtUp})
	if n.ReadOnly {
		return cmp.Or(n.abort, ErrIncomplete)
	}
	if n.abort != nil {
		return nil // see awaitAbort
	}
	if n.sentRound < n.Machine.Number() {
		if err := n.send(); err != nil {
			return err
		}
	}
	if err := n.prefetch(); err != nil {
		return err
	}
	return n.vote(false)
}

// send writes this party's messages and its head in the round.
func (n *node) send() error {
	number := n.Machine.Number()
	if n.late() {
		return fmt.Errorf("%w (deadline %s): use a new session id and a later deadline, or check this machine's clock",
			ErrLate, n.Deadline.UTC().Format(time.RFC3339))
	}
	if number == 0 {
		if err := n.Machine.VerifyOwn(n.recall); err != nil {
			return n.settle(err)
		}
	}
	before, start := n.stats, time.Now()
	err := n.perform()
	if errors.Is(err, party.ErrAdopted) {
		err = n.perform()
	}
	if err != nil {
		return err
	}
	n.sentRound = number
	n.reportSent(n.stats.Records-before.Records, n.stats.Bytes-before.Bytes, time.Since(start))
	return nil
}

// settle ends the run after err: with the result that this party holds, if it holds one, and
// otherwise with err, after it has told the other members if they are concerned. It returns nil if
// err is nil.
func (n *node) settle(err error) error {
	if err == nil {
		return nil
	}
	if party.VerdictOf(err).Ended() {
		if held, failure := n.hold(err); held || failure != nil {
			return failure
		}
	}
	effect, due := n.Machine.AbortFor(err)
	if !due || n.ReadOnly {
		return err
	}
	// A log that refuses the abort because the session once went further has lost that very part.
	failure := n.append(effect)
	if failure != nil && !(errors.Is(err, party.ErrMissing) && errors.Is(failure, party.ErrSplit)) {
		return errors.Join(err, fmt.Errorf("cannot notify the other members: %w", failure))
	}
	return err
}

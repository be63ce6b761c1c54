// Package node runs a [party.Machine] against a log. The machine does no I/O; the node handles log
// access, cancellation and logging for it.
//
// A part is a chunk of a message. A head is the signed record that lists a member's parts and ends
// its turn in a round; a long list is split into pages. A slot is a record's write-once address on
// the log. In this package, a run is one call to [Run].
//
// [Run] reads a session's heads, verifies them, applies them to the machine, and performs the
// resulting effects: it fetches the parts of each complete round and writes the party's messages.
// It needs no persistent state. After a restart it rereads the heads from the beginning, skips the
// parts that the party no longer needs ([party.Machine.Skip]), and resumes at the end of the log.
//
// On a [bus.Remote] log, the node transfers several parts concurrently, and applies parts while it
// reads others. Given [Config].ReadAheadDir, it also downloads long messages while their senders
// are still writing them, and while the party computes and uploads its own. Any other log is
// accessed one call at a time.
//
// Duplicates and records that no member signed are counted, logged and ignored. If one occupies the
// slot of a member's next head, the node logs a warning, because that head can then never be
// written.
//
// The node publishes an abort and returns the error if the session cannot continue: a member
// violated the protocol, the parties have different transcripts or manifests, or a signed part is
// missing from the log. Errors in accessing the log or in this party's own input are returned
// without an abort, so the party can resume after a restart.
//
// # Time
//
// The deadline and the grace period are driven by [Config].Ticks. While the node waits, it reports
// the members it is waiting for, at intervals that grow from nine seconds to an hour. After the
// deadline it publishes an abort. If the session can continue without some members, the node votes
// to do so after [Config].Grace or at the deadline. The grace period restarts if a missing member
// has written more of a long message in the meantime. Aborts and votes are both heads, and their
// order on the log decides the session's outcome.
//
// A party that votes also computes the state that its vote would lead to. If that state is the
// final result, the party keeps it even if the others fail to finish within a second grace period,
// or end the session without a result.
//
// In some rounds, members withhold their parts until all heads are on the log. The node waits for
// withheld parts until the deadline.
//
// A party whose clock is fast would give up too early, so it checks the log's clock before acting
// on the deadline. This lets the log's operator delay the deadline, but the operator could do so
// anyway by not responding.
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

// Config configures a call to [Run].
type Config struct {
	Log     bus.Log
	Roster  *schema.Roster
	Machine *party.Machine
	Logger  zerolog.Logger // receives one line per round, with its phase, records, bytes and duration
	Observe func(Event)    // if non-nil, called serially for each event; may use the machine

	// Applied, if non-nil, is called after a head or part has been read. It receives the record,
	// the decoded event and any error from applying it. The event is zero if the record is missing
	// or schema.Open rejects it. Failed prefetches are not reported. Calls are never concurrent.
	Applied func(bus.Record, schema.Event, error)

	// ReadOnly makes Run replay the session without writing records or skipping rounds. Run returns
	// ErrIncomplete if the log ends before the session does.
	ReadOnly bool
	// PartTimeout is how long Run waits for a part that a head lists but a lagging replica may not
	// have yet. Zero means 30 seconds.
	//
	// If a majority has voted to include the part in the round, a voter must have read it, so it
	// should become available. Run then waits at least until the deadline, provided that Ticks is
	// set.
	PartTimeout time.Duration

	// Ticks delivers the current time about once a second. If nil, the node waits for other members
	// indefinitely and emits no Waiting events.
	Ticks <-chan time.Time
	// Start is the time at which Run is called. If it is past the deadline, the party refuses to
	// join the session. The zero value disables this check.
	Start time.Time
	// Deadline is when the node aborts a session that is still waiting for members. The zero value
	// means no deadline.
	Deadline time.Time
	// Now returns the time by the log's clock. The node acts on the deadline only once it has
	// passed by that clock too. If Now is nil or fails, the local clock alone decides.
	Now func(context.Context) (time.Time, error)
	// Grace is how long to wait for unresponsive members if the session can continue without them.
	Grace time.Duration
	// Connected reports whether the log is reachable. While it is not, the node's view may be
	// stale, so the wait for heads does not time out. If Connected is nil, the log is assumed to be
	// reachable.
	Connected func() bool
	// Current reports whether the log reader is idle at the end of the log. While it is not, a head
	// may be in transit, so the wait for heads does not time out. If Current is nil, reaching the
	// end of the log is enough.
	Current func() bool

	// ReadAheadDir is a folder in which the node may cache a round's parts until it can verify them,
	// so that downloading overlaps with uploading. The cache is an unnamed file, which exists only
	// during rounds with long messages, and gives way to other files if the disk fills up. If
	// ReadAheadDir is empty, the node creates no file and does not read ahead.
	ReadAheadDir string
}

// ErrLate indicates that a party tried to join a session after its deadline. The party writes
// nothing, because its first record would be an abort, which would make the session ID unusable.
var ErrLate = errors.New("the deadline passed before this party started the session")

// ErrIncomplete is returned by a read-only run if the log holds an unfinished session.
var ErrIncomplete = errors.New("the log ends before the session does")

// Stats holds the counters of one call to [Run]. They include records that were appended again
// after a restart.
type Stats struct {
	Records int   // records appended
	Bytes   int64 // bytes appended
	Noise   int   // records ignored
}

// Run takes part in the session until it has ended. The result is in the machine's final round.
func Run(ctx context.Context, config Config) (Stats, error) {
	inner, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	n := &node{
		Config: config, ctx: inner, sentRound: -1, reportedRound: -1,
		warned: make(map[string]int), pages: make(map[string]partTotals),
		cache: make(map[schema.Slot]cachedPart), failures: make(map[schema.Slot]failedPart),
	}
	session := config.Machine.Session()
	n.Logger = config.Logger.With().Str("session", session.ID).Str("protocol", session.Proto).
		Str("party", config.Machine.Self()).Logger()
	if err := n.syncRound(); err != nil {
		return n.stats, nil // the machine was already done
	}
	var ticking sync.WaitGroup
	ticking.Go(func() { n.runTicks(cancel) })
	err := config.Log.Tail(inner, 0, config.Machine.Filter(),
		func(r bus.Record) error { return n.locked(func() error { return n.fold(r) }) },
		func() error { return n.locked(n.caughtUp) })
	cancel(err)
	ticking.Wait()
	n.endReadAhead()
	if cause := context.Cause(inner); errors.Is(err, context.Canceled) && ctx.Err() == nil {
		err = cause // the tick goroutine cancelled the run; return its error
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

// errFinished is a sentinel that stops the log reader once the session has a result.
var errFinished = errors.New("the session has ended")

// node is the state of one call to Run, shared by the log reader and the tick goroutine. mu guards
// the fields below it.
type node struct {
	Config
	ctx             context.Context
	mu              sync.Mutex
	failed          error // error that ended the run
	stats           Stats
	sentRound       int           // last round in which this run finished sending, or -1
	reportedRound   int           // last round for which a Began event was emitted, or -1
	majority        bool          // whether reportedRound is decided by votes
	excluded        int           // number of excluded members already logged
	left            int           // number of departed members already logged
	withheldMissing bool          // whether the last fetch found a withheld part missing
	pendingAbort    error         // abort seen by lookForAborts before the log reader reached it
	backoff         time.Duration // current polling delay in awaitWithheld
	reportRequested time.Time     // when a report of missing withheld parts was requested; zero if none is pending
	round           roundStats
	pages           map[string]partTotals // totals of each member's pages, until its head arrives
	clock           clock
	warned          map[string]int // for each member, 1 + the round of the last warning about an ignored record

	ahead        *aheadReader               // nil until readAhead starts in this round
	warnedSpool  bool                       // whether endReadAhead has logged its warning
	cache        map[schema.Slot]cachedPart // this round's parts from lookup and othersProgressed
	failures     map[schema.Slot]failedPart
	warnedAbsent int // 1 + the last round with a missing-part warning
	// backlog is set if prefetch ran out of time and had either made progress or left parts
	// untried. Failed retries are not progress, so they cannot keep it set forever.
	backlog bool
}

// locked calls f with n.mu held. Once a call has failed, later calls return the same error without
// calling f.
func (n *node) locked(f func() error) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.failed == nil {
		n.failed = f()
	}
	return n.failed
}

// fold applies record. If the round then has all its heads, fold also fetches and applies its
// parts.
func (n *node) fold(record bus.Record) error {
	n.clock.caughtUp = false
	if n.pendingAbort != nil {
		return n.foldAbort(record)
	}
	if err := n.apply(record); err != nil {
		return err
	}
	for n.Machine.HeadsComplete() && !n.skip() {
		if len(n.Machine.Waiting()) > 0 { // some withheld parts are still unread
			if err := n.lookForAborts(); err != nil || n.pendingAbort != nil {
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
	return n.syncRound()
}

// foldAbort handles record while an abort is pending. It ends the run if record is a valid abort,
// and ignores it otherwise.
func (n *node) foldAbort(record bus.Record) error {
	event, err := schema.Open(record.Subject, record.Data, n.Roster)
	if err != nil {
		return nil
	}
	err = n.abortError(event)
	if err != nil {
		n.reportApplied(record, event, err)
	}
	return err
}

// apply verifies the head in record and applies it to the machine. It ignores unsigned and stale
// heads.
func (n *node) apply(record bus.Record) error {
	event, err := schema.Open(record.Subject, record.Data, n.Roster)
	if err == nil {
		err = n.Machine.Apply(event)
	}
	n.reportApplied(record, event, err)
	stale := errors.Is(err, party.ErrStale)
	if stale && event.Head.Kind == schema.Vote {
		return nil // the vote's round has already been decided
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
	if len(n.Machine.LeaveReasons()) > n.left && event.Head.Abort == nil {
		kind = Late
	} else if err == nil && event.Head.Kind == schema.Page {
		n.pages[event.Slot.From] = n.pages[event.Slot.From].plus(event)
		return nil
	}
	if err == nil && event.Head.Kind == schema.Regular {
		n.recordHead(event.Sender)
	}
	n.reportHead(kind, event, record)
	n.reportLeft()
	return n.handleError(err)
}

// largeRound is the number of bytes a party must write in a round to trigger a garbage collection.
const largeRound = 8 << 20

// recordHead records that member's head has been applied. Once this party's own head is applied,
// the previous round's data is no longer needed. If the round is large, recordHead forces a garbage
// collection, so that incoming messages reuse that memory instead of growing the heap.
func (n *node) recordHead(member int) {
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
			level = zerolog.WarnLevel // warn at most once per member and round
			n.warned[slot.From] = n.Machine.Number() + 1
		}
	}
	n.Logger.WithLevel(level).Str("subject", subject).Int("bytes", size).Err(err).Msg("noise")
	n.observe(Event{Kind: Ignored, Bytes: int64(size)})
}

// caughtUp is called whenever the log has been read to its end. It sends the party's messages and
// head if it has not yet done so, prefetches the other members' parts, and votes if nothing is
// missing.
func (n *node) caughtUp() error {
	n.clock.caughtUp = true
	n.observe(Event{Kind: CaughtUp})
	if n.ReadOnly {
		return cmp.Or(n.pendingAbort, ErrIncomplete)
	}
	if n.pendingAbort != nil {
		return nil // foldAbort or awaitAbort will end the run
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

// send writes this party's messages and head for the current round.
func (n *node) send() error {
	number := n.Machine.Number()
	if n.joinsLate() {
		return fmt.Errorf("%w (deadline %s): use a new session id and a later deadline, or check this machine's clock",
			ErrLate, n.Deadline.UTC().Format(time.RFC3339))
	}
	if number == 0 {
		if err := n.Machine.VerifyOwn(n.restoreOwn); err != nil {
			return n.handleError(err)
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
	n.readAhead() // in case this party had no parts to write
	n.reportSent(n.stats.Records-before.Records, n.stats.Bytes-before.Bytes, time.Since(start))
	return nil
}

// handleError ends the run because of err, unless err is nil. If the session has ended but this
// party can finish locally, it returns errFinished. Otherwise it publishes the abort from
// [party.Machine.AbortFor], if any, and returns err.
func (n *node) handleError(err error) error {
	if err == nil {
		return nil
	}
	if party.VerdictOf(err).Ended() {
		if held, failure := n.finishLocally(err); held || failure != nil {
			return failure
		}
	}
	effect, due := n.Machine.AbortFor(err)
	if !due || n.ReadOnly {
		return err
	}
	// If the log has lost a part, writing the abort may fail with ErrSplit because the log appears
	// to have been rolled back. Both errors have the same cause, so report only the missing part.
	failure := n.append(effect)
	if failure != nil && !(errors.Is(err, party.ErrMissing) && errors.Is(failure, party.ErrSplit)) {
		return errors.Join(err, fmt.Errorf("cannot notify the other members: %w", failure))
	}
	return err
}

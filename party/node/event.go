package node

import (
	"slices"
	"time"

	"github.com/rs/zerolog"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/schema"
)

// Kind is the kind of an [Event].
type Kind int

// The kinds of events.
const (
	Began     Kind = iota // a round has begun
	Received              // a member's head was accepted, or ended the session
	Late                  // a member's head was rejected as late or invalid
	Voted                 // a member has voted to complete a round
	Sent                  // this party has written its messages and its head
	CaughtUp              // everything on the log has been read
	Waiting               // this party has been waiting for others for some time
	Ignored               // an unsigned or stale record was ignored
	Completed             // a round is complete
)

// Event describes a step in a session's progress. Each field's comment lists the kinds of event
// that set it; for other kinds it is zero.
type Event struct {
	Kind     Kind
	Round    int        // all kinds: round number
	Name     string     // all kinds: round name; may be empty if Round is not the current round
	Plan     party.Plan // Began: the round's plan
	Party    string     // Received, Late, Voted: the sender
	Abort    bool       // Received, Late: the head is an abort
	Awaited  []string   // Waiting: the members awaited; Voted: the members the vote omits
	Software string     // Received, Late, Voted: the sender's software version
	Parts    int        // Received, Late: number of parts listed in the head and its pages
	Records  int        // Sent, Completed: number of records this party wrote
	// Bytes is the total size of the head, its pages and its parts for Received, Late, Sent and
	// Completed. For Ignored and Voted, it is the size of the single record.
	Bytes    int64
	At       time.Time     // Received, Late, Voted: when the log stored the head, by its clock
	Duration time.Duration // Sent, Completed: time taken; Waiting: time waited so far
}

// roundStats holds this party's statistics for one round.
type roundStats struct {
	name    string
	phase   string
	began   time.Time
	records int
	bytes   int64
}

// observe emits e with the current round's number and name.
func (n *node) observe(e Event) {
	e.Round, e.Name = n.Machine.Number(), n.Machine.Name()
	n.emit(e)
}

func (n *node) emit(e Event) {
	if n.Observe != nil {
		n.Observe(e)
	}
}

func (n *node) reportApplied(record bus.Record, event schema.Event, err error) {
	if n.Applied != nil {
		n.Applied(record, event, err)
	}
}

// partTotals sums up the parts listed in one member's head and pages.
type partTotals struct {
	parts int
	bytes int64 // size of the parts, pages and head together
}

// plus returns the totals after adding event, which is a page or a head.
func (l partTotals) plus(event schema.Event) partTotals {
	l.parts += len(event.Head.Parts)
	l.bytes += int64(len(event.Raw))
	for _, ref := range event.Head.Parts {
		l.bytes += int64(ref.Size)
	}
	return l
}

// reportHead emits an event for a head. The event carries the head's own round, which may already
// have ended.
func (n *node) reportHead(kind Kind, event schema.Event, record bus.Record) {
	total := n.pages[event.Slot.From].plus(event)
	delete(n.pages, event.Slot.From)
	e := Event{Kind: kind, Round: event.Slot.Round, Party: event.Slot.From, Abort: event.Head.Abort != nil,
		Software: event.Head.Software, Parts: total.parts, Bytes: total.bytes, At: record.Time}
	if event.Head.Kind == schema.Vote {
		e.Kind, e.Awaited = Voted, event.Head.Absent
	}
	if e.Round > n.reportedRound && n.majority {
		e.Round = n.reportedRound // a vote or abort may have a higher round number in its slot
	}
	e.Name = n.Machine.NameOf(e.Round)
	if e.Round == n.reportedRound {
		e.Name = n.round.name
	}
	n.emit(e)
}

// reportSent records how much this party wrote in the round and, if it wrote anything, emits a Sent
// event.
func (n *node) reportSent(records int, bytes int64, took time.Duration) {
	n.round.records, n.round.bytes = records, bytes
	if records > 0 {
		n.observe(Event{Kind: Sent, Records: records, Bytes: bytes, Duration: took})
	}
}

// syncRound checks whether the machine has entered a new round. If so, it reports the change and
// resets the per-round state. It returns errFinished once the machine is done.
func (n *node) syncRound() error {
	number := n.Machine.Number()
	if number > n.reportedRound {
		if n.reportedRound >= 0 {
			n.reportEnd()
		}
		plan := n.Machine.Round().Plan()
		n.reportedRound = number
		n.clock.waiting = waiting{}
		n.endReadAhead()
		clear(n.pages)
		clear(n.cache)
		clear(n.failures)
		n.majority = plan.Majority
		n.round = roundStats{began: time.Now(), name: n.Machine.Name(), phase: plan.Phase}
		n.reportLeft()
		n.reportExcluded()
		n.observe(Event{Kind: Began, Plan: plan})
	}
	if n.Machine.Done() {
		return errFinished
	}
	return nil
}

// reportLeft logs the reason for each member that has left the session since the last call.
func (n *node) reportLeft() {
	for _, reason := range n.Machine.LeaveReasons()[n.left:] {
		n.left++
		n.Logger.Warn().Int("round", n.reportedRound).Err(reason).Msg("a member has dropped out; the session continues")
	}
}

// reportExcluded logs the members excluded from the session if their number has changed.
func (n *node) reportExcluded() {
	excluded := n.Machine.Excluded()
	if len(excluded) == n.excluded {
		return
	}
	n.excluded = len(excluded)
	n.Logger.Warn().Int("round", n.reportedRound).Strs("without", excluded).Msg("continuing without some members")
	if slices.Contains(excluded, n.Machine.Self()) {
		n.Logger.Warn().Int("round", n.reportedRound).
			Msg("the others have continued without this party: it still receives messages, but sends none")
	}
}

// RoundComplete is the message logged when a round completes.
const RoundComplete = "round complete"

// reportEnd logs and emits the completion of a round. It logs at info level, or at debug level if
// this run wrote nothing in the round, as when replaying after a restart.
func (n *node) reportEnd() {
	took, level := time.Since(n.round.began), zerolog.InfoLevel
	if n.round.records == 0 {
		level = zerolog.DebugLevel
	}
	n.Logger.WithLevel(level).Int("round", n.reportedRound).Str("name", n.round.name).Str("phase", n.round.phase).
		Int("records", n.round.records).Int64("bytes", n.round.bytes).Float64("seconds", took.Seconds()).
		Msg(RoundComplete)
	n.emit(Event{Kind: Completed, Round: n.reportedRound, Name: n.round.name,
		Records: n.round.records, Bytes: n.round.bytes, Duration: took})
}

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
	Received              // a member's head was read: it counts, or ends the session
	Late                  // a member's head was read that does not count: it came too late, or makes no sense
	Voted                 // a member has voted to complete a round
	Sent                  // this party has written its messages and its head
	CaughtUp              // everything on the log has been read
	Waiting               // this party has been waiting for others for some time
	Ignored               // a record was ignored: unsigned, or a repetition
	Completed             // a round is complete
)

// Event is something that happens in a session. A field is zero unless a kind is named for it.
type Event struct {
	Kind     Kind
	Round    int        // all kinds: number of the round
	Name     string     // all kinds: of the round; empty if that lies beyond the next one
	Plan     party.Plan // Began
	Party    string     // Received, Late, Voted: the sender
	Abort    bool       // Received, Late: the head is an abort
	Awaited  []string   // Waiting: for whom; Voted: the members without which the round is to be completed
	Software string     // Received, Late: the version of the sender's program
	Parts    int        // Received, Late: parts that the head and the pages before it list
	Records  int        // Sent, Completed: records that this party wrote
	// Bytes is, for Received, Late, Sent and Completed, the size of the parts with the head and its
	// pages; for Ignored and Voted, that of the record.
	Bytes    int64
	At       time.Time     // Received, Late, Voted: when the log stored the head, by its clock
	Duration time.Duration // Sent, Completed: how long it took; Waiting: how long so far
}

// roundStats is what this party has done in a round.
type roundStats struct {
	name    string
	phase   string
	began   time.Time
	records int
	bytes   int64
}

// observe reports an event of the current round.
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

// listed is what the pages and the head of a member list.
type listed struct {
	parts int
	bytes int64 // with those of the pages and the head
}

// and adds a page or a head.
func (l listed) and(event schema.Event) listed {
	l.parts += len(event.Head.Parts)
	l.bytes += int64(len(event.Raw))
	for _, ref := range event.Head.Parts {
		l.bytes += int64(ref.Size)
	}
	return l
}

// reportHead reports a head under the round that it belongs to, which may have ended by now.
func (n *node) reportHead(kind Kind, event schema.Event, record bus.Record) {
	total := n.pages[event.Slot.From].and(event)
	delete(n.pages, event.Slot.From)
	e := Event{Kind: kind, Round: event.Slot.Round, Party: event.Slot.From, Abort: event.Head.Abort != nil,
		Software: event.Head.Software, Parts: total.parts, Bytes: total.bytes, At: record.Time}
	if event.Head.Kind == schema.Vote {
		e.Kind, e.Awaited = Voted, event.Head.Absent
	}
	if e.Round > n.shown && n.majority {
		e.Round = n.shown // votes and aborts have numbers of their own
	}
	e.Name = n.Machine.NameOf(e.Round)
	if e.Round == n.shown {
		e.Name = n.round.name
	}
	n.emit(e)
}

// reportSent reports what this party has written in the round.
func (n *node) reportSent(records int, bytes int64, took time.Duration) {
	n.round.records, n.round.bytes = records, bytes
	if records > 0 {
		n.observe(Event{Kind: Sent, Records: records, Bytes: bytes, Duration: took})
	}
}

// reportRounds reports rounds that have begun and ended. After the last one it returns errFinished.
func (n *node) reportRounds() error {
	number := n.Machine.Number()
	if number > n.shown {
		if n.shown >= 0 {
			n.reportEnd()
		}
		plan := n.Machine.Round().Plan()
		n.shown = number
		n.clock.waiting = waiting{}
		clear(n.pages)
		clear(n.found)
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

// reportLeft logs why members have left, each once.
func (n *node) reportLeft() {
	for _, reason := range n.Machine.Left()[n.left:] {
		n.left++
		n.Logger.Warn().Int("round", n.shown).Err(reason).Msg("a member has dropped out; the session continues")
	}
}

// reportExcluded logs the members without which the session goes on, when their number has grown.
func (n *node) reportExcluded() {
	excluded := n.Machine.Excluded()
	if len(excluded) == n.excluded {
		return
	}
	n.excluded = len(excluded)
	n.Logger.Warn().Int("round", n.shown).Strs("without", excluded).Msg("continuing without some members")
	if slices.Contains(excluded, n.Machine.Self()) {
		n.Logger.Warn().Int("round", n.shown).
			Msg("the others have continued without this party: it still receives messages, but sends none")
	}
}

// RoundComplete is the message of the log line for a complete round.
const RoundComplete = "round complete"

// reportEnd logs a round that is complete: at level info if this party has sent something in it, at
// level debug if it was only read again after a restart.
func (n *node) reportEnd() {
	took, level := time.Since(n.round.began), zerolog.InfoLevel
	if n.round.records == 0 {
		level = zerolog.DebugLevel
	}
	n.Logger.WithLevel(level).Int("round", n.shown).Str("name", n.round.name).Str("phase", n.round.phase).
		Int("records", n.round.records).Int64("bytes", n.round.bytes).Float64("seconds", took.Seconds()).
		Msg(RoundComplete)
	n.emit(Event{Kind: Completed, Round: n.shown, Name: n.round.name,
		Records: n.round.records, Bytes: n.round.bytes, Duration: took})
}

package session

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/party/node"
	"riskprop/schema"
)

// Tracker follows a session with an auditor's machine. Its state is a fold of the node's events.
type Tracker struct {
	Settings string // for [Status]; see [Description.Settings]

	// Applied is passed to the node; see [node.Config].
	Applied func(bus.Record, schema.Event, error)

	log         bus.Log
	session     party.Session
	machine     *party.Machine // belongs to the node while that runs
	deadline    uint64         // Unix time in seconds; 0: none
	partTimeout time.Duration
	watch       bool         // go on at the end of the log, until the session has ended
	onHead      func(string) // receives a line for every head that comes after the log was read; may be nil
	onChange    func()       // called whenever everything on the log has been read; may be nil

	mu       sync.Mutex
	rounds   []*trackedRound // sorted by number; those that have begun or have a head
	number   int             // of the current round
	plan     party.Plan      // of the current round
	awaited  []string
	enough   bool // the session can go on without those
	excluded []string
	failure  error // why the session ended without a result
	caughtUp bool
	pending  *node.Event // the last head, if onHead has not received its line
}

// NewTracker returns a tracker with a machine that has not begun. The deadline is a Unix time in
// seconds, or 0. partTimeout is how long to wait for a part that a head lists and the log does not
// hold.
func NewTracker(log bus.Log, machine *party.Machine, deadline uint64, partTimeout time.Duration) *Tracker {
	return &Tracker{log: log, session: machine.Session(), machine: machine, deadline: deadline,
		partTimeout: partTimeout}
}

// Failure returns the error that ended the session, or nil.
func (t *Tracker) Failure() error { return t.failure }

// trackedRound is what the log holds of one round.
type trackedRound struct {
	number int
	name   string
	plan   party.Plan   // zero if the session has not come to the round
	heads  []node.Event // in the order of the log
}

// Run reads what the log holds, up to the end of the session.
// An error that ended the session becomes part of the state. Any other error is returned.
func (t *Tracker) Run(ctx context.Context, logger zerolog.Logger) error {
	_, err := node.Run(ctx, node.Config{
		Log: t.log, Roster: t.session.Roster, Machine: t.machine, Logger: logger, Observe: t.observe,
		ReadOnly: !t.watch, PartTimeout: t.partTimeout, Applied: t.Applied,
	})
	t.mu.Lock()
	defer t.mu.Unlock()
	switch {
	case err == nil || errors.Is(err, node.ErrIncomplete):
		err = nil
	case party.VerdictOf(err).Ended():
		t.failure, err = err, nil
	}
	t.announce()
	return err
}

// Follow is Run that waits for the end of the session. It calls onChange whenever it has read
// everything on the log, and from the first time on calls onHead with a line of text for each head.
// Either may be nil; onHead must not call the tracker.
func (t *Tracker) Follow(ctx context.Context, logger zerolog.Logger, onHead func(string), onChange func()) error {
	t.watch = true
	t.onHead = onHead
	t.onChange = onChange
	return t.Run(ctx, logger)
}

// observe folds an event.
func (t *Tracker) observe(e node.Event) {
	t.mu.Lock()
	switch e.Kind {
	case node.Began:
		r := t.round(e.Round)
		r.name, r.plan = e.Name, e.Plan
		t.number, t.plan = e.Round, e.Plan
	case node.Received:
		t.announce()
		r := t.round(e.Round)
		r.name = e.Name
		r.heads = append(r.heads, e)
		t.pending = &e
	case node.Voted:
		t.announce()
		if len(e.Awaited) > 0 {
			t.pending = &e
		}
	case node.Late:
		t.announce()
		t.pending = &e
	case node.CaughtUp:
		t.announce()
		t.caughtUp = true
	}
	t.awaited = t.machine.Waiting()
	t.enough = t.machine.Enough()
	t.excluded = t.machine.Excluded()
	t.mu.Unlock()
	if e.Kind == node.CaughtUp && t.onChange != nil {
		t.onChange()
	}
}

// announce passes a line about the last head to onHead. It is called with the event after the head,
// since the line also says what became of the round.
func (t *Tracker) announce() {
	if t.pending != nil && t.caughtUp && t.onHead != nil {
		t.onHead(t.describe(*t.pending))
	}
	t.pending = nil
}

// round returns the state of a round. If there is none yet, it adds one.
func (t *Tracker) round(number int) *trackedRound {
	at, found := slices.BinarySearchFunc(t.rounds, number, func(r *trackedRound, n int) int { return r.number - n })
	if !found {
		t.rounds = slices.Insert(t.rounds, at, &trackedRound{number: number})
	}
	return t.rounds[at]
}

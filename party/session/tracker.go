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

// Tracker follows a session's progress by replaying the log with [node.Run] and recording the
// resulting events.
type Tracker struct {
	Settings string // copied into [Status]; see [Description.Settings]

	// Applied, if non-nil, is called after each head or part is read; see [node.Config].
	Applied func(bus.Record, schema.Event, error)

	log         bus.Log
	session     party.Session
	machine     *party.Machine // owned by node.Run while Run is in progress
	deadline    uint64         // Unix time in seconds, or 0 for none
	partTimeout time.Duration
	watch       bool         // whether to wait for new records until the session ends
	onHead      func(string) // receives descriptions of new heads and votes (see Follow); may be nil
	onChange    func()       // called whenever everything on the log has been read; may be nil

	mu       sync.Mutex
	rounds   []*trackedRound // rounds that have begun or have a head, sorted by number
	number   int             // current round number
	plan     party.Plan      // plan of the current round
	awaited  []string
	enough   bool // whether the session can continue without the awaited members
	excluded []string
	failure  error // why the session ended without a result
	caughtUp bool
	pending  *node.Event // latest head or vote not yet passed to onHead
}

// NewTracker returns a tracker for machine, which must not have started. deadline is a Unix time in
// seconds, or 0 for none. partTimeout is how long to wait for a part that is listed in a head but
// missing from the log.
func NewTracker(log bus.Log, machine *party.Machine, deadline uint64, partTimeout time.Duration) *Tracker {
	return &Tracker{log: log, session: machine.Session(), machine: machine, deadline: deadline,
		partTimeout: partTimeout}
}

// Failure returns the error that ended the session, or nil.
func (t *Tracker) Failure() error { return t.failure }

// trackedRound holds the heads seen so far in one round.
type trackedRound struct {
	number int
	name   string
	plan   party.Plan   // the round's plan; zero until the session reaches this round
	heads  []node.Event // the received heads, in log order
}

// Run replays the session, stopping at the end of the session or of the log. An error that ended
// the session is available from [Tracker.Failure]; any other error is returned.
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

// Follow is like Run, but waits for the session to end. It calls onChange whenever it catches up
// with the log. After first catching up, it calls onHead with a description of each new head and
// each vote to omit members. Either callback may be nil; onHead must not call the tracker's
// methods.
func (t *Tracker) Follow(ctx context.Context, logger zerolog.Logger, onHead func(string), onChange func()) error {
	t.watch = true
	t.onHead = onHead
	t.onChange = onChange
	return t.Run(ctx, logger)
}

// observe updates the tracker's state from e.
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
	t.enough = t.machine.HasEnoughHeads()
	t.excluded = t.machine.Excluded()
	t.mu.Unlock()
	if e.Kind == node.CaughtUp && t.onChange != nil {
		t.onChange()
	}
}

// announce reports t.pending to onHead if the tracker has caught up with the log. In either case,
// it clears t.pending. Heads are reported with this delay because their effect on the round is
// unknown when they arrive.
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

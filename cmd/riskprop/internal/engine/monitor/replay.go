package monitor

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/session"
	"riskprop/schema"
)

// PartTimeout is how long a replay waits for a part that is listed in a head but missing from the
// log.
const PartTimeout = 5 * time.Second

// replay follows a session in the background, so that its parts are downloaded once.
type replay struct {
	id     string
	cancel context.CancelFunc

	// provisional is set if the replay should restart when more heads arrive. It is set in round 0,
	// because new heads may determine the roster and manifest. It is also set after a failure,
	// because a missing part may merely be late.
	provisional bool
	suspended   bool // the replay was stopped in round 0, and its tracker no longer changes

	caughtUp, ended chan struct{}
	// tracker follows the session, or is nil without a valid manifest. It is set before either
	// channel is closed.
	tracker *session.Tracker
	err     error // result of follow; set before ended is closed
}

func startReplay(ctx context.Context, log bus.Log, c *config.Consortium, id string) *replay {
	ctx, cancel := context.WithCancel(ctx)
	r := &replay{id: id, cancel: cancel, caughtUp: make(chan struct{}), ended: make(chan struct{})}
	go func() {
		defer close(r.ended)
		r.err = r.follow(ctx, log, c)
	}()
	return r
}

func (r *replay) follow(ctx context.Context, log bus.Log, c *config.Consortium) error {
	c, err := client.ConsortiumOf(ctx, log, c, r.id)
	if err != nil {
		return err
	}
	s, err := session.Describe(ctx, log, party.Session{Proto: schema.Propagate, ID: r.id, Roster: c.Roster()})
	if errors.Is(err, bus.ErrNone) {
		return nil
	}
	if err != nil {
		return err
	}
	machine, err := s.Auditor(nil)
	if err != nil {
		return nil // client.MonthReader reports the banks that signed the invalid manifest
	}
	r.tracker = session.NewTracker(log, machine, s.Deadline(), PartTimeout)
	r.tracker.Settings = s.Settings()
	return r.tracker.Follow(ctx, zerolog.Nop(), nil, sync.OnceFunc(func() { close(r.caughtUp) }))
}

// status returns the session's status. It blocks until the replay has caught up with the log or
// ended.
func (r *replay) status(now time.Time) (session.Status, error) {
	select {
	case <-r.caughtUp:
	case <-r.ended:
	}
	select {
	case <-r.ended:
		if r.err != nil && !r.suspended {
			return session.Status{}, r.err
		}
	default:
	}
	s := session.Status{State: session.Silent}
	if r.tracker != nil {
		s = r.tracker.Status(now)
	}
	// A replay in round 0 restarts with the next head, so it need not hold a subscription. A member
	// could otherwise use up the connection's subscriptions by beginning many months.
	if s.Round == 0 {
		r.stop()
		r.suspended = true
	}
	r.provisional = r.suspended || s.State == session.Failed
	return s, nil
}

func (r *replay) stop() {
	r.cancel()
	<-r.ended
}

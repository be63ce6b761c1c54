package audit

import (
	"context"
	"time"

	"riskprop/party/client"
	"riskprop/party/session"
)

// beginEvery is how often the log is asked whether a session has begun.
const beginEvery = time.Second

// follow waits until a session has begun, and shows what happens until it has ended.
func (a *audit) follow(ctx context.Context, s *source) ([]*session.Description, error) {
	ticks := time.Tick(beginEvery)
	for told := false; ; told = true {
		sessions, err := s.search(ctx, a.Session)
		if err != nil {
			return nil, err
		}
		for _, named := range sessions {
			if err := a.followSession(ctx, s, named); err != nil {
				return nil, err
			}
		}
		if len(sessions) > 0 { // in which others may have announced something since
			latest, err := s.search(ctx, a.Session)
			if err != nil || s.consortium.Roster().Digest() == sessions[0].Roster.Digest() {
				return latest, err
			}
			a.Hooks.Notify(client.Info, "%s goes on with other members.", a.Session)
			continue
		}
		if !told {
			a.Hooks.Notify(client.Info, "Waiting for the session %s to begin.", a.Session)
		}
		select {
		case <-ticks:
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
}

// followSession shows a session that has begun, until it has ended.
func (a *audit) followSession(ctx context.Context, s *source, named *session.Description) error {
	machine, err := a.auditor(ctx, named)
	if err != nil {
		return err
	}
	trace := newTracer(ctx, a.Trace.View, s, named)
	t := trace.track(s.log, machine, a.partTimeout)
	switch {
	case a.Trace.Follow != nil:
		err = a.Trace.Follow(ctx, t, s.outage)
	case a.Trace.View != nil:
		err = t.Follow(ctx, a.replays, nil, nil)
	default:
		err = t.Follow(ctx, a.replays, func(line string) { a.Hooks.Notify(client.Info, "%s", line) }, nil)
	}
	if err != nil {
		return err
	}
	return trace.finish()
}

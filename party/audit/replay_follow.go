package audit

import (
	"context"
	"time"

	"riskprop/party/client"
	"riskprop/party/session"
)

// startPollInterval is how often follow checks whether the session has begun.
const startPollInterval = time.Second

// follow waits for session id to begin, then displays its progress until it ends.
func (r *replayer) follow(ctx context.Context, s *source, id string) ([]*session.Description, error) {
	ticks := time.Tick(startPollInterval)
	for told := false; ; told = true {
		sessions, err := s.search(ctx, id)
		if err != nil {
			return nil, err
		}
		for _, named := range sessions {
			if err := r.followSession(ctx, s, named); err != nil {
				return nil, err
			}
		}
		if len(sessions) > 0 { // reload the session, since more members may have sent their manifests
			latest, err := s.search(ctx, id)
			if err != nil || s.consortium.Roster().Digest() == sessions[0].Roster.Digest() {
				return latest, err
			}
			r.hooks.Notify(client.Info, "%s continues with different members.", id)
			continue
		}
		if !told {
			r.hooks.Notify(client.Info, "Waiting for the session %s to begin.", id)
		}
		select {
		case <-ticks:
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
}

// followSession displays the progress of a started session until it ends.
func (r *replayer) followSession(ctx context.Context, s *source, named *session.Description) error {
	machine, err := r.auditor(ctx, named)
	if err != nil {
		return err
	}
	trace := newTracer(ctx, r.trace.View, s, named)
	t := trace.track(s.log, machine, r.partTimeout)
	switch {
	case r.trace.Follow != nil:
		err = r.trace.Follow(ctx, t, s.outage)
	case r.trace.View != nil:
		err = t.Follow(ctx, r.logger, nil, nil)
	default:
		err = t.Follow(ctx, r.logger, func(line string) { r.hooks.Notify(client.Info, "%s", line) }, nil)
	}
	if err != nil {
		return err
	}
	return trace.finish()
}

package audit

import (
	"context"
	"time"

	"riskprop/cmd/riskprop/internal/status"
	"riskprop/party/session"
)

// beginEvery is how often the log is asked whether a session has begun.
const beginEvery = time.Second

// follow waits until a session has begun, and shows what happens until it has ended.
func (a *audit) follow(ctx context.Context, s *source) ([]*session.Description, error) {
	tick := time.NewTicker(beginEvery)
	defer tick.Stop()
	for told := false; ; told = true {
		sessions, err := session.Find(ctx, s.log, s.consortium.Roster(), a.Session)
		if err != nil {
			return nil, err
		}
		for _, named := range sessions {
			machine, err := a.auditor(ctx, named)
			if err != nil {
				return nil, err
			}
			t := status.NewTracker(s.log, machine, named.Deadline(), a.partTimeout)
			if err := status.Watch(ctx, a.ui, a.replays, t, s.outage); err != nil {
				return nil, err
			}
		}
		if len(sessions) > 0 { // in which others may have announced something since
			return session.Find(ctx, s.log, s.consortium.Roster(), a.Session)
		}
		if !told {
			a.ui.Say("Waiting for the session %s to begin.", a.Session)
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
}

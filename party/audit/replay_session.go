package audit

import (
	"context"
	"time"

	"riskprop/party/human"
	"riskprop/party/session"
)

// sessionsOf returns the sessions in s that were selected for audit.
func (a *audit) sessionsOf(ctx context.Context, s *source) ([]*session.Description, error) {
	if a.Follow {
		return a.follow(ctx, s)
	}
	return a.sources.describe(ctx, s, a.Session)
}

// session verifies a session's public records and then, if requested, replays a member's side.
func (a *audit) session(ctx context.Context, s *source, described *session.Description) (*Session, error) {
	view := a.Trace.View
	if a.Follow { // the view has already shown the session
		view = nil
	}
	one, err := a.replayer.verify(ctx, s, described, a.Agreed, view)
	if err != nil {
		return nil, err
	}
	if a.bank == nil || !a.bank.covers(described.Session) || (!one.Holds && !one.Unfinished) {
		return one, nil // a log that failed verification could wrongly implicate the member
	}
	return one, a.bank.replay(ctx, s, one, described)
}

// newSession returns a Session initialized from the manifest in s.
func newSession(s *session.Description) *Session {
	one := &Session{Session: s.ID, Protocol: s.Proto, members: s.Roster.Names(),
		Accounts: s.Accounts, Findings: []Finding{}}
	one.settings = s.Settings()
	one.manifest = s.Propagate
	one.setCeilings(nil)
	for _, field := range s.Fields() {
		if field.Name == "open_share" && s.Propagate.AlertShare > 0 { // "all" would mislead: only alerts are opened
			continue
		}
		if field.Name == "deadline" && s.Deadline() != 0 {
			field.Value = time.Unix(int64(s.Deadline()), 0).UTC().Format(human.Time)
		}
		one.Parameters = append(one.Parameters, Parameter(field))
	}
	return one
}

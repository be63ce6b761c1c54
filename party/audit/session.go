package audit

import (
	"context"
	"errors"
	"fmt"
	"time"

	"riskprop/bus"
	"riskprop/party/client"
	"riskprop/party/human"
	"riskprop/party/session"
)

// sessionsOf returns the sessions of a source that are to be audited.
func (a *audit) sessionsOf(ctx context.Context, s *source) ([]*session.Description, error) {
	if a.Follow {
		return a.follow(ctx, s)
	}
	if s.sessions == nil {
		return s.search(ctx, a.Session)
	}
	var found []*session.Description
	for _, named := range s.sessions {
		if a.Session != "" && a.Session != named.ID {
			continue
		}
		described, err := session.Describe(ctx, s.log, named)
		if errors.Is(err, bus.ErrNone) && a.damage != nil {
			continue
		}
		if errors.Is(err, bus.ErrNone) {
			return nil, fmt.Errorf("%w: %s is to have the session %s, and has no manifest of it",
				ErrRefuted, s.name, named.ID)
		}
		if err == nil {
			err = a.checkRoster(s, described)
		}
		if err != nil {
			return nil, err
		}
		found = append(found, described)
	}
	return found, nil
}

// session audits one session.
func (a *audit) session(ctx context.Context, s *source, described *session.Description) (*Session, error) {
	a.Hooks.Notify(client.Activity, "replaying %s", described.ID)
	one := newSession(described)
	log, reader := s.log, s.reader
	x := s.index
	if x == nil {
		x, reader = newIndex(), "" // what is sealed is not read
		log = indexed{log, x}
	}
	view := a.Trace.View
	if a.Follow { // it has seen the session
		view = nil
	}
	trace := newTracer(ctx, view, s, described)
	end, err := a.replay(ctx, log, one, trace)
	if errors.Is(err, errNoKey) {
		one.Outcome, one.Problem = "unknown", err.Error()
		return one, nil
	}
	if err != nil {
		return nil, err
	}
	if s.index == nil {
		if err := x.readRest(ctx, s.log, described.Session, a.partTimeout); err != nil {
			return nil, err
		}
	}
	if err := one.inspect(ctx, s.log, described.Session, x, reader); err != nil {
		return nil, err
	}
	a.assess(one, end)
	if a.damage == nil { // or the findings may follow from the damage
		trace.markFinding(one)
	}
	if err := a.checkTerms(ctx, s, one, described); err != nil {
		return nil, err
	}
	if a.bank == nil || !a.bank.covers(described.Session) || !one.Holds && !one.Unfinished {
		return one, nil // a replay on a log that lacks something would accuse the wrong party
	}
	return one, a.replayBank(ctx, s, one, described)
}

// newSession returns what a manifest says of a session.
func newSession(s *session.Description) *Session {
	one := &Session{Session: s.ID, Protocol: s.Proto, members: s.Roster.Names(),
		Accounts: s.Accounts, Findings: []Finding{}}
	one.settings = s.Settings()
	one.manifest = s.Propagate
	one.setCeilings(nil)
	for _, field := range s.Fields() {
		if field.Name == "open_share" && s.Propagate.AlertShare > 0 { // its value "all" would mislead
			continue
		}
		if field.Name == "deadline" && s.Deadline() != 0 {
			field.Value = time.Unix(int64(s.Deadline()), 0).UTC().Format(human.Time)
		}
		one.Parameters = append(one.Parameters, Parameter(field))
	}
	return one
}

package session

import (
	"context"
	"errors"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/party/propagate"
	"riskprop/schema"
)

// errAborted stops the search for a session's first abort.
var errAborted = errors.New("the session has an abort")

// Successor returns the ID of the attempt that replaces the propagation named, or "" if no member
// has withdrawn from it before the scores. That attempt need not have begun. Successor replays the
// session only if its first abort could be such a withdrawal.
func Successor(ctx context.Context, log bus.Log, named party.Session) (string, error) {
	withdrawn := false
	err := bus.ReadAll(ctx, log, 0, schema.HeadFilter(named.ID, named.Proto), func(r bus.Record) error {
		event, err := schema.Open(r.Subject, r.Data, named.Roster)
		if err != nil || event.Head.Abort == nil {
			return nil
		}
		withdrawn = event.Head.IsWithdrawal()
		return errAborted
	})
	if errors.Is(err, errAborted) {
		err = nil
	}
	if err != nil || !withdrawn {
		return "", err
	}
	s, err := Describe(ctx, log, named)
	if errors.Is(err, bus.ErrNone) { // the member withdrew before any other had begun
		return schema.NextAttempt(named.ID), nil
	}
	if err != nil || !s.Propagate.OwnKey() || s.CheckRoster() != nil {
		return "", err
	}
	t, err := s.replay(ctx, log)
	if err != nil {
		return "", err
	}
	return t.successor(), nil
}

// successor returns the ID of the next attempt if the session has ended with a withdrawal before
// its first score round, and otherwise "".
func (t *Tracker) successor() string {
	if !propagate.IsReplaced(t.machine, t.failure) {
		return ""
	}
	return schema.NextAttempt(t.session.ID)
}

package client

import (
	"context"
	"errors"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/party/config"
	"riskprop/party/session"
	"riskprop/schema"
)

// LastAttempt returns the ID of the last attempt that the members of c have begun from a session
// file with the ID first. That is first itself unless a member has withdrawn from it before the
// scores, so a member cannot hide a result by beginning another attempt.
func LastAttempt(ctx context.Context, log bus.Log, c *config.Consortium, first string) (string, error) {
	last := first
	for _, id := range schema.Attempts(first) {
		members, err := ConsortiumOf(ctx, log, c, id)
		if err != nil {
			return "", err
		}
		named := party.Session{Proto: schema.Propagate, ID: id, Roster: members.Roster()}
		if _, err := session.Describe(ctx, log, named); err == nil {
			last = id
		} else if !errors.Is(err, bus.ErrNone) {
			return "", err
		}
		if next, err := session.Successor(ctx, log, named); err != nil || next == "" {
			return last, err
		}
	}
	return last, nil
}

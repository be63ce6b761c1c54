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

// ConsortiumOf returns the consortium, current or former, of the sessions with an id: the one whose
// roster most of its members have signed. So a single member cannot redirect a finished session. In
// a tie, and before a session has begun, it is the newest.
func ConsortiumOf(ctx context.Context, log bus.Log, c *config.Consortium, id string) (*config.Consortium, error) {
	if c.Former == nil || schema.ValidateSession(id) != nil {
		return c, nil
	}
	best, most := c, 0
	for _, one := range c.All() {
		for _, proto := range []string{schema.Propagate, schema.Keygen} {
			s, err := session.Describe(ctx, log, party.Session{Proto: proto, ID: id, Roster: one.Roster()})
			if errors.Is(err, bus.ErrNone) {
				continue
			}
			if err != nil {
				return nil, err
			}
			if s.Signers > most {
				best, most = one, s.Signers
			}
		}
	}
	return best, nil
}

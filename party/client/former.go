package client

import (
	"cmp"
	"context"
	"slices"

	"riskprop/bus"
	"riskprop/party/config"
	"riskprop/schema"
)

// ConsortiumOf returns the consortium, current or former, of the sessions with an id. It reads only
// the heads of their first round, whose transcript commits to a roster.
//
// The first roster that all its members have signed wins, so no later head can redirect a session.
// Until then it is the one that most of the members invited for that month have signed. In a tie,
// and before a session has begun, it is the invited one, or else the newest.
func ConsortiumOf(ctx context.Context, log bus.Log, c *config.Consortium, id string) (*config.Consortium, error) {
	invited := c.Invited(id)
	best := cmp.Or(invited, c)
	if c.Former == nil || schema.ValidateSession(id) != nil {
		return best, nil
	}
	var candidates []*candidate
	for _, one := range append([]*config.Consortium{best}, c.All()...) {
		for _, proto := range []string{schema.Propagate, schema.Keygen} {
			candidates = append(candidates, &candidate{Consortium: one, proto: proto})
		}
	}
	var complete *config.Consortium
	err := bus.ReadAll(ctx, log, 0, "risk."+id+".*.0.all.*.head", func(r bus.Record) error {
		for _, one := range candidates {
			one.add(r)
			if complete == nil && len(one.signers) == one.Roster().Len() {
				complete = one.Consortium
			}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	leading := slices.MaxFunc(candidates, func(a, b *candidate) int { return a.support(invited) - b.support(invited) })
	return cmp.Or(complete, leading.Consortium), nil
}

// candidate is a consortium that may have begun a session of one kind.
type candidate struct {
	*config.Consortium
	proto   string
	signers []string
}

// add counts a head of the first round, if a member begins the session with it under this roster.
func (c *candidate) add(r bus.Record) {
	event, err := schema.Open(r.Subject, r.Data, c.Roster())
	if err != nil || event.Slot.Proto != c.proto || len(event.Head.Parts) == 0 {
		return
	}
	if event.Head.Transcript == schema.InitialTranscript(c.proto, event.Slot.Session, c.Roster()) {
		c.signers = append(c.signers, event.Slot.From)
	}
}

// support counts the signers that are members of invited, or all if that is nil.
func (c *candidate) support(invited *config.Consortium) (n int) {
	for _, name := range c.signers {
		if invited == nil || slices.Contains(invited.Roster().Names(), name) {
			n++
		}
	}
	return n
}

package client

import (
	"cmp"
	"context"
	"slices"

	"riskprop/bus"
	"riskprop/party/config"
	"riskprop/schema"
)

// ConsortiumOf returns the consortium of the sessions with an id: a current or former one, or a
// subset of their month's members. The transcript of a first head commits to a roster.
//
// The first roster that all its members have signed wins, so no later head can redirect a session.
// Until then it is the one that most of the members invited for that month have signed. A roster
// that events have fixed needs no head, and yields only to more heads than liars can sign. In a
// tie it is the one fixed first, or else the invited one, or else the newest.
//
// A subset that the terms forbid comes last. It is returned so that an audit can refute it.
func ConsortiumOf(ctx context.Context, log bus.Log, c *config.Consortium, id string) (*config.Consortium, error) {
	invited := c.Invited(id)
	best := cmp.Or(invited, c)
	history := TermsOf(c, id)
	history = slices.DeleteFunc(history, func(t config.Terms) bool { return t.Session.StartBy.IsZero() })
	if (c.Former == nil && len(history) == 0) || schema.ValidateSession(id) != nil {
		return best, nil
	}
	var heads []bus.Record
	err := bus.ReadAll(ctx, log, 0, "risk."+id+".*.0.all.*.head", func(r bus.Record) error {
		heads = append(heads, r)
		return nil
	})
	if err != nil {
		return nil, err
	}
	var candidates []candidate
	for _, one := range append([]*config.Consortium{best}, c.All()...) {
		for _, proto := range []string{schema.Propagate, schema.Keygen} {
			candidates = append(candidates, candidate{Consortium: one, proto: proto})
		}
	}
	leading, complete := elect(candidates, heads, invited)
	if len(history) == 0 || (complete && leading == best) {
		return leading, nil
	}
	starts, err := Starts(ctx, log, id)
	if err != nil {
		return nil, err
	}
	proposed := agreedRosters(history, starts, id)
	allowed, forbidden := subsets(history, heads, id)
	leading, complete = elect(slices.Concat(proposed, candidates, allowed), heads, invited)
	if !complete && proposed == nil && forbidden != nil {
		return forbidden[0].Consortium, nil
	}
	return leading, nil
}

// elect returns the first candidate that all its members have signed, or else the leading one.
func elect(candidates []candidate, heads []bus.Record, invited *config.Consortium) (*config.Consortium, bool) {
	candidates = slices.Clone(candidates)
	for _, r := range heads {
		for i := range candidates {
			one := &candidates[i]
			one.add(r)
			if len(one.signers) == one.Roster().Len() {
				return one.Consortium, true
			}
		}
	}
	leading := slices.MaxFunc(candidates, func(a, b candidate) int { return a.support(invited) - b.support(invited) })
	return leading.Consortium, false
}

// candidate is a consortium that may have begun a session of one kind.
type candidate struct {
	*config.Consortium
	proto   string
	lead    int // its support before any head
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
	return c.lead + n
}

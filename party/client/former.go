package client

import (
	"cmp"
	"context"
	"slices"

	"riskprop/bus"
	"riskprop/party/config"
	"riskprop/party/session"
	"riskprop/schema"
)

// ConsortiumOf returns the consortium that ran session id: the current one, a former one, or a
// subset of the month's members. It examines the first-round heads, whose transcripts commit to a
// roster.
//
// The first roster to be signed by all its members is chosen, so later heads cannot change the
// result. If there is none yet, each head from one of the month's invited members is a vote for its
// roster. A roster is called agreed if all its members proposed it in start events. It gets extra
// votes equal to the threshold, so malicious parties alone cannot outvote it. Ties go to the first
// agreed roster, then to the invitation's roster for the month, then to the newest roster.
//
// If no permitted roster was signed or proposed by all its members, ConsortiumOf may return a
// subset that the terms forbid, so that an audit can reject the session.
func ConsortiumOf(ctx context.Context, log bus.Log, c *config.Consortium, id string) (*config.Consortium, error) {
	invited := c.Invited(id)
	best := cmp.Or(invited, c)
	history := TermsOf(c, id)
	history = slices.DeleteFunc(history, func(t config.Terms) bool { return t.Session.StartBy.IsZero() })
	if (c.Former == nil && len(history) == 0) || schema.ValidateSession(id) != nil {
		return best, nil
	}
	var heads []bus.Record
	err := session.Catalogue{Log: log, Only: schema.Slot{Session: id}}.Each(ctx, func(e session.Entry) error {
		heads = append(heads, e.Record)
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
	allowed, forbidden := signedSubsets(history, heads, id)
	leading, complete = elect(slices.Concat(proposed, candidates, allowed), heads, invited)
	if !complete && proposed == nil && forbidden != nil {
		return forbidden[0].Consortium, nil
	}
	return leading, nil
}

// elect returns the first candidate for which every member has signed a head, and reports whether
// there is one. If not, it returns the candidate with the highest [candidate.support].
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

// candidate is a consortium that may have started the session, using protocol proto.
type candidate struct {
	*config.Consortium
	proto       string
	baseSupport int // votes credited before any heads are counted
	signers     []string
}

// add records the sender of the first-round head r as a signer, if r starts the session with c's
// roster and protocol.
func (c *candidate) add(r bus.Record) {
	event, err := schema.Open(r.Subject, r.Data, c.Roster())
	if err != nil || event.Slot.Proto != c.proto || len(event.Head.Parts) == 0 {
		return
	}
	if event.Head.Transcript == schema.InitialTranscript(c.proto, event.Slot.Session, c.Roster()) {
		c.signers = append(c.signers, event.Slot.From)
	}
}

// support returns the votes for c: c.baseSupport plus one per signer. If invited is not nil, only
// its members are counted.
func (c *candidate) support(invited *config.Consortium) (n int) {
	for _, name := range c.signers {
		if invited == nil || slices.Contains(invited.Roster().Names(), name) {
			n++
		}
	}
	return c.baseSupport + n
}

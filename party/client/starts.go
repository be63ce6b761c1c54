package client

import (
	"context"
	"slices"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/party/config"
	"riskprop/party/session"
	"riskprop/schema"
)

// TermsOf returns the distinct terms that allow an attempt with the given session id. It searches
// all editions of the invitation, newest first.
func TermsOf(c *config.Consortium, id string) []config.Terms {
	month := c.Invitation.MonthOf(id)
	if c.Invited(month) == nil {
		return nil
	}
	history := c.Invitation.History(month)
	return slices.DeleteFunc(history, func(t config.Terms) bool { return !MonthTerms(t).Owns(id) })
}

// SignedTerms returns the terms under which this member began attempt id, without the absent
// members. It returns assumed if those terms give the manifest that the member signed, or if no
// edition of the invitation does.
func (c *Client) SignedTerms(ctx context.Context, log bus.Log, id string, assumed config.Terms) (config.Terms, error) {
	known := c.Config.Invitation.Consortium()
	known.Invitation = c.Config.Invitation
	members, err := ConsortiumOf(ctx, log, known, id)
	if err != nil {
		return assumed, err
	}
	signed, err := c.SignedManifest(ctx, log, id, members)
	if err != nil {
		return assumed, err
	}
	candidates := TermsOf(known, id)
	for i := range candidates {
		candidates[i].Consortium = members
	}
	for _, t := range slices.Insert(candidates, 0, assumed) {
		if slices.Equal(attemptManifest(t, id, 0).Fields(), signed.Fields()) {
			return t, nil
		}
	}
	return assumed, nil
}

// SignedManifest returns the manifest with which this member began the propagation id among
// members. It returns the zero value if the log has no such manifest that can be read.
func (c *Client) SignedManifest(ctx context.Context, log bus.Log, id string,
	members *config.Consortium) (schema.PropagateManifest, error) {
	named := party.Session{Proto: schema.Propagate, ID: id, Roster: members.Roster()}
	signed, err := session.SignedBy(ctx, log, named, c.Config.Name)
	switch {
	case err == nil:
		return signed.Propagate, nil
	case session.IsNoManifest(err):
		err = nil
	}
	return schema.PropagateManifest{}, err
}

// Starts returns the start events and first-round heads of attempt id, in log order. It does not
// verify their signatures.
func Starts(ctx context.Context, log bus.Log, id string) (records []bus.Record, err error) {
	if indexed, ok := log.(interface{ Only(session string) bus.Log }); ok { // implemented by heads.Index
		log = indexed.Only(id)
	}
	err = session.Catalogue{Log: log}.Each(ctx, func(e session.Entry) error {
		event := e.Claimed().Month
		proposes := event != nil && event.State == schema.MonthStarting && event.Session == id
		if proposes || (e.Slot.Session == id && e.Slot.Proto == schema.Propagate) {
			records = append(records, e.Record)
		}
		return nil
	})
	return records, err
}

// IsStart reports whether e proposes to start attempt id under terms t. e may be nil.
func IsStart(e *schema.MonthEvent, t config.Terms, id string) bool {
	return e != nil && e.State == schema.MonthStarting && e.Month == t.Month && e.Session == id && e.Terms == t.Digest
}

// agreedRosters returns the rosters agreed for attempt id. A roster is agreed if the terms allow it
// and every member on it has proposed it.
func agreedRosters(history []config.Terms, starts []bus.Record, id string) (found []candidate) {
	for _, t := range history {
		roster := t.Consortium.Roster()
		signers := make(map[schema.Members]schema.Members) // keyed by the proposed set of absent members
		for _, r := range starts {
			event, err := schema.Open(r.Subject, r.Data, roster)
			if err != nil || !IsStart(event.Head.Month, t, id) {
				continue
			}
			absent := event.Head.Month.Absent
			awaited := allMembers(roster) &^ absent &^ signers[absent]
			signers[absent] |= 1 << event.Sender
			if awaited != 1<<event.Sender {
				continue
			}
			if one, err := t.Without(absent); err == nil {
				found = append(found, candidate{Consortium: one, proto: schema.Propagate, baseSupport: t.Threshold()})
			}
		}
	}
	return found
}

// signedSubsets finds the rosters that omit some of the month's members and are signed by all the
// rest in first-round heads. A roster is forbidden if it omits more members than the terms allow.
// Forbidden rosters are dropped if they are small enough to consist entirely of malicious parties.
func signedSubsets(history []config.Terms, heads []bus.Record, id string) (allowed, forbidden []candidate) {
	for _, t := range history {
		roster := t.Consortium.Roster()
		signers := make(map[[32]byte]schema.Members) // keyed by transcript hash
		for _, r := range heads {
			event, err := schema.Open(r.Subject, r.Data, roster)
			if err != nil || event.Slot.Proto != schema.Propagate {
				continue
			}
			transcript := event.Head.Transcript
			signers[transcript] |= 1 << event.Sender
			switch one, err := t.Subset(allMembers(roster) &^ signers[transcript]); {
			case err != nil || one.Absent == nil:
			case transcript != schema.InitialTranscript(schema.Propagate, id, one.Roster()):
			case len(one.Absent) <= t.Spare():
				allowed = append(allowed, candidate{Consortium: one, proto: schema.Propagate})
			case len(one.Members) > max(t.Threshold(), history[0].Threshold()):
				forbidden = append(forbidden, candidate{Consortium: one, proto: schema.Propagate})
			}
		}
	}
	return allowed, forbidden
}

func allMembers(roster *schema.Roster) schema.Members { return 1<<roster.Len() - 1 }

package client

import (
	"context"
	"slices"

	"riskprop/bus"
	"riskprop/party/config"
	"riskprop/schema"
)

// TermsOf returns the terms of all editions under which a session is an attempt, the newest first.
func TermsOf(c *config.Consortium, id string) []config.Terms {
	if c.Invited(id) == nil {
		return nil
	}
	history := c.Invitation.History(config.Month(schema.PropagateManifest{Session: id}))
	return slices.DeleteFunc(history, func(t config.Terms) bool { return !MonthTerms(t).Owns(id) })
}

// Start is a proposal to begin an attempt.
type Start struct {
	Terms  config.Terms
	Absent schema.Members
	Events []bus.Record // the starting events of the other members

	signers schema.Members
}

// Starts returns the proposals for an attempt that all remaining members have signed, in the order
// of their completion. It passes over those that liars could sign alone.
func Starts(ctx context.Context, log bus.Log, history []config.Terms, id string) (starts []*Start, err error) {
	proposals := make(map[schema.MonthEvent]*Start)
	err = bus.ReadAll(ctx, log, 0, "risk.*.keygen.0.all.*.head", func(r bus.Record) error {
		head, err := schema.DecodeHead(r.Data) // saves verifying all other events
		if err != nil || head.Month == nil || head.Month.State != schema.MonthStarting || head.Month.Session != id {
			return nil
		}
		key := schema.MonthEvent{Terms: head.Month.Terms, Absent: head.Month.Absent}
		i := slices.IndexFunc(history, func(t config.Terms) bool { return t.Digest == key.Terms })
		if i < 0 || head.Month.Month != history[i].Month {
			return nil
		}
		roster := history[i].Consortium.Roster()
		event, err := schema.Open(r.Subject, r.Data, roster)
		if err != nil || event.Head.Month == nil || key.Absent.Has(event.Sender) {
			return nil
		}
		if proposals[key] == nil {
			proposals[key] = &Start{Terms: history[i], Absent: key.Absent}
		}
		s := proposals[key]
		s.Events = append(s.Events, r)
		again := s.signers.Has(event.Sender)
		s.signers |= 1 << event.Sender
		if !again && s.signers|s.Absent == everyone(roster) && s.signers.Len() > s.Terms.Threshold() {
			starts = append(starts, s)
		}
		return nil
	})
	return starts, err
}

func everyone(roster *schema.Roster) schema.Members { return 1<<roster.Len() - 1 }

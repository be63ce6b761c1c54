package audit

import (
	"context"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/schema"
)

// heads are the validly signed heads of a session.
type heads struct {
	party.Session
	began schema.Members
}

func readHeads(ctx context.Context, log bus.Log, named party.Session) (*heads, error) {
	h := &heads{Session: named}
	return h, bus.ReadAll(ctx, log, 0, schema.HeadFilter(named.ID, named.Proto), func(r bus.Record) error {
		event, err := schema.Open(r.Subject, r.Data, named.Roster)
		if err == nil && event.Slot.Round == 0 && len(event.Head.Parts) > 0 {
			h.began |= 1 << event.Sender
		}
		return nil
	})
}

func (h *heads) allBegan() bool { return h.began.Len() == h.Roster.Len() }

package heads

import (
	"context"
	"slices"
	"time"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/session"
)

// Sessions returns the sessions in log that have a signed manifest, in starting order. It ignores
// heads stored before the given time. The second result lists the IDs of sessions whose signatures
// match none of c's rosters.
func Sessions(
	ctx context.Context, log bus.Log, c *config.Consortium, since time.Time,
) (sessions []party.Session, others []string, err error) {
	known := make(map[party.Session]bool)
	unread := make(map[string]bool)
	err = session.Catalogue{Log: log, Rosters: c.Rosters()}.Each(ctx, func(e session.Entry) error {
		if e.Time.Before(since) || len(e.Claimed().Parts) == 0 { // a head without parts has no manifest
			return nil
		}
		named := party.Session{Proto: e.Slot.Proto, ID: e.Slot.Session}
		switch head, signed := e.Verified(); {
		case len(head.Parts) > 0 && !known[named]:
			known[named] = true
			sessions = append(sessions, named)
		case !signed && !unread[named.ID]:
			unread[named.ID] = true
			others = append(others, named.ID)
		}
		return nil
	})
	if err != nil {
		return nil, nil, err
	}
	for i, s := range sessions {
		one, err := client.ConsortiumOf(ctx, log, c, s.ID)
		if err != nil {
			return nil, nil, err
		}
		sessions[i].Roster = one.Roster()
		delete(unread, s.ID)
	}
	others = slices.DeleteFunc(others, func(id string) bool { return !unread[id] })
	return sessions, others, nil
}

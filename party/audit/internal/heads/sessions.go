package heads

import (
	"context"
	"slices"
	"time"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/schema"
)

// Sessions returns the sessions in log that have a signed manifest, in starting order. It ignores
// heads stored before the given time. The second result lists the IDs of sessions whose signatures
// match none of c's rosters.
func Sessions(
	ctx context.Context, log bus.Log, c *config.Consortium, since time.Time,
) (sessions []party.Session, others []string, err error) {
	rosters := Rosters(c)
	known := make(map[party.Session]bool)
	unread := make(map[string]bool)
	err = bus.ReadAll(ctx, log, 0, schema.FirstHeads, func(r bus.Record) error {
		if r.Time.Before(since) {
			return nil
		}
		if event, err := schema.OpenAny(r.Subject, r.Data, rosters); err == nil {
			session := party.Session{Proto: event.Slot.Proto, ID: event.Slot.Session}
			if !known[session] && len(event.Head.Parts) > 0 { // a head without parts, such as an abort, has no manifest
				known[session] = true
				sessions = append(sessions, session)
			}
			return nil
		}
		slot, err := schema.ParseSubject(r.Subject)
		head, decodeErr := schema.DecodeHead(r.Data) // does not verify the signature
		if err == nil && decodeErr == nil && len(head.Parts) > 0 && !unread[slot.Session] {
			unread[slot.Session] = true
			others = append(others, slot.Session)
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

// Rosters returns the current and former rosters of a consortium.
func Rosters(c *config.Consortium) (rosters []*schema.Roster) {
	for _, one := range c.All() {
		rosters = append(rosters, one.Roster())
	}
	return rosters
}

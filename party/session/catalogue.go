package session

import (
	"cmp"
	"context"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/party/bank/store"
	"riskprop/party/config"
	"riskprop/schema"
)

// A Catalogue says what is on a log. It lists the heads of round 0, each of which starts a session
// or holds a note, a month event or an abort.
type Catalogue struct {
	Log        bus.Log
	Rosters    []*schema.Roster   // rosters whose signatures [Entry.Verified] accepts
	Invitation *config.Invitation // used by [Catalogue.Month]; may be nil
	Only       schema.Slot        // a valid Session, Proto or From limits which heads are read
}

// An Entry is a head of round 0. Its Slot and Time come from the servers, and are not verified.
type Entry struct {
	bus.Record
	Slot    schema.Slot
	rosters []*schema.Roster
}

// Each calls visit for each entry, in log order, and stops at the first error. It skips records
// with an invalid subject. It retains nothing, since a member can write any number of heads.
func (c Catalogue) Each(ctx context.Context, visit func(Entry) error) error {
	filter := schema.Slot{Session: cmp.Or(c.Only.Session, "*"), Proto: cmp.Or(c.Only.Proto, "*"),
		To: schema.All, From: cmp.Or(c.Only.From, "*"), Part: schema.HeadPart}
	return bus.ReadAll(ctx, c.Log, 0, filter.Subject(), func(r bus.Record) error {
		slot, err := schema.ParseSubject(r.Subject)
		if err != nil {
			return nil
		}
		return visit(Entry{r, slot, c.Rosters})
	})
}

// Verified returns e's head if its sender has signed it, and otherwise the zero Head and false.
func (e Entry) Verified() (schema.Head, bool) {
	event, err := schema.OpenAny(e.Subject, e.Data, e.rosters)
	if err != nil {
		return schema.Head{}, false
	}
	return *event.Head, true
}

// Claimed returns e's head without checking its signature, or the zero Head if it is malformed.
func (e Entry) Claimed() schema.Head {
	head, err := schema.DecodeHead(e.Data)
	if err != nil {
		return schema.Head{}
	}
	return head
}

// Month returns the month of the session that e starts, or "" if it has none. The manifest that e's
// sender has signed decides. Without a valid manifest, or on error, the session's ID does.
func (c Catalogue) Month(ctx context.Context, e Entry) (string, error) {
	for _, roster := range c.Rosters {
		named := party.Session{Proto: e.Slot.Proto, ID: e.Slot.Session, Roster: roster.WithFormer()}
		signed, err := SignedBy(ctx, c.Log, named, e.Slot.From)
		switch {
		case err == nil:
			return store.SessionMonth(signed.Propagate), nil
		case !IsNoManifest(err):
			return c.Invitation.MonthOf(e.Slot.Session), err
		}
	}
	return c.Invitation.MonthOf(e.Slot.Session), nil
}

package status

import (
	"context"
	"testing"

	"riskprop/bus"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/month"
	"riskprop/party/partytest/testbed"
	"riskprop/party/session"
	"riskprop/schema"
)

// tailCounter is a bus.Log that counts the calls of Tail.
type tailCounter struct {
	bus.Log
	calls int
}

func (c *tailCounter) Tail(
	ctx context.Context, after uint64, filter string, record func(bus.Record) error, caughtUp func() error,
) error {
	c.calls++
	return c.Log.Tail(ctx, after, filter, record, caughtUp)
}

// alice has released the log, and has then announced one of its months. One pass over the log gives
// the advice for all months.
func TestConsentsAreReadOnce(t *testing.T) {
	s := testbed.NewSessions(t)
	ids, _ := testbed.KnownIdentities(t)
	consent := schema.Note{Topic: schema.NoteRetire, Name: "RISK"}
	slot, data, err := client.TypedNote(ids[0], s.Consortium.Roster(), client.NoteSession(), consent)
	if err == nil {
		err = s.Log.Put(slot.Subject(), data)
	}
	if err != nil {
		t.Fatal(err)
	}
	s.Announce(s.Terms(s.Invite(""), "2026-02"), schema.MonthReady, "alice")
	r := &run{party: &config.Party{Name: "audrey", Log: "RISK", State: t.TempDir()}, known: s.Consortium}
	log, cache := &tailCounter{Log: s.Store().Open(nil)}, make(map[string]session.Consents)
	for name, released := range map[string]bool{"2026-01": true, "2026-02": false, "2026-03": true} {
		banks := []month.Bank{{Name: "alice", Awaited: true}, {Name: "bob", Awaited: true}}
		waiting := month.View{Month: name, Phase: month.PhaseWaiting, Banks: banks}
		v, err := r.withForgotten(t.Context(), log, waiting, cache)
		if err != nil || (v.Banks[0].Action != "") != released || v.Banks[1].Action != "" {
			t.Errorf("%s: %+v, %v", name, v.Banks, err)
		}
	}
	if log.calls != 1 {
		t.Errorf("the log was read %d times", log.calls)
	}
}

package audit

import (
	"context"
	"path/filepath"
	"testing"
	"time"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/party/client"
	"riskprop/schema"
)

// signAs signs head as the named member, using the session's initial transcript, and appends it at
// slot.
func (c *monthFixture) signAs(name rune, slot schema.Slot, head schema.Head) {
	head.Protocol = schema.Protocol8
	record, err := c.party(name).SignNote(c.terms.Consortium.Roster(), slot, head)
	noError(c.T, err)
	noError(c.T, c.log.Append(c.Context(), slot.Subject(), record))
}

// countedLog counts calls to Tail. Each call scans all heads, regardless of its filter.
type countedLog struct {
	bus.Log
	scans *int
}

func (l countedLog) Tail(ctx context.Context, after uint64, filter string,
	record func(bus.Record) error, caughtUp func() error,
) error {
	*l.scans++
	return l.Log.Tail(ctx, after, filter, record, caughtUp)
}

// addStrayAttempts has member d alone propose, start and abort attempts, and claim to have sent
// scores in each.
func (c *monthFixture) addStrayAttempts(attempts int) {
	for attempt := range attempts {
		named := party.Session{Proto: schema.Propagate, ID: client.MonthTerms(c.terms).SessionOf(attempt + 1)}
		inAttempt := func(e *schema.MonthEvent) { e.Session = named.ID }
		c.propose("d", "", inAttempt, inState(schema.MonthSent))
		c.propose("d", "", inAttempt)
		c.terms.Session = c.terms.Session.Renamed(named.ID)
		c.play("d", "abcd", 1, 1)
		c.terms.Session = c.terms.Session.Renamed(attemptID)
		c.signAs('d', named.HeadSlot(1, "d"), schema.Head{Abort: &schema.Abort{Reason: "no"}})
	}
}

func TestStrayHeadsCostLinearTime(t *testing.T) {
	const attempts = 30
	c := newMonthFixture(t, "abcd", startBy)
	c.addStrayAttempts(attempts)
	log := countedLog{c.log, new(int)}
	c.log = client.Reader(log)
	for name, work := range map[string]func(*audit) error{
		"saving the heads": func(a *audit) error {
			return saveHeads(t.Context(), a.replayer, filepath.Join(t.TempDir(), "RISK.rpheads"), "RISK")
		},
		"the register": func(*audit) error { return c.register(2).Err() },
		"the list": func(a *audit) error {
			_, _, err := a.replayer.list(t.Context(), a.sources.first(), time.Time{})
			return err
		},
		"finding the month's session": func(a *audit) error {
			a.Session, a.Month = "", "2026-01"
			return a.findMonth(t.Context())
		},
		"one audit": func(a *audit) error {
			_, err := a.report(t.Context())
			return err
		},
	} {
		*log.scans = 0
		noError(t, work(c.auditAt(2)))
		if *log.scans >= attempts {
			t.Errorf("%s scans the log %d times", name, *log.scans)
		}
	}
}

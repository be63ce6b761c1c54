package doctor

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"slices"

	"riskprop/bus"
	"riskprop/bus/jet"
	"riskprop/party"
	"riskprop/party/bank/store"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/human"
	"riskprop/party/session"
	"riskprop/schema"
)

// guardCheck finds the sessions that a bank has signed on the logs, but that its state folder does
// not record. It cannot detect an outdated watermark, or heads that the servers hide.
type guardCheck struct {
	*checker
	forgotten config.Forgotten
	rosters   []*schema.Roster

	unmarked   []string // sessions that the bank has begun, and that have no watermark
	unrecorded []string // sessions in which the bank has sent scores, and that have no record of it
}

// checkGuardFiles warns if the state folder is missing a watermark or a record of sent scores, as
// it can be after a restore. It skips the months that riskprop forget has deleted.
func (c *checker) checkGuardFiles(ctx context.Context, handle *jet.Log) {
	s := &guardCheck{checker: c}
	if err := s.readLogs(ctx, handle); err != nil {
		c.unknown("state", "cannot compare the state folder with the logs: %v", err)
		return
	}
	const remedy = "restore the state folder from a newer backup; without one, " +
		"see docs/operations.md#restoring-a-bank before you run such a session or its month again"
	if s.unmarked != nil {
		c.warn("state", remedy, "the folder %s has no watermark for %s, so servers that roll the log back could "+
			"make %s decrypt too much", c.party.State, human.List(s.unmarked), c.id.Name)
	}
	if s.unrecorded != nil {
		c.warn("state", remedy, "the folder %s has no record that %s has sent scores in %s, so max_runs depends "+
			"on the log and the stored results", c.party.State, c.id.Name, human.List(s.unrecorded))
	}
}

func (s *guardCheck) readLogs(ctx context.Context, handle *jet.Log) (err error) {
	if s.forgotten, err = s.party.Forgotten(); err != nil {
		return err
	}
	for _, one := range s.consortium.All() {
		s.rosters = append(s.rosters, one.Roster())
	}
	others := slices.DeleteFunc(s.party.Logs(s.now()), func(l config.Log) bool {
		retired, _ := s.party.HasHeads(l.Name) // on error, assume that the log still exists
		return l.Name == s.party.Log || retired || !slices.Contains(l.Members, s.id.Name)
	})
	logs, err := client.OpenLogs(ctx, handle, others)
	if err != nil {
		return err
	}
	logs[s.party.Log] = handle
	for _, log := range logs {
		filter := "risk.*.*.0.all." + s.id.Name + ".head"
		if err := bus.ReadAll(ctx, log, 0, filter, func(r bus.Record) error { return s.add(ctx, log, r) }); err != nil {
			return err
		}
	}
	slices.Sort(s.unmarked)
	slices.Sort(s.unrecorded)
	s.unrecorded = slices.Compact(s.unrecorded)
	return nil
}

// add compares one of the bank's round 0 heads with the state folder. A party writes each file
// before the head that implies it, so a session that is running causes no false warning.
func (s *guardCheck) add(ctx context.Context, log bus.Log, head bus.Record) error {
	event, err := schema.OpenAny(head.Subject, head.Data, s.rosters)
	if err != nil {
		return nil
	}
	if e := event.Head.Month; e != nil && e.State == schema.MonthSent && !s.forgotten.Has(e.Month) {
		records, _, err := s.party.Store().SentRecords(e.Month)
		recorded := err != nil // checkSessions reports an unreadable record
		for _, record := range records {
			recorded = recorded || record.Session == e.Session
		}
		if !recorded {
			s.unrecorded = append(s.unrecorded, e.Session)
		}
	}
	at := event.Slot
	if len(event.Head.Parts) == 0 { // an event, a note or an abort
		return nil
	}
	if _, err := os.Stat(s.party.Store().Watermark(at.Proto, at.Session).Path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if at.Proto == schema.Keygen || !s.forgotten.Has(s.monthOf(ctx, log, at)) {
		s.unmarked = append(s.unmarked, at.Session)
	}
	return ctx.Err()
}

// monthOf returns the month of the propagation in which the bank has written the head at, or "".
func (s *guardCheck) monthOf(ctx context.Context, log bus.Log, at schema.Slot) string {
	for _, roster := range s.rosters {
		named := party.Session{Proto: at.Proto, ID: at.Session, Roster: roster.WithFormer()}
		if signed, err := session.SignedBy(ctx, log, named, at.From); err == nil {
			return store.SessionMonth(signed.Propagate)
		}
	}
	return s.party.Invitation.MonthOf(at.Session)
}

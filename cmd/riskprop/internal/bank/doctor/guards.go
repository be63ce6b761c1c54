package doctor

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"slices"

	"riskprop/bus/jet"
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
		own := session.Catalogue{Log: log, Rosters: s.consortium.Rosters(), Invitation: s.party.Invitation,
			Only: schema.Slot{From: s.id.Name}}
		if err := own.Each(ctx, func(e session.Entry) error { return s.add(ctx, own, e) }); err != nil {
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
func (s *guardCheck) add(ctx context.Context, own session.Catalogue, entry session.Entry) error {
	head, _ := entry.Verified()
	if e := head.Month; e != nil && e.State == schema.MonthSent && !s.forgotten.Has(e.Month) {
		records, _, err := s.party.Store().SentRecords(e.Month)
		recorded := err != nil // checkSessions reports an unreadable record
		for _, record := range records {
			recorded = recorded || record.Session == e.Session
		}
		if !recorded {
			s.unrecorded = append(s.unrecorded, e.Session)
		}
	}
	at := entry.Slot
	if len(head.Parts) == 0 { // an event, a note, an abort, or not signed
		return nil
	}
	if _, err := os.Stat(s.party.Store().Watermark(at.Proto, at.Session).Path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	month := ""
	if at.Proto == schema.Propagate {
		month, _ = own.Month(ctx, entry) // a failed read must not hide the warnings
	}
	if !s.forgotten.Has(month) {
		s.unmarked = append(s.unmarked, at.Session)
	}
	return ctx.Err()
}

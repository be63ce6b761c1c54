// Package sent records what a member has sent, so that a restart, a second process or a restored
// log cannot make it reveal more than it agreed to.
//
//   - [History] lists the runs in which the bank has sent scores for the same data.
//   - [Limit] applies max_runs to a session, from that history and from the log, and gives its ID
//     at most one run.
//   - [Watermark] detects that a session's log was replaced or rolled back.
//
// The scoreGate in party/riskprop checks them before publishing a record. Package store defines
// their file formats.
package sent

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"riskprop/party/bank/store"
	"riskprop/party/config"
	"riskprop/schema"
)

// Run is a run in which a bank has sent scores.
type Run store.Sent

// MayBe reports whether s and other could be the same run. An empty Log or Transcript acts as a
// wildcard.
func (s Run) MayBe(other Run) bool {
	fits := func(a, b string) bool { return a == b || a == "" || b == "" }
	return s.Session == other.Session && fits(s.Log, other.Log) && fits(s.Transcript, other.Transcript)
}

// Is reports whether two runs are known to be the same.
func (s Run) Is(other Run) bool {
	return s.MayBe(other) && s.Transcript != "" && other.Transcript != ""
}

// Sessions returns the sessions in which a bank has sent scores for a period, usually a month,
// oldest first. It also returns the limit that a session without max_runs inherits from them, or 0.
// It reads only local files.
func Sessions(c *config.Party, covers string) (sessions []string, limit int, err error) {
	h, err := ReadHistory(c, covers, nil)
	return h.Sessions(), h.inheritedLimit(), err
}

// Sessions returns the session of each run.
func (h History) Sessions() (sessions []string) {
	for _, s := range h.Runs {
		sessions = append(sessions, s.Session)
	}
	return sessions
}

// inheritedLimit returns the most recent non-zero MaxRuns in h, or 0.
func (h History) inheritedLimit() (limit int) {
	for _, s := range h.Runs {
		limit = cmp.Or(s.MaxRuns, limit)
	}
	return limit
}

// History lists a bank's known runs that cover the same data.
type History struct {
	Runs     []Run
	Recorded int    // Runs[:Recorded] have a record file; the rest were found in stored results or on the log
	Next     string // path of the next record file
}

// ReadHistory returns the bank's runs for the period named by covers. It merges the bank's record
// files, its stored results, and the runs in logged, which the caller found on the log. The
// sessions without covers share one history, which has only their records.
func ReadHistory(c *config.Party, covers string, logged []Run) (History, error) {
	// Read results before records. A concurrent process writes its record first, so this order
	// never sees a new result without its record.
	stored, unlisted := storedRuns(c, covers)
	records, next, err := c.Store().SentRecords(covers)
	if err := cmp.Or(unlisted, err); err != nil {
		return History{}, fmt.Errorf("cannot check the earlier runs: %w", err)
	}
	h := History{Recorded: len(records), Next: next}
	for _, s := range records {
		h.Runs = append(h.Runs, Run(s))
	}
	for _, s := range slices.Concat(stored, logged) {
		if !slices.ContainsFunc(h.Runs, s.MayBe) {
			h.Runs = append(h.Runs, s)
		}
	}
	return h, nil
}

// RecordNext creates a record file for the first run in h that has none. If all have one, it
// records own, the caller's run. It is not an error if another process creates the file first,
// because the caller then rereads the history.
func (h History) RecordNext(own Run) error {
	s := own
	s.Tied = true
	if h.Recorded < len(h.Runs) {
		s = h.Runs[h.Recorded]
	}
	s.Covers = own.Covers
	err := store.Sent(s).Create(h.Next)
	if errors.Is(err, fs.ErrExist) {
		return nil
	}
	return err
}

// storedRuns returns the bank's joint runs for the given period, oldest first, according to the
// results in c.Scores. It skips unreadable results.
func storedRuns(c *config.Party, covers string) (runs []Run, err error) {
	if covers == "" {
		return nil, nil
	}
	stored, err := store.RunHeaders(c.Scores)
	stored = slices.DeleteFunc(stored, func(run store.Run) bool {
		joint := run.Consortium != "" && schema.ValidateSession(run.LastAttempt()) == nil
		return !joint || run.Bank != c.Name || run.Covers() != covers
	})
	slices.SortStableFunc(stored, func(a, b store.Run) int { return a.Written().Compare(b.Written()) })
	for _, run := range stored {
		runs = append(runs, Run{Session: run.LastAttempt(), MaxRuns: run.MaxRuns()})
	}
	return runs, err
}

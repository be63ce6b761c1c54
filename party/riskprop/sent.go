package riskprop

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"riskprop/party/config"
	"riskprop/party/internal/store"
	"riskprop/schema"
)

// sentRun is a run in which a bank has sent scores.
type sentRun store.Sent

// mayBe reports whether nothing that is known of two runs tells them apart.
func (s sentRun) mayBe(other sentRun) bool {
	fits := func(a, b string) bool { return a == b || a == "" || b == "" }
	return s.Session == other.Session && fits(s.Log, other.Log) && fits(s.Transcript, other.Transcript)
}

// is reports whether two runs are known to be the same.
func (s sentRun) is(other sentRun) bool {
	return s.mayBe(other) && s.Transcript != "" && other.Transcript != ""
}

// sentRuns returns the sessions in which a bank has sent scores for covers, oldest first, and the
// limit that a session without max_runs inherits from them, or 0. It reads only local files.
func sentRuns(c *config.Party, covers string) (sessions []string, limit int, err error) {
	h, err := readSent(c, covers, nil)
	return sessionsOf(h.runs), inheritedLimit(h.runs), err
}

func sessionsOf(runs []sentRun) (sessions []string) {
	for _, s := range runs {
		sessions = append(sessions, s.Session)
	}
	return sessions
}

// inheritedLimit returns the limit of the last run that had one, or 0.
func inheritedLimit(runs []sentRun) (limit int) {
	for _, s := range runs {
		limit = cmp.Or(s.MaxRuns, limit)
	}
	return limit
}

// sentHistory is what a bank knows of its runs that cover the same data.
type sentHistory struct {
	runs     []sentRun
	recorded int    // so many of the runs, the first ones, have a record
	next     string // path of the next record
}

// readSent returns the union of a bank's records, its stored results and the runs on the log.
func readSent(c *config.Party, covers string, logged []sentRun) (sentHistory, error) {
	if covers == "" {
		return sentHistory{}, nil
	}
	stored, unlisted := storedRuns(c, covers) // first, so that no result of a twin is seen without its record
	records, next, err := c.Store().SentRecords(covers)
	if err := cmp.Or(unlisted, err); err != nil {
		return sentHistory{}, fmt.Errorf("max_runs cannot be checked: %w", err)
	}
	h := sentHistory{recorded: len(records), next: next}
	for _, s := range records {
		h.runs = append(h.runs, sentRun(s))
	}
	for _, s := range slices.Concat(stored, logged) {
		if !slices.ContainsFunc(h.runs, s.mayBe) {
			h.runs = append(h.runs, s)
		}
	}
	return h, nil
}

// recordNext creates the record of the first run that has none, or else that of own. It is no error
// if another process takes the number first: the caller reads the history again in any case.
func (h sentHistory) recordNext(own sentRun) error {
	s := own
	if h.recorded < len(h.runs) {
		s = h.runs[h.recorded]
	}
	s.Covers = own.Covers
	err := store.Sent(s).Create(h.next)
	if errors.Is(err, fs.ErrExist) {
		return nil
	}
	return err
}

// storedRuns returns the runs of which a bank has readable results, oldest first.
func storedRuns(c *config.Party, covers string) (runs []sentRun, err error) {
	stored, err := store.RunHeaders(c.Scores)
	stored = slices.DeleteFunc(stored, func(run store.Run) bool {
		joint := run.Consortium != "" && schema.ValidateSession(run.Session) == nil
		return !joint || run.Bank != c.Name || run.Covers() != covers
	})
	slices.SortStableFunc(stored, func(a, b store.Run) int { return a.Written().Compare(b.Written()) })
	for _, run := range stored {
		runs = append(runs, sentRun{Session: run.Session, MaxRuns: run.MaxRuns()})
	}
	return runs, err
}

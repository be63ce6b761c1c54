// Package register compares the months of an invitation with the sessions that took place.
//
// A [Survey] collects sessions and the banks' statements from logs and files. [Build] merges the
// copies of each session (entry.go), identifies the terms that its members signed (editions.go),
// checks the session against them (terms.go), finds sessions recorded only in a bank's own files
// (marks.go), assigns each month a state (months.go), and flags incomplete evidence (gaps.go).
// Package audit opens the sources, replays the sessions, and prints the result.
package register

import (
	"context"
	"fmt"
	"slices"
	"time"

	"riskprop/party"
	"riskprop/party/audit/internal/heads"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/dates"
	"riskprop/party/internal/evidence"
	"riskprop/party/logspec"
	"riskprop/party/session"
	"riskprop/schema"
)

// Options specifies the period that a register covers and the party that builds it.
type Options struct {
	Since       time.Time     // optional start time; an earlier month is included if it has a later session
	Until       string        // last month to include; empty means no limit
	Party       *config.Party // party whose own records are compared with the logs; nil when offline
	Readable    []string      // logs that Party may read; nil when offline
	HasEvidence bool          // whether the user specified evidence folders

	Verifier Verifier
	Now      func() time.Time
	Hooks    client.Hooks
}

// Verifier audits individual sessions. Its methods return an error if a source cannot be read.
type Verifier interface {
	// Replay replays a session on a live log or in an export.
	Replay(context.Context, Copy) (evidence.Replay, error)

	// Breach describes how a session violates the terms its members signed, or returns "" if it
	// complies.
	Breach(context.Context, *Source, *session.Description) (string, error)
}

// Copy is one source's copy of a session.
type Copy struct {
	Session   party.Session
	Described *session.Description // description from the manifest; nil if there is no valid manifest
	Source    *Source
	KeySource *Source // source from which to read the session's key generation
	Recent    bool    // whether a member joined at or after Options.Since
}

// Result is the content of a register.
type Result struct {
	From, Until string
	Omitted     []string // months between From and Until that Options.Since excludes
	// UncheckedUntil is the last month of the invitation's first log. It is set if there is no
	// evidence that this log existed.
	UncheckedUntil string
	Months         []*Row
	Outside        []*Entry // sessions that belong to no row in Months
	Others         []string // IDs of sessions since Options.Since whose signatures match no known roster
	Deviations     texts
	Notes          texts
}

// builder builds a Result from a Survey.
type builder struct {
	Options
	survey  *Survey
	recent  map[string]bool // the months with a session at or after Since
	pending []string        // missing logs that the operator need not have created yet
	result  *Result
}

// Build verifies the sessions in v and compares them with the months of the invitation.
func Build(ctx context.Context, v *Survey, o Options) (*Result, error) {
	result := &Result{Months: []*Row{}, Outside: []*Entry{}} // JSON shows empty lists, not null
	b := &builder{Options: o, survey: v, recent: make(map[string]bool), result: result}
	entries, err := b.examineAll(ctx)
	if err != nil {
		return nil, err
	}
	entries, err = b.addLost(ctx, entries)
	if err != nil {
		return nil, err
	}
	b.pending = logspec.Pending(v.known.Invitation, o.Now(), v.isAttested, v.firstSessions())
	b.addRows(entries)
	b.setPeriod()
	b.addCaveats()
	b.addSessionNotes(entries)
	b.addNotes()
	return b.result, nil
}

// covers reports whether the register includes month. An included month lists all its sessions,
// even those before Since.
func (b *builder) covers(month string) bool {
	if b.isAfterPeriod(month) {
		return false
	}
	return b.Since.IsZero() || (month != "" && (b.recent[month] || month >= b.Since.Format(dates.MonthLayout)))
}

func (b *builder) isAfterPeriod(month string) bool { return b.Until != "" && month > b.Until }

// examineAll verifies the sessions in the register's period and returns one entry for each, in
// starting order.
func (b *builder) examineAll(ctx context.Context) ([]*Entry, error) {
	for _, e := range b.survey.entries {
		b.recent[e.month] = b.recent[e.month] || !e.joined.Before(b.Since)
	}
	var copies, unverified []*Entry
	for _, e := range b.survey.entries {
		if b.isAfterPeriod(e.month) || (!b.covers(e.month) && e.joined.Before(b.Since)) {
			continue
		}
		if err := b.examine(ctx, e); err != nil {
			return nil, fmt.Errorf("%s: %w", e.Source, err)
		}
		e.Run = e.Run || (e.isJoint() && b.survey.confirmsRun(e.month, e.Session))
		if e.Status == heads.StatusUnverified && (e.isJoint() || e.RecordedBy != "" || e.source.IsExport) {
			unverified = append(unverified, e)
		}
		// A session signed by an unknown roster is assumed to be a propagation. If it was a key
		// generation, no heads are found and it is skipped.
		if len(e.chain.Senders) > 0 {
			copies = append(copies, e)
		}
	}
	if err := b.reportUnverified(ctx, unverified); err != nil {
		return nil, err
	}
	entries := merge(copies)
	for _, e := range entries {
		b.survey.compareTerms(e)
		b.checkLogComplete(e)
		e.noteLateness()
		if e.Status == heads.StatusResult && e.Run && !e.chain.IsVoted() {
			e.Notes.addf("no majority has signed its end in %s", e.Source)
		}
	}
	slices.SortStableFunc(entries, func(x, y *Entry) int { return x.Began.Compare(y.Began) })
	return entries, nil
}

// examine replays one copy of a session. For saved heads, it checks the recorded replay instead.
func (b *builder) examine(ctx context.Context, e *Entry) error {
	if err := e.readHeads(ctx); err != nil {
		return err
	}
	recent := !e.joined.Before(b.Since)
	if e.source.Saved != nil {
		return b.applyRecordedReplay(ctx, e)
	}
	if e.source.others[e.Session] {
		if recent {
			b.result.Others = append(b.result.Others, e.Session)
		}
		return nil
	}
	c := Copy{Session: e.named, Described: e.described, Source: e.source, KeySource: e.source, Recent: recent}
	if e.described != nil {
		c.KeySource = b.survey.keySource(e.described.KeySession(), e.source)
	}
	replay, err := b.Verifier.Replay(ctx, c)
	if err != nil {
		return err
	}
	if e.isJoint() {
		e.setReplay(replay)
	}
	return nil
}

// reportUnverified adds a deviation to each given copy, all of which failed verification. It adds a
// note instead if the attempt kept to its terms and stopped before scores were sent. An export may
// have been altered, so it qualifies for the note only if the log's copy fails at the same point.
func (b *builder) reportUnverified(ctx context.Context, copies []*Entry) error {
	// spoiled holds the final transcript of each attempt that, according to a log or saved heads,
	// stopped before scores were sent.
	spoiled := make(map[evidence.Name]string)
	for _, e := range copies {
		if e.described == nil {
			continue
		}
		breach, err := b.Verifier.Breach(ctx, e.source, e.described)
		if err != nil {
			return fmt.Errorf("%s: %w", e.Source, err)
		}
		e.breached = breach != ""
		if !e.source.IsExport && e.isSpoiled() {
			spoiled[e.Name] = e.Transcript
		}
	}
	for _, e := range copies {
		noRun := spoiled[e.Name] == e.Transcript && e.isSpoiled()
		if noRun {
			e.Released = map[string]int{} // none released; nil would mean unknown
		}
		if !noRun || e.breached {
			e.Deviations.addf("%s (%s)", e.Outcome, e.Source)
			continue
		}
		e.Notes.addf("it %s", e.Outcome)
		e.Status, e.Outcome = heads.StatusFailed, "no result: it stopped before it became a run"
	}
	return nil
}

// applyRecordedReplay fills in e from the replay result stored with its saved heads. If signed data
// contradicts that result, e is marked unverified.
func (b *builder) applyRecordedReplay(ctx context.Context, e *Entry) error {
	r, found := heads.FindReplay(e.source.Saved.Replays, e.named)
	if !found && !e.chain.IsJoint() {
		return nil
	}
	r.Outcome = schema.Printable(r.Outcome)
	e.RecordedBy = e.source.Saved.Saver
	problem := e.chain.Contradiction(r, e.described)
	_, done := b.survey.witnesses(e.month, b.survey.bySession[e.Session], func(s statement) bool {
		return s.source == e.source && s.State == schema.MonthDone
	})
	if problem == "" && done && (r.Status == heads.StatusFailed || r.Status == heads.StatusUnfinished) {
		problem = "the file records no result, but the members signed that they have one"
	}
	if problem == "" && r.Status != heads.StatusUnverified {
		breach, err := b.Verifier.Breach(ctx, e.source, e.described)
		if err != nil {
			return err
		}
		problem = breach
	}
	if problem != "" {
		r = evidence.Replay{Name: e.Name, Status: heads.StatusUnverified, Outcome: "failed verification: " + problem}
	}
	e.setReplay(r)
	return nil
}

// checkLogComplete adds a deviation if a file holds records of e's session that are missing from
// the log. If the live log is unavailable, its saved heads are checked instead.
func (b *builder) checkLogComplete(e *Entry) {
	name := e.Log
	if name == "" && e.Terms != "" && e.Terms != TermsOther {
		history := b.survey.History(e.month)
		name = history[0].Excerpt().Log
		if slices.ContainsFunc(history, func(t config.Terms) bool { return !b.survey.hasLog(t.Excerpt().Log) }) {
			return // the evidence file does not name its log, which may be one that is unavailable
		}
	}
	live := slices.ContainsFunc(b.survey.logs, func(s *Source) bool { return s.LogName == name && s.Saved == nil })
	keeps := func(other *Entry) bool {
		representsLog := !other.source.IsExport && (other.source.Saved == nil || !live)
		// A copy outside the register's period has a nil chain.
		return representsLog && other.chain != nil && other.chain.Contains(e.chain)
	}
	if b.survey.hasLog(name) && !slices.ContainsFunc(b.survey.copies[e.Name], keeps) {
		e.Deviations.addf("the log %s has lost records of this session that %s has", name, e.Source)
	}
}

// addLost adds the sessions that are missing from the logs but recorded in members' events or the
// bank's own files.
func (b *builder) addLost(ctx context.Context, entries []*Entry) ([]*Entry, error) {
	find := func(proto, id string) int {
		return slices.IndexFunc(entries, func(e *Entry) bool { return e.Protocol == proto && e.Session == id })
	}
	lost := func(m Mark, text string) {
		if find(m.proto, m.Session) < 0 {
			e := b.survey.newEntry(m.proto, m.Session, m.Log)
			e.Status, e.Outcome = heads.StatusLost, "lost"
			if m.Covers != "" { // a watermark alone does not show that scores were sent
				e.month, e.Run = m.Month(), true
			}
			entries = append(entries, e)
		}
		entries[find(m.proto, m.Session)].Deviations.addf("%s", text)
	}
	for _, s := range b.survey.statedRuns() {
		if b.covers(s.Month) && find(schema.Propagate, s.Session) < 0 {
			lost(Mark{Session: s.Session, Covers: s.Month, Log: s.source.LogName, proto: schema.Propagate,
				month: s.Month},
				"the members signed that they sent scores in it, but "+s.source.Name+" is missing its heads")
		}
	}
	if b.Party == nil {
		return entries, nil
	}
	marks, problems := ReadMarks(b.Party, b.Now())
	b.result.Notes = append(b.result.Notes, problems...)
	marks = slices.DeleteFunc(marks, func(m Mark) bool { return !b.covers(m.Month()) })
	err := b.survey.findLosses(ctx, b.Party.Name, marks, lost)
	return entries, err
}

// isUnreadable reports whether the party is not allowed to read the named log and has no saved
// heads of it.
func (b *builder) isUnreadable(log string) bool {
	return b.Readable != nil && !slices.Contains(b.Readable, log) && !b.survey.hasLog(log)
}

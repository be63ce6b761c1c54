// Package register compares the months of an invitation with the sessions that took place.
//
// A [Survey] collects the sessions and the banks' statements from logs and files. [Build] merges
// the copies of each session (entry.go), identifies the terms that its members signed (editions.go),
// compares it with them (terms.go), looks for sessions that only a bank's files still record
// (marks.go), and gives each month its state (months.go), unless the sources cannot tell (gaps.go).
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
	"riskprop/party/session"
	"riskprop/schema"
)

// Options say what a register covers, and who makes it.
type Options struct {
	Since       time.Time     // earlier months are left out, unless they have a later session; may be zero
	Until       string        // the last month; may be empty
	Party       *config.Party // whose own records are compared with the logs; nil offline
	Readable    []string      // the logs that the party can ask for; nil offline
	HasEvidence bool          // the user has named folders of evidence

	Verifier Verifier
	Now      func() time.Time
	Hooks    client.Hooks
}

// Verifier audits single sessions. An error means that a source could not be read.
type Verifier interface {
	// Replay replays a session on a live log or in an export.
	Replay(context.Context, Copy) (evidence.Replay, error)

	// Breach says how a session breaks the terms that its members signed, or returns "".
	Breach(context.Context, *Source, *session.Description) (string, error)
}

// Copy is a session as one source has it.
type Copy struct {
	Session   party.Session
	Described *session.Description // nil without a valid manifest
	Source    *Source
	KeySource *Source // where its key generation can be replayed
	Recent    bool    // a member began it at or after Options.Since
}

// Result is the content of a register.
type Result struct {
	From, Until    string
	Omitted        []string // the months between them that Options.Since leaves out
	UncheckedUntil string   // the last month of a first log that is missing, and may never have existed
	Months         []*Row
	Outside        []*Entry // the sessions of no month that has a row
	Others         []string // ids of the recent sessions that no known roster can read
	Deviations     texts
	Notes          texts
}

// builder turns a survey into a result.
type builder struct {
	Options
	survey *Survey
	recent map[string]bool // the months with a session at or after Since
	result *Result
}

// Build has the surveyed sessions verified, and compares them with the months of the invitation.
func Build(ctx context.Context, v *Survey, o Options) (*Result, error) {
	b := &builder{Options: o, survey: v, recent: make(map[string]bool), result: new(Result)}
	entries, err := b.examineAll(ctx)
	if err != nil {
		return nil, err
	}
	entries, err = b.addLost(ctx, entries)
	if err != nil {
		return nil, err
	}
	b.addRows(entries)
	b.setPeriod()
	b.addDoubts()
	b.addSessionNotes(entries)
	b.addNotes()
	return b.result, nil
}

// wants reports whether the register covers a month. A covered month lists all its sessions,
// including those before Since.
func (b *builder) wants(month string) bool {
	if b.isAfterPeriod(month) {
		return false
	}
	return b.Since.IsZero() || (month != "" && (b.recent[month] || month >= b.Since.Format(dates.MonthLayout)))
}

func (b *builder) isAfterPeriod(month string) bool { return b.Until != "" && month > b.Until }

// examineAll returns the wanted sessions, each once, in the order in which they began.
func (b *builder) examineAll(ctx context.Context) ([]*Entry, error) {
	for _, e := range b.survey.entries {
		b.recent[e.month] = b.recent[e.month] || !e.joined.Before(b.Since)
	}
	var copies, unverified []*Entry
	for _, e := range b.survey.entries {
		if b.isAfterPeriod(e.month) || (!b.wants(e.month) && e.joined.Before(b.Since)) {
			continue
		}
		if err := b.examine(ctx, e); err != nil {
			return nil, fmt.Errorf("%s: %w", e.Source, err)
		}
		e.Run = e.Run || (e.isJoint() && b.survey.confirmsRun(e.month, e.Session))
		if e.Status == heads.StatusUnverified && (e.isJoint() || e.RecordedBy != "" || e.source.IsExport) {
			unverified = append(unverified, e)
		}
		if len(e.chain.Senders) > 0 { // a key generation of an earlier consortium has none
			copies = append(copies, e)
		}
	}
	if err := b.reportUnverified(ctx, unverified); err != nil {
		return nil, err
	}
	entries := merge(copies)
	for _, e := range entries {
		b.survey.compareTerms(e)
		b.checkKept(e)
		e.noteLateness()
		if e.Status == heads.StatusResult && e.Run && !e.chain.IsVoted() {
			e.Notes.addf("no majority has signed its end in %s", e.Source)
		}
	}
	slices.SortStableFunc(entries, func(x, y *Entry) int { return x.Began.Compare(y.Began) })
	return entries, nil
}

// examine replays a copy of a session, or checks the record of its replay.
func (b *builder) examine(ctx context.Context, e *Entry) error {
	if err := e.readHeads(ctx); err != nil {
		return err
	}
	recent := !e.joined.Before(b.Since)
	if e.source.Saved != nil {
		return b.takeRecord(ctx, e)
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

// reportUnverified adds a deviation to each copy that fails verification, or a note if it is only a
// spoiled attempt. An export may have been altered, so its log must fail at the same point.
func (b *builder) reportUnverified(ctx context.Context, copies []*Entry) error {
	spoiled := make(map[evidence.Name]string) // the last transcripts on logs and in saved heads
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
			e.Released = map[string]int{} // as opposed to unknown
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

// takeRecord completes an entry from saved heads with the saver's replay, unless signed data
// contradict that.
func (b *builder) takeRecord(ctx context.Context, e *Entry) error {
	r, found := heads.FindReplay(e.source.Saved.Replays, e.named)
	if !found && !e.chain.IsJoint() {
		return nil
	}
	r.Outcome = schema.Printable(r.Outcome)
	e.RecordedBy = e.source.Saved.Saver
	problem := e.chain.Contradiction(r, e.described)
	_, done := b.survey.stated(e.month, b.survey.bySession[e.Session], func(s statement) bool {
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

// checkKept adds a deviation if a file has more of a session than its log. Saved heads stand in for
// a log that does not answer.
func (b *builder) checkKept(e *Entry) {
	name := e.Log
	if name == "" && e.Terms != "" && e.Terms != TermsOther {
		history := b.survey.History(e.month)
		name = history[0].Excerpt().Log
		if slices.ContainsFunc(history, func(t config.Terms) bool { return !b.survey.hasLog(t.Excerpt().Log) }) {
			return // an export need not name its log
		}
	}
	live := slices.ContainsFunc(b.survey.logs, func(s *Source) bool { return s.LogName == name && s.Saved == nil })
	keeps := func(other *Entry) bool {
		return !other.source.IsExport && (other.source.Saved == nil || !live) &&
			other.chain != nil && other.chain.Contains(e.chain) // a copy outside the period has no chain
	}
	if b.survey.hasLog(name) && !slices.ContainsFunc(b.survey.copies[e.Name], keeps) {
		e.Deviations.addf("the log %s has lost records of this session that %s has", name, e.Source)
	}
}

// addLost adds the sessions that only the members' events, or the bank's own files, still show.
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
		if b.wants(s.Month) && find(schema.Propagate, s.Session) < 0 {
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
	marks = slices.DeleteFunc(marks, func(m Mark) bool { return !b.wants(m.Month()) })
	err := b.survey.findLosses(ctx, b.Party.Name, marks, lost)
	return entries, err
}

// isUnreadable reports whether the party has no way to read a log.
func (b *builder) isUnreadable(log string) bool {
	return b.Readable != nil && !slices.Contains(b.Readable, log) && !b.survey.hasLog(log)
}

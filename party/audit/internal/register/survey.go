package register

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/party/audit/internal/heads"
	"riskprop/party/bank/store"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/internal/evidence"
	"riskprop/party/session"
	"riskprop/schema"
)

// Source is a live log, the saved heads of a log, or an exported file.
type Source struct {
	Name     string // display name used in messages
	LogName  string // name of the log; empty if an export does not state it
	Log      bus.Log
	IsExport bool
	Sessions []party.Session   // exported sessions; set only for exports
	Events   []bus.Record      // signed month events from an export that includes its terms
	Saved    *evidence.Summary // file summary; set only for saved heads

	begun      map[string]bool // IDs of sessions with a round 0 head
	others     map[string]bool // IDs of sessions whose signatures match no known roster
	lastStored time.Time       // when the last round 0 head, event or note was stored
}

// Survey is an index of the sessions and the banks' statements found in a set of sources. It is
// built from round 0 heads and manifests, without replaying any session.
type Survey struct {
	known              *config.Consortium
	logs               []*Source // live logs and saved heads
	entries            []*Entry  // one per session per source
	copies             map[evidence.Name][]*Entry
	statements         []statement
	byMonth, bySession map[string][]statement
	consents           map[string][]string       // banks that have ever agreed to retire each log
	histories          map[string][]config.Terms // cached results of History, by month
}

// statement is a bank's signed report of its progress in a month. The signature has been verified.
// A statement comes from a month event or a [schema.NoteReady] note; for a note, Edition is zero.
type statement struct {
	schema.MonthEvent
	from   string
	stored time.Time
	source *Source
}

// NewSurvey returns an empty survey. known is the trusted consortium, with all its rosters.
func NewSurvey(known *config.Consortium) *Survey {
	return &Survey{known: known, copies: make(map[evidence.Name][]*Entry),
		byMonth: make(map[string][]statement), bySession: make(map[string][]statement),
		consents: make(map[string][]string), histories: make(map[string][]config.Terms)}
}

func (v *Survey) hasLog(name string) bool {
	return slices.ContainsFunc(v.logs, func(s *Source) bool { return s.LogName == name })
}

// isAttested reports whether the named log is among the sources, or a bank has agreed to delete it.
func (v *Survey) isAttested(name string) bool { return v.hasLog(name) || v.consents[name] != nil }

// firstSessions returns, for each log, the start of its first session that several banks joined.
func (v *Survey) firstSessions() map[string]time.Time {
	first := make(map[string]time.Time)
	for _, e := range v.entries {
		history := v.History(e.month)
		if len(e.starts) < 2 || len(history) == 0 {
			continue
		}
		log := cmp.Or(e.Log, history[0].Excerpt().Log) // an export may not name its log
		first[log] = cmp.Or(first[log], e.Began)
	}
	return first
}

// Add records the sessions and statements in s.
func (v *Survey) Add(ctx context.Context, s *Source) (err error) {
	if s.IsExport {
		return v.addSessions(ctx, s, s.Sessions)
	}
	if s.Log, err = heads.Index(ctx, s.Log); err != nil {
		return err
	}
	if err := v.addStatements(ctx, s); err != nil {
		return err
	}
	sessions, others, err := heads.Sessions(ctx, s.Log, v.known, time.Time{})
	if err != nil {
		return err
	}
	s.others = make(map[string]bool)
	for _, id := range others {
		s.others[id] = true
		sessions = append(sessions, party.Session{Proto: schema.Propagate, ID: id, Roster: v.known.Roster()})
	}
	return v.addSessions(ctx, s, sessions)
}

func (v *Survey) addSessions(ctx context.Context, s *Source, sessions []party.Session) error {
	for _, named := range sessions {
		e := v.newEntry(named.Proto, named.ID, s.LogName)
		e.Source = s.Name
		e.source, e.named = s, named
		only := schema.Slot{Session: named.ID, Proto: named.Proto}
		err := session.Catalogue{Log: s.Log, Only: only}.Each(ctx, e.recordFirstHead)
		if err != nil {
			return err
		}
		e.described, err = session.Describe(ctx, s.Log, named)
		if err != nil && !errors.Is(err, bus.ErrNone) {
			return err
		}
		if e.described != nil {
			starts, err := client.Starts(ctx, s.Log, named.ID)
			if err != nil {
				return err
			}
			manifest := e.described.Propagate
			signers := heads.SignedTerms(slices.Concat(s.Events, starts), named)
			e.signedTerms = credibleTerms(signers, cmp.Or(int(manifest.Threshold), v.known.Threshold))
			e.month = store.SessionMonth(manifest)
		}
		v.entries = append(v.entries, e)
		v.copies[e.Name] = append(v.copies[e.Name], e)
	}
	return nil
}

func (v *Survey) addStatements(ctx context.Context, s *Source) error {
	v.logs = append(v.logs, s)
	s.begun = make(map[string]bool)
	return session.Catalogue{Log: s.Log, Rosters: v.known.Rosters()}.Each(ctx, func(e session.Entry) error {
		s.begun[e.Slot.Session] = true
		s.lastStored = e.Time
		switch head, _ := e.Verified(); {
		case head.Month != nil:
			v.addStatement(statement{*head.Month, e.Slot.From, e.Time, s})
		case head.Note == nil:
		case head.Note.Topic == schema.NoteRetire: // even a withdrawn consent explains why a log is gone
			v.consents[head.Note.Name] = append(v.consents[head.Note.Name], e.Slot.From)
		case head.Note.Topic == schema.NoteReady:
			ready := schema.MonthEvent{Month: v.known.Invitation.MonthOf(head.Note.Name), State: schema.MonthReady}
			v.addStatement(statement{ready, e.Slot.From, e.Time, s})
		}
		return nil
	})
}

func (v *Survey) addStatement(s statement) {
	v.statements = append(v.statements, s)
	v.byMonth[s.Month] = append(v.byMonth[s.Month], s)
	v.bySession[s.Session] = append(v.bySession[s.Session], s)
}

// witnesses returns the banks that are members in month and have a statement in list that satisfies
// matches. credible reports whether their number exceeds the threshold, in which case at least one
// is honest.
func (v *Survey) witnesses(
	month string, list []statement, matches func(statement) bool,
) (names []string, credible bool) {
	c := v.known.Invited(month)
	if c == nil {
		return nil, false
	}
	for _, name := range c.Roster().Names() {
		if slices.ContainsFunc(list, func(s statement) bool { return s.from == name && matches(s) }) {
			names = append(names, name)
		}
	}
	return names, len(names) > c.Threshold
}

func (s statement) hasSentScores() bool {
	return s.State == schema.MonthSent || s.State == schema.MonthDone
}

// confirmsRun reports whether the number of members who say they sent scores in session id exceeds
// the threshold.
func (v *Survey) confirmsRun(month, id string) bool {
	_, credible := v.witnesses(month, v.bySession[id], statement.hasSentScores)
	return credible
}

// statedRuns returns one statement for each session in which enough members say they sent scores.
// Their number must exceed the threshold.
func (v *Survey) statedRuns() (runs []statement) {
	for _, id := range slices.Sorted(maps.Keys(v.bySession)) {
		// Count each month separately, because a malicious party can claim any month.
		byMonth := make(map[string][]statement)
		for _, s := range v.bySession[id] {
			if s.hasSentScores() {
				byMonth[s.Month] = append(byMonth[s.Month], s)
			}
		}
		for month, list := range byMonth {
			if _, credible := v.witnesses(month, list, statement.hasSentScores); credible {
				runs = append(runs, list[0])
			}
		}
	}
	return runs
}

// keySource returns a live log or export that contains the given key generation session. It returns
// the preferred source if that qualifies, or if no source does.
func (v *Survey) keySource(key party.Session, preferred *Source) *Source {
	found := preferred
	for _, e := range v.copies[evidence.Name{Protocol: key.Proto, Session: key.ID}] {
		if e.source.Saved != nil {
			continue
		}
		if e.source == preferred {
			return preferred
		}
		found = e.source
	}
	return found
}

// Has reports whether the previously added source s contains the heads of the named session.
func (v *Survey) Has(s *Source, name evidence.Name) bool {
	return slices.ContainsFunc(v.copies[name], func(e *Entry) bool { return e.source == s })
}

// ReadableLogs returns the invitation's logs of which p is a member, or all of them if p is a
// member of none.
func ReadableLogs(p *config.Party, now time.Time) []config.Log {
	logs := p.Logs(now)
	own := slices.DeleteFunc(slices.Clone(logs), func(l config.Log) bool { return !slices.Contains(l.Members, p.Name) })
	if len(own) == 0 {
		return logs
	}
	return own
}

package audit

import (
	"context"
	"errors"
	"slices"
	"time"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/party/config"
	"riskprop/party/session"
	"riskprop/schema"
)

// survey is what the first heads and manifests of some sources show, without any replay.
type survey struct {
	known      *config.Consortium
	logs       []*source // live or saved
	entries    []*entry  // one for each copy of a session
	statements []statement
	consents   map[string][]string       // by log: the banks that have agreed to retire it
	histories  map[string][]config.Terms // by month
}

// statement is a bank's verified event. A ready note counts as one, without an edition.
type statement struct {
	schema.MonthEvent
	from   string
	stored time.Time
	source *source
}

func newSurvey(known *config.Consortium) *survey {
	return &survey{known: known, consents: make(map[string][]string), histories: make(map[string][]config.Terms)}
}

func (v *survey) hasLog(name string) bool {
	return slices.ContainsFunc(v.logs, func(s *source) bool { return s.logName == name })
}

// add notes the sessions and statements of a source.
func (v *survey) add(ctx context.Context, s *source) error {
	if s.isExport() {
		return v.addSessions(ctx, s, s.sessions)
	}
	if err := v.addStatements(ctx, s); err != nil {
		return err
	}
	sessions, others, err := allSessions(ctx, s.log, v.known, time.Time{})
	if err != nil {
		return err
	}
	s.others = others
	for _, id := range others {
		sessions = append(sessions, party.Session{Proto: schema.Propagate, ID: id, Roster: v.known.Roster()})
	}
	return v.addSessions(ctx, s, sessions)
}

func (v *survey) addSessions(ctx context.Context, s *source, sessions []party.Session) error {
	for _, named := range sessions {
		e := newEntry(named.Proto, named.ID, s.logName)
		e.Source = s.name
		e.source, e.named = s, named
		err := bus.ReadAll(ctx, s.log, 0, schema.Prefix(named.ID, named.Proto)+"0.all.*.head", e.noteFirstHead)
		if err != nil {
			return err
		}
		e.described, err = session.Describe(ctx, s.log, named)
		if err != nil && !errors.Is(err, bus.ErrNone) {
			return err
		}
		if e.described != nil {
			e.month = config.Month(e.described.Propagate)
		}
		v.entries = append(v.entries, e)
	}
	return nil
}

func (v *survey) addStatements(ctx context.Context, s *source) error {
	v.logs = append(v.logs, s)
	s.begun = make(map[string]bool)
	rosters := rostersOf(v.known)
	return bus.ReadAll(ctx, s.log, 0, schema.FirstHeads, func(r bus.Record) error {
		slot, _ := schema.ParseSubject(r.Subject) // OpenAny fails too
		s.begun[slot.Session] = true
		switch event, err := schema.OpenAny(r.Subject, r.Data, rosters); {
		case err != nil:
		case event.Head.Month != nil:
			v.statements = append(v.statements, statement{*event.Head.Month, slot.From, r.Time, s})
		case event.Head.Note == nil:
		case event.Head.Note.Topic == schema.NoteRetire:
			v.consents[event.Head.Note.Name] = append(v.consents[event.Head.Note.Name], slot.From)
		case event.Head.Note.Topic == schema.NoteReady:
			ready := schema.MonthEvent{Month: monthOf(event.Head.Note.Name), State: schema.MonthReady}
			v.statements = append(v.statements, statement{ready, slot.From, r.Time, s})
		}
		return nil
	})
}

// stated returns the members of a month that have made some kind of statement, and whether they are
// more than may lie.
func (v *survey) stated(month string, matches func(statement) bool) (names []string, credible bool) {
	c := v.known.Invited(month)
	if c == nil {
		return nil, false
	}
	for _, name := range c.Roster().Names() {
		if slices.ContainsFunc(v.statements, func(s statement) bool { return s.from == name && matches(s) }) {
			names = append(names, name)
		}
	}
	return names, len(names) > c.Threshold
}

func (s statement) isScored() bool { return s.State == schema.MonthSent || s.State == schema.MonthDone }

// confirmsRun reports whether more banks than may lie have stated that they sent scores in a session.
func (v *survey) confirmsRun(month, id string) bool {
	_, credible := v.stated(month, func(s statement) bool { return s.isScored() && s.Session == id })
	return credible
}

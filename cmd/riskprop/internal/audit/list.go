package audit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rs/zerolog"

	"riskprop/bus"
	"riskprop/cmd/riskprop/internal/member"
	"riskprop/cmd/riskprop/internal/ui"
	"riskprop/party"
	"riskprop/party/session"
	"riskprop/schema"
)

// ListOptions say which sessions to list.
type ListOptions struct {
	Config     string    `required:"" placeholder:"FILE" help:"Configuration of a member or of the auditor."`
	Consortium string    `placeholder:"FILE" help:"The consortium's public file, to list the sessions of an earlier one (default: that of --config)."`
	Since      time.Time `format:"2006-01-02" placeholder:"2026-01-31" help:"Leave out sessions that began before this day."`
	All        bool      `help:"Show the parameters, programs and waits of every session, as --verbose does, too."`
	JSON       bool      `name:"json" help:"Write one JSON array to standard output, and all text to standard error."`
	member.LagOptions
}

// Run replays the sessions of a log, and shows what they were and how they ended.
func (o ListOptions) Run(ctx context.Context, u *ui.UI, logger zerolog.Logger) error {
	if o.JSON {
		u.OnlyJSON()
	}
	a := newAudit(u, logger, Options{Config: o.Config, Consortium: o.Consortium, All: o.All, LagOptions: o.LagOptions})
	defer a.close()
	if err := a.open(ctx); err != nil {
		return err
	}
	if err := a.checkLag(ctx, member.AnySession); err != nil {
		return err
	}
	log := a.sources[0]
	list, others, err := a.list(ctx, log, o.Since)
	if err != nil {
		return err
	}
	if !o.JSON {
		u.Text(sessionTable(log.name, log.consortium.Roster().Names(), list))
	}
	if len(others) > 0 {
		u.Say("")
		u.Say("Sessions of an earlier consortium, which --consortium lists with its file: %s", shorten(others))
	}
	if o.JSON {
		return u.JSON(list)
	}
	for _, s := range list {
		if a.All {
			for _, line := range slices.Concat([]string{""}, s.described(), s.attendance()) {
				u.Say("%s", line)
			}
		}
	}
	return nil
}

// list replays the sessions that [allSessions] returns.
func (a *audit) list(ctx context.Context, log *source, since time.Time) (list []*Session, others []string, err error) {
	sessions, others, err := allSessions(ctx, log.log, log.consortium.Roster(), since)
	if err != nil {
		return nil, nil, err
	}
	list = []*Session{}
	for _, session := range sessions {
		a.ui.Show("  replaying %s …", session.ID)
		one, err := a.outcome(ctx, log, session)
		if err != nil {
			return nil, nil, err
		}
		list = append(list, one)
	}
	return list, others, nil
}

// allSessions returns the sessions of a log in which a member has signed something since a time, in the
// order in which they began. others are the names of those that only another roster can read.
func allSessions(ctx context.Context, log bus.Log, roster *schema.Roster, since time.Time) (sessions []party.Session, others []string, err error) {
	known := make(map[party.Session]bool)
	err = bus.ReadAll(ctx, log, 0, schema.FirstHeads, func(r bus.Record) error {
		if r.Time.Before(since) {
			return nil
		}
		event, err := schema.Open(r.Subject, r.Data, roster)
		if err != nil {
			others = appendOther(others, r)
			return nil
		}
		session := party.Session{Proto: event.Slot.Proto, ID: event.Slot.Session, Roster: roster}
		if !known[session] && len(event.Head.Parts) > 0 { // aborts and probes have no manifest
			known[session] = true
			sessions = append(sessions, session)
		}
		return nil
	})
	others = slices.DeleteFunc(others, func(id string) bool {
		return slices.ContainsFunc(sessions, func(s party.Session) bool { return s.ID == id })
	})
	return sessions, others, err
}

// appendOther appends the session that a head has begun, whoever has signed it. Notes begin none.
func appendOther(names []string, r bus.Record) []string {
	slot, err := schema.ParseSubject(r.Subject)
	head, wrong := schema.DecodeHead(r.Data)
	if err != nil || wrong != nil || len(head.Parts) == 0 || slices.Contains(names, slot.Session) {
		return names
	}
	return append(names, slot.Session)
}

// shorten lists the first of some names.
func shorten(names []string) string {
	const most = 20
	if len(names) <= most {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s, and %d more", strings.Join(names[:most], ", "), len(names)-most)
}

// outcome replays a session for the list. What cannot be replayed is listed with the reason. An
// error means that the log could not be read.
func (a *audit) outcome(ctx context.Context, log *source, named party.Session) (*Session, error) {
	described, err := session.Describe(ctx, log.log, named)
	if errors.Is(err, bus.ErrNone) {
		return &Session{Session: named.ID, Protocol: named.Proto, Findings: []Finding{},
			Outcome: "cannot be replayed: the log has signed heads, but no valid manifest (riskprop log check)"}, nil
	}
	if err != nil {
		return nil, err
	}
	one := newSession(described)
	end, err := a.replay(ctx, log.log, one, described)
	if _, unfit := errors.AsType[unreplayable](err); unfit {
		one.Outcome = fmt.Sprintf("cannot be replayed: %v", err)
		return one, nil
	}
	if err == nil {
		err = one.inspect(ctx, log.log, named, nil, "")
	}
	if err != nil {
		return nil, fmt.Errorf("replaying %s: %w", named.ID, err)
	}
	one.timeline()
	one.judge(end, a.now())
	a.describeResult(one, described, end.machine)
	return one, nil
}

// sessionTable shows sessions, one in a row.
func sessionTable(log string, members []string, list []*Session) string {
	if len(list) == 0 {
		return "There are no sessions.\n"
	}
	table := ui.Table{Left: []int{0, 1, 2, 4, 5, 6}}
	table.Add("session", "kind", "began", "took", "key of", "software", "outcome")
	for _, s := range list {
		var versions []string
		for _, p := range s.Software {
			if !slices.Contains(versions, p.Version) {
				versions = append(versions, p.Version)
			}
		}
		software := cmp.Or(strings.Join(versions, ", "), ui.Unknown)
		began, took := ui.Unknown, ui.Unknown
		if !s.Began.IsZero() {
			began, took = s.Began.UTC().Format(ui.StatusTime), ui.Duration(s.Ended.Sub(s.Began).Seconds())
		}
		outcome := s.Outcome
		if outcome == unknownOutcome {
			outcome = "does not hold: " + s.Problem
		}
		table.Add(s.Session, kind(s.Protocol), began, took, s.keySession(), software, outcome)
	}
	return fmt.Sprintf("Sessions of %s on %s:\n\n%s", ui.List(members), log, table.String())
}

// keySession returns the key generation of a propagation, or "-".
func (s *Session) keySession() string {
	for _, p := range s.Parameters {
		if p.Name == "key_session" {
			return p.Value
		}
	}
	return ui.Unknown
}

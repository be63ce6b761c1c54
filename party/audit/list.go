package audit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/human"
	"riskprop/party/session"
	"riskprop/schema"
)

// Listing has the sessions of a log.
type Listing struct {
	Sessions []*Session // in the order in which they began
	Others   []string   // ids of the sessions of an earlier consortium

	log     string
	members []string
}

// forLog returns only the options that say how the log is read.
func (o Options) forLog() Options {
	return Options{Config: o.Config, Consortium: o.Consortium, IgnoreLag: o.IgnoreLag, Hooks: o.Hooks, Trace: o.Trace}
}

// List replays the sessions on the log of o.Config that began at or after since.
func List(ctx context.Context, o Options, since time.Time) (*Listing, error) {
	a := newAudit(o.forLog())
	defer a.close()
	if err := a.open(ctx); err != nil {
		return nil, err
	}
	if err := a.checkLag(ctx, client.AnySession); err != nil {
		return nil, err
	}
	log := a.sources[0]
	sessions, others, err := a.list(ctx, log, since)
	if err != nil {
		return nil, err
	}
	return &Listing{sessions, others, log.name, log.consortium.Roster().Names()}, nil
}

// Text returns a table of the sessions, and with all the parameters, programs and waits of each.
func (l *Listing) Text(all bool) string {
	text := sessionTable(l.log, l.members, l.Sessions)
	if len(l.Others) > 0 {
		text += "\nSessions of an earlier consortium, which --consortium lists with its file: " +
			shorten(l.Others) + "\n"
	}
	for _, s := range l.Sessions {
		if all {
			text += "\n" + strings.Join(slices.Concat(s.described(), s.absence(), s.attendance()), "\n") + "\n"
		}
	}
	return text
}

// list replays the sessions that [allSessions] returns.
func (a *audit) list(ctx context.Context, log *source, since time.Time) (list []*Session, others []string, err error) {
	sessions, others, err := allSessions(ctx, log.log, log.consortium, since)
	if err != nil {
		return nil, nil, err
	}
	list = []*Session{}
	for _, session := range sessions {
		a.Hooks.Notify(client.Activity, "replaying %s", session.ID)
		one, err := a.outcome(ctx, log, session)
		if err != nil {
			return nil, nil, err
		}
		list = append(list, one)
	}
	return list, others, nil
}

// allSessions returns the sessions of a log in which a member has signed something since a time, in the
// order in which they began. others are the names of those that none of the rosters can read.
func allSessions(
	ctx context.Context, log bus.Log, c *config.Consortium, since time.Time,
) (sessions []party.Session, others []string, err error) {
	var rosters []*schema.Roster
	for _, one := range c.All() {
		rosters = append(rosters, one.Roster())
	}
	known := make(map[party.Session]bool)
	err = bus.ReadAll(ctx, log, 0, schema.FirstHeads, func(r bus.Record) error {
		if r.Time.Before(since) {
			return nil
		}
		if event, err := schema.OpenAny(r.Subject, r.Data, rosters); err == nil {
			session := party.Session{Proto: event.Slot.Proto, ID: event.Slot.Session}
			if !known[session] && len(event.Head.Parts) > 0 { // aborts and probes have no manifest
				known[session] = true
				sessions = append(sessions, session)
			}
			return nil
		}
		slot, err := schema.ParseSubject(r.Subject)
		head, wrong := schema.DecodeHead(r.Data) // whoever has signed it
		if err == nil && wrong == nil && len(head.Parts) > 0 && !slices.Contains(others, slot.Session) {
			others = append(others, slot.Session)
		}
		return nil
	})
	if err != nil {
		return nil, nil, err
	}
	for i, s := range sessions {
		one, err := client.ConsortiumOf(ctx, log, c, s.ID)
		if err != nil {
			return nil, nil, err
		}
		sessions[i].Roster = one.Roster()
	}
	others = slices.DeleteFunc(others, func(id string) bool {
		return slices.ContainsFunc(sessions, func(s party.Session) bool { return s.ID == id })
	})
	return sessions, others, nil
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
	a.assess(one, end)
	return one, a.checkTerms(ctx, log, one, described)
}

// sessionTable shows sessions, one in a row.
func sessionTable(log string, members []string, list []*Session) string {
	if len(list) == 0 {
		return "There are no sessions.\n"
	}
	table := human.Table{Left: []int{0, 1, 2, 4, 5, 6}}
	table.Add("session", "kind", "began", "took", "key of", "software", "outcome")
	for _, s := range list {
		var versions []string
		for _, p := range s.Software {
			if !slices.Contains(versions, p.Version) {
				versions = append(versions, p.Version)
			}
		}
		software := cmp.Or(strings.Join(versions, ", "), human.Unknown)
		began, took := human.Unknown, human.Unknown
		if !s.Began.IsZero() {
			began, took = stamp(s.Began), human.Duration(s.Ended.Sub(s.Began).Seconds())
		}
		outcome := s.Outcome
		if s.Subset != nil {
			outcome += "; absent: " + human.List(s.Subset.Absent)
		}
		if s.Outcome == unknownOutcome || s.breach != "" {
			outcome = "failed verification: " + s.Problem
		}
		key := cmp.Or(s.manifest.KeySession, human.Unknown)
		table.Add(s.Session, kind(s.Protocol), began, took, key, software, outcome)
	}
	return fmt.Sprintf("Sessions of %s on %s:\n\n%s", human.List(members), log, table.String())
}

package audit

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"riskprop/party/audit/internal/heads"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/human"
)

// Listing holds the sessions found by [List].
type Listing struct {
	Sessions []*Session // ordered by start time
	// Others holds the IDs of sessions whose signatures do not match the consortium's keys,
	// typically because they belong to an earlier consortium.
	Others   []string
	Register *Register // month-by-month report; nil unless the consortium file is an invitation

	sources []string
}

// add appends s to the listing, unless it comes from an exported file and duplicates a session
// already listed.
func (l *Listing) add(s *Session, from *source) {
	same := func(other *Session) bool {
		return other.Session == s.Session && other.History == s.History && other.Holds == s.Holds
	}
	if from.isExport() && slices.ContainsFunc(l.Sessions, same) {
		return
	}
	l.Sessions = append(l.Sessions, s)
	if !slices.Contains(l.sources, from.name) {
		l.sources = append(l.sources, from.name)
	}
}

// forLog returns a copy of o with only the callbacks and the options needed to read the log.
func (o Options) forLog() Options {
	return Options{Config: o.Config, Party: o.Party, Conn: o.Conn, Consortium: o.Consortium, IgnoreLag: o.IgnoreLag,
		Hooks: o.Hooks, Trace: o.Trace}
}

// List replays and lists the sessions on the log named in o.Config. The list omits sessions that
// began before the given time. If the consortium file is an invitation, List also builds the
// register. For that it reads the invitation's accessible logs, the party's files from [SaveHeads]
// and the folders in o.Evidence. o.Config may be empty if o.Evidence and o.Consortium are set.
func List(ctx context.Context, o Options, since time.Time) (*Listing, error) {
	a := newAudit(o.forLog())
	defer a.close()
	a.Evidence = o.Evidence
	a.Until = o.Until
	known, err := a.openForList(ctx)
	switch {
	case err != nil:
		return nil, err
	case known.Invitation != nil:
		return a.listMonths(ctx, known, since)
	case len(a.Evidence) > 0:
		return nil, fmt.Errorf("%s is not an invitation, but --evidence needs one: pass it with --consortium",
			a.Consortium)
	}
	if err := a.checkLag(ctx, client.AnySession); err != nil {
		return nil, err
	}
	log := a.sources.first()
	sessions, others, err := a.replayer.list(ctx, log, since)
	if err != nil {
		return nil, err
	}
	return &Listing{Sessions: sessions, Others: others, sources: []string{log.name}}, nil
}

// openForList loads the trusted consortium file and, if a.Config is set, connects to the log.
func (a *audit) openForList(ctx context.Context) (*config.Consortium, error) {
	if !a.hasConfig() && len(a.Evidence) > 0 {
		return config.Load(a.Consortium, config.ParseConsortium)
	}
	if err := a.open(ctx); err != nil {
		return nil, err
	}
	return a.sources.first().known, nil
}

// Text formats the sessions as a table. If all is set, it adds each session's parameters, software
// versions, attendance and waiting times.
func (l *Listing) Text(all bool) string {
	text := sessionTable(l.sources, l.Sessions)
	if len(l.Sessions) == 0 && l.Register != nil { // the register may still list sessions from saved heads
		text = "There are no sessions to replay.\n"
	}
	if len(l.Others) > 0 {
		text += "\nSessions of an earlier consortium (pass its file with --consortium to list them): " +
			human.Shorten(l.Others) + "\n"
	}
	for _, s := range l.Sessions {
		if all {
			text += "\n" + strings.Join(slices.Concat(s.overview(), s.absence(), s.attendance()), "\n") + "\n"
		}
	}
	return text
}

// list replays the sessions in log, skipping any that began before the given time. It also returns
// the IDs of sessions that belong to other consortia; see [heads.Sessions].
func (r *replayer) list(
	ctx context.Context, log *source, since time.Time,
) (list []*Session, others []string, err error) {
	if err := log.snapshot(ctx); err != nil {
		return nil, nil, err
	}
	sessions, others, err := heads.Sessions(ctx, log.log, log.consortium, since)
	if err != nil {
		return nil, nil, err
	}
	list = []*Session{}
	for _, session := range sessions {
		r.hooks.Notify(client.Activity, "replaying %s", session.ID)
		one, err := r.outcome(ctx, log, session)
		if err != nil {
			return nil, nil, err
		}
		list = append(list, one)
	}
	return list, others, nil
}

// sessionTable formats list as a table with one row per session.
func sessionTable(sources []string, list []*Session) string {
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
			began, took = human.Timestamp(s.Began), human.Duration(s.Ended.Sub(s.Began).Seconds())
		}
		outcome := displayOutcome(s.Outcome)
		if s.Subset != nil {
			outcome += "; absent: " + human.List(s.Subset.Absent)
		}
		if s.Outcome == unknownOutcome || s.breach != "" {
			outcome = "failed verification: " + s.Problem
		}
		key := cmp.Or(s.manifest.KeySession, human.Unknown)
		table.Add(s.Session, kind(s.Protocol), began, took, key, software, outcome)
	}
	where := human.Inline(human.List(sources))
	if len(sources) > 3 {
		where = fmt.Sprintf("%d logs or files", len(sources))
	}
	return fmt.Sprintf("Sessions in %s:\n\n%s", where, table.String())
}

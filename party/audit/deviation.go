package audit

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/human"
	"riskprop/schema"
)

// How a session relates to the terms of its month.
const (
	termsAgreed  = "agreed"
	termsEarlier = "earlier" // it follows an edition that may have been the latest at its time
	termsOther   = "other"
)

// compareTerms compares a propagation with the invitation. Editions have no dates, so an earlier one
// excuses a session unless the members knew a later one by then. It never excuses a retired key.
func (v *survey) compareTerms(e *entry) {
	if e.Protocol != schema.Propagate || e.described == nil || !e.isJoint() {
		return
	}
	history := v.history(e.month)
	if len(history) == 0 {
		e.Terms = termsOther
		e.Deviations.addf("it covers no month of the invitation")
		return
	}
	owns := func(t config.Terms) bool { return client.MonthTerms(t).Owns(e.Session) }
	if v.isRepeated(e.month) { // each run has its own terms
		history = history[max(0, slices.IndexFunc(history, owns)):]
	}
	agreed := history[0]
	e.Absent = e.absentFrom(agreed)
	at := slices.IndexFunc(history, func(t config.Terms) bool { return e.departures(t) == nil })
	switch {
	case at == 0:
		e.Terms, e.maxRuns = termsAgreed, agreed.MaxRuns
		return
	case at > 0:
		followed := history[at]
		informed, credible := v.stated(e.month, func(s statement) bool {
			return int(s.Edition) > followed.Edition && s.stored.Before(e.Began)
		})
		text := fmt.Sprintf("it follows edition %d of the invitation", followed.Edition)
		switch {
		case credible:
			e.Notes.addf("%s, although %s had accepted a later one before it began", text, human.List(informed))
		case e.retiredKeys(agreed) != nil:
			e.Notes.addf("%s: ask the members whether the keys were replaced only afterwards", text)
		default:
			e.Terms, e.maxRuns = termsEarlier, followed.MaxRuns
			e.Absent = e.absentFrom(followed)
			e.Notes.addf("%s, and nothing shows that the members had a later one by then. "+
				"It differs from edition %d in that %s", text, agreed.Edition, strings.Join(e.departures(agreed), "; "))
			return
		}
	}
	e.Terms = termsOther
	e.Deviations = append(e.Deviations, e.departures(agreed)...)
}

func (v *survey) isRepeated(month string) bool {
	return slices.Contains(v.known.Invitation.Repeated(), month)
}

// history returns the terms of a month in all editions that have it, the newest first.
func (v *survey) history(month string) []config.Terms {
	if v.known.Invited(month) == nil {
		return nil
	}
	if v.histories[month] == nil {
		v.histories[month] = v.known.Invitation.History(month)
	}
	return v.histories[month]
}

// departures lists how a session differs from some terms.
func (e *entry) departures(t config.Terms) (list texts) {
	template := t.Session
	if client.MonthTerms(t).Owns(e.Session) {
		template = template.Renamed(e.Session)
	}
	manifest, _ := template.PropagateManifest(t.Consortium, [32]byte{}) // ParseInvitation has checked it
	signed := e.described.Fields()
	for _, name := range template.Differences(t.Consortium, signed) {
		got, want := valueOf(signed, name), valueOf(manifest.Fields(), name)
		if name == "deadline" {
			got, want = deadlineOf(e.described.Propagate), deadlineOf(manifest)
		}
		list.addf("%s is %s, and the terms have %s", name, got, want)
	}
	if log := t.Excerpt().Log; e.Log != "" && e.Log != log {
		list.addf("it is on the log %s, and the terms have %s", e.Log, log)
	}
	if absent := e.absentFrom(t); len(absent) > t.Spare() {
		list.addf("it leaves out %s, and the terms allow %s", human.List(absent), human.Count(t.Spare(), "absence"))
	}
	for _, name := range e.Members {
		if _, member := t.Consortium.Roster().Index(name); !member {
			list.addf("%s took part, and is no member in %s", name, t.Month)
		}
	}
	for _, name := range e.retiredKeys(t) {
		list.addf("%s signed with a retired key, or one of another month: the terms have other keys", name)
	}
	return list
}

func valueOf(fields []schema.Field, name string) string {
	for _, f := range fields {
		if f.Name == name && f.Value != "" {
			return f.Value
		}
	}
	return "not set"
}

func deadlineOf(m schema.PropagateManifest) string {
	if m.Deadline == 0 {
		return "none"
	}
	return stamp(time.Unix(int64(m.Deadline), 0))
}

// noteLateness adds a note, and no deviation: nobody signs the log's times, and a repair can renew them.
func (e *entry) noteLateness() {
	if e.described == nil || !e.isJoint() {
		return
	}
	if m := e.described.Propagate; m.Deadline != 0 && e.Began.Unix() > int64(m.Deadline) {
		e.Notes.addf("by the log's time, it began after its deadline, %s", deadlineOf(m))
	}
}

// absentFrom returns the members of some terms that the session's roster lacks. Of an unknown
// roster, only the heads tell.
func (e *entry) absentFrom(t config.Terms) []string {
	return slices.DeleteFunc(t.Consortium.Roster().Names(), func(name string) bool {
		if e.described.CheckRoster() != nil {
			return e.chain.senders[name]
		}
		return slices.Contains(e.named.Roster.Names(), name)
	})
}

// retiredKeys returns the members that have other keys in the session than in some terms.
func (e *entry) retiredKeys(t config.Terms) (names []string) {
	agreed := t.Consortium.Roster()
	for i, name := range e.named.Roster.Names() {
		if at, member := agreed.Index(name); member && agreed.Member(at) != e.named.Roster.Member(i) {
			names = append(names, name)
		}
	}
	return names
}

// countRuns returns the runs among the entries of a month, their limit or 0, and any deviation.
func countRuns(t config.Terms, entries []*entry) (runs []string, limit int, deviations texts) {
	limit = t.MaxRuns
	for _, e := range entries {
		if e.Run {
			runs = append(runs, e.Session)
		}
		if e.Run && limit > 0 {
			limit = max(limit, e.maxRuns)
		}
	}
	if limit > 0 && len(runs) > limit {
		deviations.addf("%s ran %d times (%s), and max_runs with the agreed repeats allows %d",
			t.Month, len(runs), shorten(runs), limit)
	}
	return runs, limit, deviations
}

// addDeviations compares the audited sessions with the invitation, and with the other sessions of
// their months. It replays none of those: votes and events show which were runs.
func (a *audit) addDeviations(ctx context.Context, audited []*Session) error {
	known := a.sources.first().known
	if known == nil || known.Invitation == nil {
		return nil
	}
	v := newSurvey(known)
	others, err := a.otherLogs(ctx, v.history(config.Month(audited[len(audited)-1].manifest)))
	for _, s := range slices.Concat(a.sources.list, others) {
		err = cmp.Or(err, v.add(ctx, s))
	}
	for _, s := range audited {
		if err == nil && s.Protocol == schema.Propagate {
			err = v.annotate(ctx, s)
		}
	}
	return err
}

// otherLogs opens the logs that a month has in any edition, except for the audited one.
func (a *audit) otherLogs(ctx context.Context, history []config.Terms) ([]*source, error) {
	own := a.sources.first()
	if own.live == nil {
		return nil, nil
	}
	logs := slices.DeleteFunc(readableLogs(a.client.Config, a.now()), func(l config.Log) bool {
		names := func(t config.Terms) bool { return t.Excerpt().Log == l.Name }
		return l.Name == own.logName || !slices.ContainsFunc(history, names) || hasSavedHeads(a.client.Config, l.Name)
	})
	return openLogs(ctx, a.client.Config, own, logs)
}

func (v *survey) annotate(ctx context.Context, s *Session) error {
	month := config.Month(s.manifest)
	var entries []*entry
	for _, e := range v.entries {
		if e.Protocol != s.Protocol || e.Session != s.Session && (month == "" || e.month != month) {
			continue
		}
		copied := *e
		if err := copied.readHeads(ctx); err != nil {
			return err
		}
		entries = append(entries, &copied)
	}
	entries = merge(entries)
	own := slices.IndexFunc(entries, func(e *entry) bool { return e.Session == s.Session })
	for i, e := range entries {
		v.compareTerms(e)
		e.Run = e.Run || e.isJoint() && v.confirmsRun(month, e.Session)
		if i != own {
			if e.Run {
				s.OtherRuns = append(s.OtherRuns, e.Session)
			}
			continue
		}
		e.Run = e.Run || s.summary().Run
		s.Deviations = e.Deviations
		if e.Notes != nil && s.doubts == nil {
			s.doubts.addf("%s: %s.", s.Session, e.Notes[0])
		}
	}
	if history := v.history(month); len(history) > 0 {
		_, _, deviations := countRuns(history[0], entries)
		s.Deviations = append(s.Deviations, deviations...)
	}
	return nil
}

// deviations returns the lines that stand beside the verdict.
func (r *Report) deviations() (list texts) {
	for _, s := range r.Sessions {
		for _, text := range s.Deviations {
			list.addf("Deviation in %s: %s.", s.Session, text)
		}
		if s.OtherRuns != nil {
			list.addf("Further runs of %s besides %s: %s. Each can release scores of its own.",
				config.Month(s.manifest), s.Session, shorten(s.OtherRuns))
		}
	}
	return list
}

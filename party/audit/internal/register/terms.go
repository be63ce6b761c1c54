package register

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"riskprop/party/audit/internal/heads"
	"riskprop/party/config"
	"riskprop/party/human"
	"riskprop/party/internal/evidence"
	"riskprop/schema"
)

func (v *Survey) isRepeated(month string) bool {
	return slices.Contains(v.known.Invitation.Repeated(), month)
}

// History returns the distinct terms that month has had across editions, newest first.
func (v *Survey) History(month string) []config.Terms {
	if v.known.Invited(month) == nil {
		return nil
	}
	if v.histories[month] == nil {
		v.histories[month] = v.known.Invitation.History(month)
	}
	return v.histories[month]
}

// departures lists how e's session differs from the terms t.
func (e *Entry) departures(t config.Terms) (list texts) {
	template := t.Session
	if e.isAttemptOf(t) {
		template = template.Renamed(e.Session)
	}
	manifest, _ := template.PropagateManifest(t.Consortium, [32]byte{}) // validated by ParseInvitation
	signed := e.described.Fields()
	for _, name := range template.Differences(t.Consortium, signed) {
		got, want := valueOf(signed, name), valueOf(manifest.Fields(), name)
		if name == "deadline" {
			got, want = deadlineOf(e.described.Propagate), deadlineOf(manifest)
		}
		list.addf("%s is %s, but the terms specify %s", name, got, want)
	}
	if log := t.Excerpt().Log; e.Log != "" && e.Log != log {
		list.addf("it is on the log %s, but the terms specify %s", e.Log, log)
	}
	if absent := e.absentFrom(t); len(absent) > t.Spare() {
		list.addf("it ran without %s, but the terms allow %s", human.List(absent), human.Count(t.Spare(), "absence"))
	}
	if excess := heads.Excess(e.described, t.Session.Ceilings); excess != "" && !e.breached {
		list.addf("%s", excess)
	}
	for _, name := range e.Members {
		if _, member := t.Consortium.Roster().Index(name); !member {
			list.addf("%s took part, but is not a member in %s", name, t.Month)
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
	return human.Timestamp(time.Unix(int64(m.Deadline), 0))
}

// noteLateness adds a note if the session began after its deadline. This is not a deviation,
// because log timestamps are unsigned and repairing the log can reset them.
func (e *Entry) noteLateness() {
	if e.described == nil || !e.isJoint() {
		return
	}
	if m := e.described.Propagate; m.Deadline != 0 && e.Began.Unix() > int64(m.Deadline) {
		e.Notes.addf("by the log's time, it began after its deadline, %s", deadlineOf(m))
	}
}

// absentFrom returns the members of t that are missing from the session's roster. If the roster is
// unknown, it returns the members that sent no head.
func (e *Entry) absentFrom(t config.Terms) []string {
	return slices.DeleteFunc(t.Consortium.Roster().Names(), func(name string) bool {
		if e.described.CheckRoster() != nil {
			return e.chain.Senders[name]
		}
		return slices.Contains(e.named.Roster.Names(), name)
	})
}

// retiredKeys returns the members whose keys in the session differ from their keys in t.
func (e *Entry) retiredKeys(t config.Terms) (names []string) {
	agreed := t.Consortium.Roster()
	for i, name := range e.named.Roster.Names() {
		if at, member := agreed.Index(name); member && agreed.Member(at) != e.named.Roster.Member(i) {
			names = append(names, name)
		}
	}
	return names
}

// countRuns returns the session IDs of a month's runs and the number of runs allowed (0 if
// unlimited). It also returns a deviation if there were too many runs.
func countRuns(t config.Terms, entries []*Entry) (runs []string, limit int, deviations texts) {
	limit = t.MaxRuns
	var own []int // run limit that applied to each run
	for _, e := range entries {
		if e.Run {
			runs = append(runs, e.Session)
		}
		if e.Run && limit > 0 {
			limit = max(limit, e.maxRuns)
		}
		if e.Run && e.maxRuns > 0 {
			own = append(own, e.maxRuns)
		}
	}
	slices.Sort(own)
	for earlier, allowed := range own {
		if earlier >= allowed { // a later edition cannot permit a run retroactively
			limit = allowed
		}
	}
	if limit > 0 && len(runs) > limit {
		deviations.addf("%s ran %d times (%s), but max_runs with the agreed repeats allows %d",
			t.Month, len(runs), human.Shorten(runs), limit)
	}
	return runs, limit, deviations
}

// Comparison holds the register's findings for a single session.
type Comparison struct {
	Deviations []string // violations of the terms, including too many runs in the month
	Notes      []string
	OtherRuns  []string // other sessions of the month in which scores were sent
}

// Compare compares a replayed propagation with the terms and the other sessions of its month.
func (v *Survey) Compare(ctx context.Context, s evidence.Replay, month string) (Comparison, error) {
	var entries []*Entry
	for _, e := range v.entries {
		if e.Protocol != s.Protocol || (e.Session != s.Session && (month == "" || e.month != month)) {
			continue
		}
		copied := *e
		if err := copied.readHeads(ctx); err != nil {
			return Comparison{}, err
		}
		entries = append(entries, &copied)
	}
	entries = merge(entries)
	own := slices.IndexFunc(entries, func(e *Entry) bool { return e.Session == s.Session })
	var c Comparison
	for i, e := range entries {
		replayShowsRun := i == own && s.Run
		e.Run = e.Run || (e.isJoint() && v.confirmsRun(month, e.Session)) || replayShowsRun
		v.compareTerms(e)
		if i != own {
			if e.Run {
				c.OtherRuns = append(c.OtherRuns, e.Session)
			}
			continue
		}
		c.Deviations = e.Deviations
		c.Notes = e.Notes
	}
	if history := v.History(month); len(history) > 0 {
		_, _, deviations := countRuns(history[0], entries)
		c.Deviations = append(c.Deviations, deviations...)
	}
	return c, nil
}

// MainTerms summarizes the terms that limit what a month discloses.
func MainTerms(t config.Terms) string {
	m, _ := t.Session.PropagateManifest(t.Consortium, [32]byte{}) // validated by ParseInvitation
	var ceilings texts
	for _, name := range t.Consortium.Roster().Names() {
		if ceiling := cmp.Or(t.Session.Ceilings[name], int(m.MaxAccounts)); ceiling > 0 {
			ceilings.addf("%s %d", name, ceiling)
		}
	}
	return fmt.Sprintf("method %s, alert_share %s, threshold %d; ceilings on accounts: %s", m.Method(),
		valueOf(m.Fields(), "alert_share"), t.Threshold(), cmp.Or(strings.Join(ceilings, ", "), "none"))
}

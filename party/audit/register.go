package audit

import (
	"context"
	"fmt"
	"slices"
	"time"

	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/dates"
	"riskprop/party/human"
	"riskprop/schema"
)

// Register compares each month of an invitation with the sessions that took place. docs/register.md
// describes its JSON. It is exported for riskprop's own commands.
type Register struct {
	Version    int       `json:"version"`
	Software   string    `json:"software"`
	Now        time.Time `json:"now"`
	Invitation string    `json:"invitation"` // its fingerprint
	From       string    `json:"from,omitempty"`
	Until      string    `json:"until,omitempty"`
	Omitted    []string  `json:"omitted,omitempty"` // the months between them that --since leaves out
	Sources    []string  `json:"sources"`
	Deviations texts     `json:"deviations"` // all: of files, months and sessions
	Notes      texts     `json:"notes"`
	Months     []*row    `json:"months"`
	Total      total     `json:"total"`
	Outside    []*entry  `json:"outside"` // the sessions of no month that has a row
}

// Err returns an error that wraps [ErrRefuted] if there is a deviation.
func (r *Register) Err() error {
	if len(r.Deviations) == 0 {
		return nil
	}
	return fmt.Errorf("%w: the register has %s", ErrRefuted, human.Count(len(r.Deviations), "deviation"))
}

// builder makes a listing with its register.
type builder struct {
	*audit
	*survey
	since     time.Time
	recent    map[string]bool // the months with a session since then
	readable  []string        // the logs that the party can ask for; nil offline
	replayers map[*source]*replayer
	listing   *Listing
	register  *Register
}

func (a *audit) listMonths(ctx context.Context, known *config.Consortium, since time.Time) (*Listing, error) {
	r := &Register{Version: reportVersion, Software: config.Build(), Now: a.now().UTC(),
		Invitation: known.Invitation.Fingerprint(), Sources: []string{}, Deviations: texts{}, Notes: texts{},
		Months: []*row{}, Outside: []*entry{}}
	b := &builder{audit: a, survey: newSurvey(known), since: since, recent: make(map[string]bool),
		replayers: make(map[*source]*replayer), listing: &Listing{Sessions: []*Session{}, Register: r}, register: r}
	if err := b.collect(ctx); err != nil {
		return nil, err
	}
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
	return b.listing, nil
}

// wants reports whether the register covers a month. It then has all its sessions, however old.
func (b *builder) wants(month string) bool {
	if b.isAfterPeriod(month) {
		return false
	}
	return b.since.IsZero() || month != "" && (b.recent[month] || month >= b.since.Format(dates.MonthLayout))
}

func (b *builder) isAfterPeriod(month string) bool { return b.Until != "" && month > b.Until }

// examineAll returns the wanted sessions, each once, in the order in which they began.
func (b *builder) examineAll(ctx context.Context) ([]*entry, error) {
	for _, e := range b.entries {
		b.recent[e.month] = b.recent[e.month] || !e.joined.Before(b.since)
	}
	var copies []*entry
	for _, e := range b.entries {
		if b.isAfterPeriod(e.month) || !b.wants(e.month) && e.joined.Before(b.since) {
			continue
		}
		if err := b.examine(ctx, e); err != nil {
			return nil, fmt.Errorf("%s: %w", e.Source, err)
		}
		if e.Status == statusUnverified && (e.isJoint() || e.RecordedBy != "" || e.source.isExport()) {
			e.Deviations.addf("%s (%s)", e.Outcome, e.Source)
		}
		if len(e.chain.senders) > 0 { // a key generation of an earlier consortium has none
			copies = append(copies, e)
		}
	}
	entries := merge(copies)
	for _, e := range entries {
		e.Run = e.Run || e.isJoint() && b.confirmsRun(e.month, e.Session)
		b.compareTerms(e)
		b.checkKept(e, copies)
		e.noteLateness()
		if e.Status == statusResult && e.Run && !e.chain.isVoted() {
			e.Notes.addf("no majority has signed its end in %s", e.Source)
		}
	}
	slices.SortStableFunc(entries, func(x, y *entry) int { return x.Began.Compare(y.Began) })
	slices.SortStableFunc(b.listing.Sessions, func(x, y *Session) int { return x.Began.Compare(y.Began) })
	return entries, nil
}

// examine replays a copy of a session, or checks the record of its replay.
func (b *builder) examine(ctx context.Context, e *entry) error {
	if err := e.readHeads(ctx); err != nil {
		return err
	}
	listed := !e.joined.Before(b.since)
	if e.source.saved != nil {
		return b.takeRecord(ctx, e)
	}
	if slices.Contains(e.source.others, e.Session) {
		if listed {
			b.listing.Others = append(b.listing.Others, e.Session)
		}
		return nil
	}
	s, err := b.replayEntry(ctx, e)
	if err != nil {
		return err
	}
	if e.isJoint() {
		e.setReplay(s.summary())
	}
	if listed {
		b.listing.add(s, e.source)
	}
	return nil
}

func (b *builder) replayEntry(ctx context.Context, e *entry) (*Session, error) {
	a := b.replayerFor(e.source)
	if e.described != nil {
		a = b.replayerFor(b.keySource(e.described.KeySession(), e.source))
	}
	if !e.source.isExport() {
		a.partTimeout = b.replayer.partTimeout
		b.Hooks.Notify(client.Activity, "replaying %s", e.Session)
		return a.outcome(ctx, e.source, e.named)
	}
	a.partTimeout = time.Nanosecond
	s, err := a.verify(ctx, e.source, e.described, nil, b.Trace.View)
	if isUnreplayable(err) {
		return newSession(e.described).withoutReplay(err), nil
	}
	return s, err
}

// checkKept adds a deviation if a file has more of a session than its log. Saved heads stand in for
// a log that does not answer.
func (b *builder) checkKept(e *entry, copies []*entry) {
	name := e.Log
	if history := b.history(e.month); name == "" && e.Terms == termsAgreed {
		name = history[0].Excerpt().Log
		if slices.ContainsFunc(history, func(t config.Terms) bool { return !b.hasLog(t.Excerpt().Log) }) {
			return // an export need not name its log
		}
	}
	live := slices.ContainsFunc(b.logs, func(s *source) bool { return s.logName == name && s.saved == nil })
	keeps := func(other *entry) bool {
		return !other.source.isExport() && (other.source.saved == nil || !live) &&
			slices.Contains(other.chain.trail, e.chain.last())
	}
	if b.hasLog(name) && !slices.ContainsFunc(copies, keeps) {
		e.Deviations.addf("the log %s has lost what %s has of it", name, e.Source)
	}
}

// addLost adds the sessions that only the members' events, or the bank's own files, still show.
func (b *builder) addLost(ctx context.Context, entries []*entry) ([]*entry, error) {
	find := func(proto, id string) int {
		return slices.IndexFunc(entries, func(e *entry) bool { return e.Protocol == proto && e.Session == id })
	}
	lost := func(m mark, text string) {
		if find(m.proto, m.Session) < 0 {
			e := newEntry(m.proto, m.Session, m.Log)
			e.Status, e.Outcome = statusLost, "lost"
			if m.Covers != "" { // a watermark alone does not show that scores were sent
				e.month, e.Run = m.month(), true
			}
			entries = append(entries, e)
		}
		entries[find(m.proto, m.Session)].Deviations.addf("%s", text)
	}
	for _, s := range b.statements {
		if s.isScored() && b.wants(s.Month) && find(schema.Propagate, s.Session) < 0 &&
			b.confirmsRun(s.Month, s.Session) {
			lost(mark{Session: s.Session, Covers: s.Month, Log: s.source.logName, proto: schema.Propagate},
				"the members have signed that they sent scores in it, and "+s.source.name+" lacks its heads")
		}
	}
	if b.client == nil {
		return entries, nil
	}
	marks, problems := readMarks(b.client.Config, b.now())
	b.register.Notes = append(b.register.Notes, problems...)
	marks = slices.DeleteFunc(marks, func(m mark) bool { return !b.wants(m.month()) })
	err := b.findLosses(ctx, b.client.Config.Name, marks, lost)
	return entries, err
}

// isClosed reports whether the party has no way to read a log.
func (b *builder) isClosed(log string) bool {
	return b.readable != nil && !slices.Contains(b.readable, log) && !b.hasLog(log)
}

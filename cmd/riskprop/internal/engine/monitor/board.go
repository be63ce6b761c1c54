package monitor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"riskprop/bus"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/dates"
	"riskprop/party/month"
	"riskprop/party/session"
	"riskprop/schema"
)

// Month is a [month.View] plus the progress found by replaying the month's session.
type Month struct {
	month.View
	Progress *session.Status `json:"progress,omitempty"` // the session's status; nil unless it was replayed
}

// Combine merges s, the status of the month's current attempt, into v.
func Combine(v month.View, s session.Status) Month {
	if s.State == session.Silent {
		return Month{View: v}
	}
	v.Banks = slices.Clone(v.Banks)
	for i := range v.Banks {
		bank := &v.Banks[i]
		switch {
		case v.Phase == month.PhaseDone:
		case s.State == session.Ended:
			bank.Awaited, bank.Action = false, ""
		case v.Phase == month.PhaseRunning && slices.Contains(s.Awaited, bank.Name):
			bank.Awaited = true
			bank.Action = cmp.Or(bank.Action, fmt.Sprintf(
				"must finish round %d (%s): if its process has exited, it must run riskprop monthly", s.Round, s.Name))
		}
		if s.State == session.Ended && (bank.Standing == month.Running || bank.Standing == month.Aborted) {
			bank.Standing = month.Sent
		}
	}
	if s.State == session.Ended {
		// Discard advice that assumed the month had no result.
		if v.Phase != month.PhaseRunning && v.Phase != month.PhaseDone {
			v.Action = ""
		}
		v.Phase = month.PhaseDone
	}
	return Month{v, &s}
}

// Views returns the View field of each month.
func Views(months []Month) (views []month.View) {
	for _, m := range months {
		views = append(views, m.View)
	}
	return views
}

// Board tracks the open months on a log. It reads incrementally while the invitation is unchanged.
// The caller must call Close.
type Board struct {
	log        bus.Log
	logName    string // if set, months assigned to other logs are skipped
	invitation *config.Invitation
	after      uint64                 // sequence number of the last head scanned
	latest     map[string]uint64      // sequence number of the last head naming each month (unverified)
	editions   map[string]int         // highest edition claimed for each month (unverified)
	entries    map[string]*monthState // keyed by month
}

// monthState is a Board's cached state for one month.
type monthState struct {
	reader *client.MonthReader
	latest uint64
	replay *replay // replay of the current attempt, or nil
}

// NewBoard returns a Board that reads log from the beginning.
func NewBoard(log bus.Log) *Board {
	return &Board{
		log: log, latest: make(map[string]uint64), editions: make(map[string]int),
		entries: make(map[string]*monthState),
	}
}

// Close stops all replays and discards the cached state.
func (b *Board) Close() {
	for name := range b.entries {
		b.drop(name)
	}
	b.after = 0
	clear(b.latest)
	clear(b.editions)
}

func (b *Board) drop(name string) {
	if e := b.entries[name]; e != nil {
		e.stopReplay()
	}
	delete(b.entries, name)
}

// Read returns the previous month and all open months, oldest first. A past or current month opens
// when it has activity on the log or is repeated. It stays open until it has a result or its
// deadline passes. A month is also open if it is being repeated under a later edition than v.
//
// Running sessions are followed in the background until ctx is done.
func (b *Board) Read(ctx context.Context, v *config.Invitation, now time.Time) ([]Month, error) {
	if b.invitation != nil && b.invitation.Digest() != v.Digest() {
		b.Close()
	}
	b.invitation = v
	months, err := b.read(ctx, now.UTC())
	if errors.Is(err, bus.ErrRollback) { // the log was rolled back, so the next call must reread it
		b.Close()
	}
	return months, err
}

func (b *Board) read(ctx context.Context, now time.Time) ([]Month, error) {
	if err := bus.ReadAll(ctx, b.log, b.after, bus.Heads, b.scan); err != nil {
		return nil, err
	}
	last, repeated := dates.LastMonth(now), b.invitation.Repeated()
	names := slices.Concat([]string{last}, repeated, slices.Collect(maps.Keys(b.latest)))
	slices.Sort(names)
	months := []Month{}
	for _, name := range slices.Compact(names) {
		terms, err := b.invitation.Terms(name)
		if err != nil || terms.Consortium == nil || name > dates.Month(now) { // month names from heads are untrusted
			continue
		}
		if b.logName != "" && terms.Excerpt().Log != b.logName {
			continue
		}
		expired := name != last && !terms.Session.Deadline.IsZero() && now.After(terms.Session.Deadline)
		if expired && b.editions[name] <= terms.Edition {
			b.drop(name)
			continue
		}
		m, err := b.updateMonth(ctx, terms, now)
		if err != nil {
			return nil, fmt.Errorf("read the month %s: %w", name, err)
		}
		touched := len(m.Names(month.Silent)) < len(m.Banks) || m.Closed != nil || slices.Contains(repeated, name)
		isOpen := touched && !expired && m.Phase != month.PhaseDone
		if name == last || isOpen || b.hasUnknownRepeat(terms) {
			months = append(months, m)
		}
	}
	return months, nil
}

// hasUnknownRepeat reports whether terms.Month is being repeated under an edition later than
// terms.Edition. With threshold t, up to t banks may be malicious, so at least t+1 must announce
// the repeat.
func (b *Board) hasUnknownRepeat(terms config.Terms) bool {
	t, claims := client.MonthTerms(terms), 0
	for _, bank := range t.Members {
		if last := b.entries[t.Month].reader.Last(bank); last.Edition > t.Edition && !t.Owns(last.Session) {
			claims++
		}
	}
	return claims > t.Threshold
}

// scan records which months head refers to. Verification is left to each month's reader.
func (b *Board) scan(head bus.Record) error {
	b.after = head.Seq
	slot, err := schema.ParseSubject(head.Subject)
	if err != nil {
		return nil
	}
	name := slot.Session
	if slot.Proto == schema.Keygen && slot.Round == 0 {
		claimed, _ := schema.DecodeHead(head.Data) // an invalid head yields no month
		if claimed.Month != nil {
			name = claimed.Month.Month
			if config.IsMonth(name) {
				b.editions[name] = max(b.editions[name], int(claimed.Month.Edition))
			}
		} else if claimed.Note != nil {
			name = claimed.Note.Name
		}
	}
	for i := range name { // record every YYYY-MM in name, since a session id may contain several dates
		if end := i + len("2006-01"); end <= len(name) && name[i+4] == '-' && config.IsMonth(name[i:end]) {
			b.latest[name[i:end]] = head.Seq
		}
	}
	return nil
}

// updateMonth reads any new records for terms.Month and returns the month's state. If an attempt
// has begun and the banks have not yet announced a result, it replays the session to determine its
// progress.
func (b *Board) updateMonth(ctx context.Context, terms config.Terms, now time.Time) (Month, error) {
	e := b.entries[terms.Month]
	if e == nil {
		e = &monthState{reader: client.NewMonthReader(terms)}
		b.entries[terms.Month] = e
	}
	changed := e.latest != b.latest[terms.Month]
	if changed {
		if err := e.reader.Read(ctx, b.log); err != nil {
			return Month{}, err
		}
		e.latest = b.latest[terms.Month]
	}
	v := e.reader.View(now.Unix())
	begun := slices.ContainsFunc(v.Banks, func(b month.Bank) bool { return e.reader.Seat(v.Session, b.Name).Heads > 0 })
	if !begun || v.Phase == month.PhaseDone {
		e.stopReplay()
		return Month{View: v}, nil
	}
	if e.replay == nil || e.replay.id != v.Session || (changed && e.replay.provisional) {
		e.stopReplay()
		rosters := b.invitation.Consortium()
		rosters.Invitation = b.invitation
		e.replay = startReplay(ctx, b.log, rosters, v.Session)
	}
	status, err := e.replay.status(now)
	if err != nil {
		e.stopReplay()
		return Month{}, err
	}
	return Combine(v, status), nil
}

func (e *monthState) stopReplay() {
	if e.replay != nil {
		e.replay.stop()
	}
	e.replay = nil
}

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
	"riskprop/party/propagate"
	"riskprop/party/session"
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
	if v.Outdated && s.Senders(propagate.Encryption) == len(s.Members) { // not every bank announces its scores
		v.Outdated = false
		v.Action = ""
	}
	v.Banks = slices.Clone(v.Banks)
	for i := range v.Banks {
		bank := &v.Banks[i]
		switch {
		case v.Phase == month.PhaseDone, v.Outdated:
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

// board tracks the open months on a log. It reads incrementally while the invitation is unchanged.
// The caller must call close.
type board struct {
	log        bus.Log
	logName    string // if set, months assigned to other logs are skipped
	invitation *config.Invitation
	after      uint64                 // sequence number of the last head scanned
	latest     map[string]uint64      // sequence number of the last head naming each month (unverified)
	editions   map[string]int         // highest edition claimed for each month (unverified)
	entries    map[string]*monthState // keyed by month
}

// monthState is a board's cached state for one month.
type monthState struct {
	terms   config.Terms
	reader  *client.MonthReader
	latest  uint64  // sequence number of the last head passed to reader
	changed bool    // reader has been passed a head since the month was last updated
	replay  *replay // replay of the current attempt, or nil
}

// maxLoneReplays limits the replays of attempts that only one bank has begun. A member can begin
// any number of them, and each replay reads the whole log.
const maxLoneReplays = 8

// newBoard returns a board that reads log from the beginning.
func newBoard(log bus.Log) *board {
	return &board{
		log: log, latest: make(map[string]uint64), editions: make(map[string]int),
		entries: make(map[string]*monthState),
	}
}

// close stops all replays and discards the cached state.
func (b *board) close() {
	for name := range b.entries {
		b.drop(name)
	}
	b.after = 0
	clear(b.latest)
	clear(b.editions)
}

func (b *board) drop(name string) {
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
func (b *board) Read(ctx context.Context, v *config.Invitation, now time.Time) ([]Month, error) {
	if b.invitation != nil && b.invitation.Digest() != v.Digest() {
		b.close()
	}
	b.invitation = v
	months, err := b.read(ctx, now.UTC())
	if errors.Is(err, bus.ErrRollback) { // the log was rolled back, so the next call must reread it
		b.close()
	}
	return months, err
}

func (b *board) read(ctx context.Context, now time.Time) ([]Month, error) {
	if err := bus.ReadAll(ctx, b.log, b.after, bus.Heads, b.scan); err != nil {
		return nil, err
	}
	last, repeated := dates.LastMonth(now), b.invitation.Repeated()
	names := slices.Concat([]string{last}, repeated, slices.Collect(maps.Keys(b.latest)))
	slices.Sort(names)
	names = slices.DeleteFunc(slices.Compact(names), func(name string) bool { return !b.track(name, now) })
	if err := b.distribute(ctx); err != nil {
		return nil, err
	}
	months, lone := []Month{}, 0
	for _, name := range slices.Backward(names) { // the newest months get the lone replays
		e := b.entries[name]
		m := Month{View: e.reader.View(now.Unix())}
		begun, signed := e.starters(m.View)
		replays := begun > 0 && m.Phase != month.PhaseDone
		if replays && signed < 2 {
			lone++
			replays = lone <= maxLoneReplays
		}
		if replays {
			status, err := b.progress(ctx, e, m.Session, now)
			if err != nil {
				return nil, fmt.Errorf("read the month %s: %w", name, err)
			}
			m = Combine(m.View, status)
		} else {
			e.stopReplay()
		}
		touched := len(m.Names(month.Silent)) < len(m.Banks) || m.Closed != nil || slices.Contains(repeated, name)
		isOpen := touched && !isExpired(e.terms, now) && m.Phase != month.PhaseDone
		if name == last || isOpen || b.hasUnknownRepeat(e.terms) {
			months = append(months, m)
		}
	}
	slices.Reverse(months)
	return months, nil
}

// track reports whether the named month may be open on this log, and adds or drops its entry
// accordingly.
func (b *board) track(name string, now time.Time) bool {
	e := b.entries[name]
	if e == nil {
		terms, err := b.invitation.Terms(name)
		if err != nil || terms.Consortium == nil { // month names from heads are untrusted
			return false
		}
		e = &monthState{terms: terms, reader: client.NewMonthReader(terms)}
	}
	elsewhere := b.logName != "" && e.terms.Excerpt().Log != b.logName
	over := isExpired(e.terms, now) && b.editions[name] <= e.terms.Edition
	if name > dates.Month(now) || elsewhere || over {
		b.drop(name)
		return false
	}
	b.entries[name] = e
	return true
}

// isExpired reports whether the deadline of a month other than the previous one has passed.
func isExpired(terms config.Terms, now time.Time) bool {
	deadline := terms.Session.Deadline
	return terms.Month != dates.LastMonth(now) && !deadline.IsZero() && now.After(deadline)
}

// hasUnknownRepeat reports whether terms.Month is being repeated under an edition later than
// terms.Edition. With threshold t, up to t banks may be malicious, so at least t+1 must announce
// the repeat.
func (b *board) hasUnknownRepeat(terms config.Terms) bool {
	t, claims := client.MonthTerms(terms), 0
	for _, bank := range t.Members {
		if last := b.entries[t.Month].reader.Last(bank); last.Edition > t.Edition && !t.Owns(last.Session) {
			claims++
		}
	}
	return claims > t.Threshold
}

// starters returns the number of banks with a head in v's attempt, and how many of them have signed
// their first one with the month's key.
func (e *monthState) starters(v month.View) (begun, signed int) {
	for _, bank := range v.Banks {
		seat := e.reader.Seat(v.Session, bank.Name)
		if seat.Heads > 0 {
			begun++
		}
		if seat.Heads > 0 && !seat.Former {
			signed++
		}
	}
	return begun, signed
}

// progress returns the status of the attempt with the given id, starting its replay if necessary.
func (b *board) progress(ctx context.Context, e *monthState, id string, now time.Time) (session.Status, error) {
	if e.replay == nil || e.replay.id != id || (e.changed && e.replay.provisional) {
		e.stopReplay()
		rosters := b.invitation.Consortium()
		rosters.Invitation = b.invitation
		e.replay = startReplay(ctx, b.log, rosters, id)
	}
	e.changed = false
	status, err := e.replay.status(now)
	if err != nil {
		e.stopReplay()
	}
	return status, err
}

func (e *monthState) stopReplay() {
	if e.replay != nil {
		e.replay.stop()
	}
	e.replay = nil
}

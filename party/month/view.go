package month

import (
	"slices"

	"riskprop/schema"
)

// View is where a month stands at some time.
type View struct {
	Month    string    `json:"month"`
	Phase    Phase     `json:"phase"`
	Edition  uint32    `json:"edition"`            // of the reader's invitation
	Deadline int64     `json:"deadline,omitempty"` // Unix time
	Attempt  int       `json:"attempt"`            // the current one, from 1
	Session  string    `json:"session"`            // of the current attempt
	Closed   []Attempt `json:"closed,omitempty"`   // the attempts that were aborted, in order
	Banks    []Bank    `json:"banks"`
	Action   string    `json:"action,omitempty"` // what must happen beyond the banks' actions, for people

	// From StartBy on, a Unix time, the month may run without up to Spare banks.
	StartBy int64 `json:"start_by,omitempty"`
	Spare   int   `json:"spare,omitempty"`

	fixed bool // the current attempt has its roster
}

// Phase is the state of the whole month.
type Phase string

// The phases of a month.
const (
	PhaseWaiting Phase = "waiting" // not all banks have begun the current attempt
	PhaseRunning Phase = "running" // all have; the session's own reducer knows the rest
	PhaseDone    Phase = "done"    // more banks than may lie have their results
	PhaseSpent   Phase = "spent"   // there is no result, and no further attempt without a repeat
	PhaseExpired Phase = "expired" // the deadline has passed before all banks have begun
)

// NeedsRepeat reports whether only a repeat can give the month a result.
func (p Phase) NeedsRepeat() bool { return p == PhaseSpent || p == PhaseExpired }

// Bank is where a member stands.
type Bank struct {
	Name     string   `json:"name"`
	Standing Standing `json:"state"`
	Edition  uint32   `json:"edition,omitempty"` // of its invitation, in its own words
	Time     int64    `json:"time,omitempty"`    // Unix time of its last event, in its own words
	Awaited  bool     `json:"awaited"`           // the month waits for this bank
	Action   string   `json:"action,omitempty"`  // what it must do, for people
}

// Standing is the state of a bank: that of its last event, or one that the fold derives.
type Standing string

// The standings of banks.
const (
	Silent  Standing = "silent"  // it has said nothing
	Noted   Standing = "noted"   // it has only written a note, so it waits or has made a dry run
	Lapsed  Standing = "lapsed"  // it was ready, too long ago or for an earlier attempt
	Behind  Standing = "behind"  // it has other terms, from an earlier edition
	Ahead   Standing = "ahead"   // it has other terms, and claims a later edition than the reader's
	Differs Standing = "differs" // it has other terms, and the editions do not say who is behind
	Running Standing = "running" // it has begun the current attempt
	Aborted Standing = "aborted" // it has begun the current attempt, and the month is spent
	Absent  Standing = "absent"  // the current attempt leaves it out

	Checked  = Standing(schema.MonthChecked)
	Ready    = Standing(schema.MonthReady)
	Starting = Standing(schema.MonthStarting)
	Paused   = Standing(schema.MonthPaused)
	Export   = Standing(schema.MonthExport)
	Alarm    = Standing(schema.MonthAlarm)
	Failed   = Standing(schema.MonthFailed)
	Stopped  = Standing(schema.MonthStopped)
	Sent     = Standing(schema.MonthSent)
	Done     = Standing(schema.MonthDone)
	Spent    = Standing(schema.MonthSpent)
)

// View returns where the month stands, given the records so far.
func (f *Fold) View(now int64) View {
	t := f.terms
	v := View{Month: t.Month, Edition: t.Edition, Deadline: t.Deadline, Attempt: 1, Session: t.Session}
	for {
		attempt := f.Attempt(v.Session)
		if attempt.Closed() {
			v.Closed = append(v.Closed, attempt)
		}
		replaced := attempt.Closed() && !f.hasScores(v.Session) || f.overtaken(v.Attempt)
		if !replaced || v.Attempt == t.lastAttempt() {
			break
		}
		v.Attempt++
		v.Session = t.SessionOf(v.Attempt)
	}
	v.StartBy, v.Spare = t.StartBy, t.Spare
	_, v.fixed = f.Absent(v.Session)
	v.Banks = make([]Bank, len(t.Members))
	for i, name := range t.Members {
		last := f.Last(name)
		standing := f.standing(name, v.Session, now)
		v.Banks[i] = Bank{Name: name, Standing: standing, Edition: last.Edition, Time: last.Time}
	}
	f.recallAbsent(&v)
	v.Phase = f.phase(v, now)
	for i, bank := range v.Banks {
		if v.Phase == PhaseSpent && bank.Standing == Running {
			v.Banks[i].Standing = Aborted
		}
	}
	f.advise(&v, now)
	return v
}

// overtaken reports whether more banks than may lie have begun a later attempt. The abort of the
// earlier one may be that of a bank which is no member any more.
func (f *Fold) overtaken(attempt int) bool {
	later := 0
	for _, bank := range f.terms.Members {
		if f.latest[bank] > attempt {
			later++
		}
	}
	return later > f.terms.Threshold
}

// hasScores reports whether a bank claims to have sent scores in a session.
func (f *Fold) hasScores(session string) bool {
	return slices.ContainsFunc(f.terms.Members, func(bank string) bool {
		last := f.Last(bank)
		return last.Session == session && f.claimsScores(bank, last)
	})
}

// standing derives a bank's state from its own records alone, given the current attempt.
func (f *Fold) standing(bank, session string, now int64) Standing {
	last, seat := f.Last(bank), f.Seat(session, bank)
	latest, noted := f.notes[bank]
	state, current := Standing(last.State), last.Session == session
	switch {
	case f.LeavesOut(session, bank):
		return Absent
	case current && f.claimsScores(bank, last):
		return state
	case seat.begun && seat.Differs && seat.starting != nil:
		return f.compare(seat.starting.Edition)
	case seat.begun && seat.Differs:
		return Differs
	case seat.begun:
		return Running
	case state == "" && !noted:
		return Silent
	case state == "" && latest.differs:
		return Differs
	case state == "" && f.terms.Retries:
		return Checked
	case state == "":
		return Noted
	case last.Terms != f.terms.Digest:
		return f.compare(last.Edition)
	case state == Sent, state == Done, state == Absent: // but not in this attempt
		return Lapsed
	case (state == Ready || state == Starting) && (!current || now >= last.Time+Lease):
		return Lapsed
	}
	return state
}

// compare returns the standing of a bank that has other terms from some edition.
func (f *Fold) compare(edition uint32) Standing {
	switch {
	case edition < f.terms.Edition:
		return Behind
	case edition > f.terms.Edition:
		return Ahead
	}
	return Differs
}

func (f *Fold) phase(v View, now int64) Phase {
	done, spent := len(v.Names(Done)), len(v.Names(Spent))
	ended := f.Attempt(v.Session).Closed() || spent > f.terms.Threshold || spent > 0 && f.hasScores(v.Session)
	switch {
	case done > f.terms.Threshold:
		return PhaseDone
	case done == 0 && ended:
		return PhaseSpent
	case len(v.Names(Running, Absent)) == len(v.Banks), f.hasScores(v.Session):
		return PhaseRunning
	case v.Deadline != 0 && now > v.Deadline:
		return PhaseExpired
	}
	return PhaseWaiting
}

// Names returns the banks that have one of some standings.
func (v View) Names(standings ...Standing) (names []string) {
	for _, bank := range v.Banks {
		if slices.Contains(standings, bank.Standing) {
			names = append(names, bank.Name)
		}
	}
	return names
}

// StandingOf returns the standing of a bank, or "" for a non-member.
func (v View) StandingOf(name string) Standing {
	for _, bank := range v.Banks {
		if bank.Name == name {
			return bank.Standing
		}
	}
	return ""
}

// HasLaterEdition reports whether a bank claims a later edition than the reader's.
func (v View) HasLaterEdition() bool {
	return slices.ContainsFunc(v.Banks, func(b Bank) bool { return b.Edition > v.Edition })
}

// OthersReady reports whether all banks of the current attempt are ready or may be, except for some.
func (v View) OthersReady(except ...string) bool {
	return !slices.ContainsFunc(v.Banks, func(b Bank) bool {
		return !b.Standing.ready() && b.Standing != Absent && !slices.Contains(except, b.Name)
	})
}

func (s Standing) ready() bool { return s == Ready || s == Noted || s == Starting || s == Running }

// MayBegin reports whether the current attempt may begin: every bank has answered the readiness of
// the others, so none counts whose call had ended by then.
func (v View) MayBegin() bool {
	return v.Phase != PhaseSpent && v.fixed && len(v.Names(Starting, Running, Absent)) == len(v.Banks)
}

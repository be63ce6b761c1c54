package month

import (
	"slices"

	"riskprop/schema"
)

// Record is a head on the log, as far as it matters to a month. It has an event, or is a note, or
// else belongs to a session. Unless Unsigned is set, its sender's key in the terms has verified it.
type Record struct {
	From  string
	Event *schema.MonthEvent
	Note  bool // the note "ready" for Session, which a waiting bank and a dry run write alike

	Stored int64 // when the log stored Event, by its own clock; 0: unknown

	Session    string
	Round      int
	Transcript [32]byte
	Abort      *schema.Abort
	Differs    bool // of a note or a first head: it is not for the manifest of the terms
	Unsigned   bool // it only occupies its slot, as one of a former identity does
}

// Fold is the state of a month after some records.
type Fold struct {
	terms    Terms
	events   map[string][]schema.MonthEvent // by bank
	notes    map[string]note                // by bank: the latest
	attempts map[string]Attempt             // by session
	seats    map[seatKey]Seat
	latest   map[string]int   // by bank: the last attempt that it has begun
	skews    map[string]int64 // by bank: how far its last event was ahead of the log's clock

	position int                       // number of records so far
	presence map[string]presence       // by bank
	rosters  map[string]schema.Members // by session: the absent members, once they are fixed
}

type note struct {
	differs bool
	after   int // number of its bank's events before it
}

// Attempt is a session of a month. Its first abort closes it.
type Attempt struct {
	Session string `json:"session"`
	EndedBy string `json:"ended_by,omitempty"` // the sender of the abort
	Code    string `json:"code,omitempty"`     // of the abort; empty if the bank has withdrawn
	Reason  string `json:"reason,omitempty"`   // in the sender's words
}

// Closed reports whether a member has aborted the attempt.
func (a Attempt) Closed() bool { return a.EndedBy != "" }

// Failed reports whether the attempt has ended for a cause that the next one may meet again.
func (a Attempt) Failed() bool { return a.Code != "" }

// Seat is what the log holds of one bank in one session.
type Seat struct {
	Heads      int      // occupied slots from round 0 on, and so the round for an abort
	Transcript [32]byte // in the last of them
	Differs    bool     // its first head is not for the terms
	Former     bool     // nor signed with its key in the terms
	Aborted    bool     // its last head is an abort

	begun    bool               // it has signed a first head that is no abort
	starting *schema.MonthEvent // its last such event before the first head
}

type seatKey struct{ session, bank string }

// New returns the state of a month before any record.
func New(terms Terms) *Fold {
	return &Fold{
		terms: terms, events: make(map[string][]schema.MonthEvent), notes: make(map[string]note),
		attempts: make(map[string]Attempt), seats: make(map[seatKey]Seat), latest: make(map[string]int),
		presence: make(map[string]presence), rosters: make(map[string]schema.Members), skews: make(map[string]int64),
	}
}

// Apply folds the next record of the log. It ignores those of other months and of non-members.
func (f *Fold) Apply(r Record) {
	f.position++
	switch {
	case !slices.Contains(f.terms.Members, r.From):
	case r.Event != nil:
		f.applyEvent(r.From, *r.Event, r.Stored)
	case !r.Note && f.LeavesOut(r.Session, r.From):
	case !r.Note:
		f.applyHead(r)
	case r.Session == f.terms.Session:
		f.notes[r.From] = note{r.Differs, len(f.events[r.From])}
	}
}

func (f *Fold) applyEvent(bank string, e schema.MonthEvent, stored int64) {
	if e.Month != f.terms.Month {
		return
	}
	if stored > 0 {
		f.skews[bank] = e.Time - stored
	}
	sameTerms := e.Terms == f.terms.Digest
	if e.State == schema.MonthAlive {
		if sameTerms {
			f.applyHeartbeat(bank, e.Time)
		}
		return
	}
	if sameTerms && Waits(e.State) {
		f.hear(bank)
	}
	f.events[bank] = append(f.events[bank], e)
	if seat := f.Seat(e.Session, bank); e.State == schema.MonthStarting && seat.Heads == 0 {
		seat.starting = &e
		f.seats[seatKey{e.Session, bank}] = seat
		f.fixRoster(e.Session, bank)
	}
}

func (f *Fold) applyHead(r Record) {
	if r.Abort != nil && !r.Unsigned && !f.Attempt(r.Session).Closed() {
		f.attempts[r.Session] = Attempt{r.Session, r.From, r.Abort.Code, r.Abort.Reason}
	}
	seat := f.Seat(r.Session, r.From)
	if r.Round != seat.Heads {
		return
	}
	seat.Heads++
	seat.Transcript = r.Transcript
	seat.Aborted = r.Abort != nil
	if r.Round == 0 {
		seat.Former = r.Unsigned
		seat.begun = !r.Unsigned && r.Abort == nil
		// The manifest lacks some terms, such as the bank codes. The event before it has them all.
		seat.Differs = r.Differs || r.Unsigned || seat.starting != nil && seat.starting.Terms != f.terms.Digest
	}
	if seat.begun {
		f.latest[r.From] = max(f.latest[r.From], f.terms.attemptOf(r.Session))
	}
	f.seats[seatKey{r.Session, r.From}] = seat
	if seat.begun && !seat.Differs && !r.Unsigned {
		f.hear(r.From)
		f.fixRoster(r.Session, r.From)
	}
}

// Attempt returns the state of a session of the month, also of one under earlier terms.
func (f *Fold) Attempt(session string) Attempt {
	attempt := f.attempts[session]
	attempt.Session = session
	return attempt
}

// Seat returns what a bank has written in a session.
func (f *Fold) Seat(session, bank string) Seat { return f.seats[seatKey{session, bank}] }

// Last returns the event of a bank that counts, or the zero value. Under version 1 of the
// invitation a later note replaces it, since the bank may have gone back to release 0.3.0.
func (f *Fold) Last(bank string) schema.MonthEvent {
	events := f.events[bank]
	if len(events) == 0 {
		return schema.MonthEvent{}
	}
	last := events[len(events)-1]
	if !f.terms.Retries && f.notes[bank].after == len(events) && !f.claimsScores(bank, last) {
		return schema.MonthEvent{}
	}
	return last
}

// Noted reports whether a bank's latest note is for the manifest of the terms.
func (f *Fold) Noted(bank string) bool {
	latest, found := f.notes[bank]
	return found && !latest.differs
}

// Recent returns the states of a bank's events within a lease of now.
func (f *Fold) Recent(bank string, now int64) (states []schema.MonthState) {
	for _, event := range f.events[bank] {
		if max(now-event.Time, event.Time-now) < Lease {
			states = append(states, event.State)
		}
	}
	return states
}

// Throttled reports whether a waiting bank must keep silent, whatever other members provoke.
func (f *Fold) Throttled(bank string, now int64) bool { return len(f.Recent(bank, now)) >= maxEvents }

// claimsScores reports whether an event says that its bank has sent scores in its last attempt, in
// which it is past the first round. Such an event holds whatever has become of the other terms.
func (f *Fold) claimsScores(bank string, e schema.MonthEvent) bool {
	sent := e.State == schema.MonthSent || e.State == schema.MonthDone || e.State == schema.MonthSpent
	seat := f.Seat(e.Session, bank)
	last := f.terms.Owns(e.Session) && f.terms.attemptOf(e.Session) == f.latest[bank]
	return sent && last && seat.begun && seat.Heads > 1 && !f.LeavesOut(e.Session, bank)
}

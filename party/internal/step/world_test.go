package step_test

import (
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"slices"

	"riskprop/party/internal/step"
	"riskprop/party/month"
	"riskprop/schema"
)

const (
	hour = 60 * 60
	day  = 24 * hour
)

// world is a simulated consortium. The fold and the step function are the real ones. Disks, the
// log and sessions are models, which keep the truth that the invariants are checked against.
type world struct {
	*rand.Rand
	defect   defect
	now      int64
	retries  bool               // the invitation has version 2
	editions []map[*period]deal // each has the months that were open when it was written
	banks    []*bank
	open     []*period
	calls    []*call
	counts   map[string]int
	trace    func(format string, args ...any) // may be nil

	threshold int  // of a template with start_by; 0: it has neither
	deceived  bool // the servers have withheld records of an open month

	skewed  bool  // clocks jump
	logSkew int64 // how far the log's clock is ahead of now
}

// deal is what an edition says about a month. Each number stands for a version of some terms.
type deal struct {
	manifest
	codes   int
	startBy int64
}

// manifest is the part of a deal that a session compares.
type manifest struct {
	run, maxRuns, parameters int
	without                  string // a bank that is no member
	deadline                 int64
}

// period is a month with its part of the log.
type period struct {
	name     string
	first    deal
	log      []entry
	sessions map[string]*session
}

type entry struct {
	month.Record
	manifest manifest // of a note or a first head
	absent   schema.Members
}

type bank struct {
	name    string
	edition int
	liar    bool
	labels  int
	visible bool
	months  map[*period]*bankMonth

	dead      bool     // its timer does not run
	busyUntil int64    // end of a long round
	deafTo    []string // see withhold

	skew   int64 // how far its clock is ahead of now
	astray bool  // it counts as dead, but calls with a wrong clock
}

// bankMonth is what a bank has for one month.
type bankMonth struct {
	export   export
	broken   bool    // its mapping cannot be read
	disks    [2]disk // the second is a twin's
	accepted map[string]bool
	released map[export]bool // the exports for which it has recorded a run
	scored   []string        // the sessions in which its scores have left
	waited   map[string]bool // the sessions for which a real call has waited
	alive    int64           // when a real call last took a step, by the fastest clock that the bank has had
}

type export struct {
	version                 int
	missing, alarms, misfit bool
}

// disk survives a kill.
type disk struct {
	folder
	kept    map[string]folder
	sent    []string
	results []string
}

type folder struct {
	record step.Record
	data   data
}

// data says from what a folder was really made.
type data struct {
	export        export
	codes, labels int
	visible       bool
}

// violation is the panic of an invariant.
type violation struct{ invariant, detail string }

func violate(invariant, format string, args ...any) {
	panic(violation{invariant, fmt.Sprintf(format, args...)})
}

func pick[T any](w *world, from []T) T { return from[w.IntN(len(from))] }

func (w *world) deal(p *period, edition int) deal {
	if d, found := w.editions[edition-1][p]; found {
		return d
	}
	return p.first
}

func (w *world) latest(p *period) deal { return w.deal(p, len(w.editions)) }

func (w *world) members(d deal) []*bank {
	return slices.DeleteFunc(slices.Clone(w.banks), func(b *bank) bool { return b.name == d.without })
}

func (w *world) terms(p *period, edition int) month.Terms {
	d := w.deal(p, edition)
	t := month.Terms{
		Month: p.name, Session: fmt.Sprint("run-", p.name, "-", d.run), Deadline: d.deadline,
		Retries: w.retries && w.defect != singleAttempt, Edition: uint32(edition),
	}
	for _, b := range w.members(d) {
		t.Members = append(t.Members, b.name)
	}
	if w.defect != trustedEditions {
		t.Threshold = (len(t.Members) - 1) / 2
	}
	if w.defect == codesNotCompared {
		d.codes = 0
	}
	t.Digest = sha256.Sum256(fmt.Append(nil, d))
	if w.threshold > 0 {
		return w.sparing(t, d)
	}
	return t
}

// apply folds an entry, as a reader with a manifest does.
func (e entry) apply(fold *month.Fold, own manifest) {
	absent, _ := fold.Absent(e.Session)
	e.Differs = e.Event == nil && e.Abort == nil && e.Round == 0 && (e.manifest != own || e.absent != absent)
	fold.Apply(e.Record)
}

// status returns the operator's view.
func (w *world) status(p *period) (month.View, *month.Fold) {
	fold := month.New(w.terms(p, len(w.editions)))
	for _, e := range p.log {
		e.apply(fold, w.latest(p).manifest)
	}
	if w.defect == readyForEver {
		return fold.View(0), fold
	}
	return fold.View(w.now), fold
}

// The rounds of a simulated session. Each needs the heads of all members in the round before.
const (
	agreeRound = iota
	matchRound
	acceptRound
	scoresRound
	rounds
)

type session struct {
	seats  map[string]*seat
	aborts []abort
}

type seat struct {
	heads   int // without aborts
	slots   int
	deal    deal
	absent  schema.Members
	data    data
	scoreAt int // position on the log
}

type abort struct {
	from string
	at   int
}

func (p *period) session(id string) *session {
	if p.sessions[id] == nil {
		p.sessions[id] = &session{seats: make(map[string]*seat)}
	}
	return p.sessions[id]
}

func (s *session) seat(bank string) *seat {
	if s.seats[bank] == nil {
		s.seats[bank] = new(seat)
	}
	return s.seats[bank]
}

// abort writes an abort, unless its slot is taken.
func (p *period) abort(id, from string, round int, code string) {
	s := p.session(id)
	if round != s.seat(from).slots {
		return
	}
	s.seat(from).slots++
	s.aborts = append(s.aborts, abort{from, len(p.log)})
	record := month.Record{From: from, Session: id, Round: round, Abort: &schema.Abort{Code: code}}
	p.log = append(p.log, entry{Record: record})
}

// progress returns the number of complete rounds, and whether an abort has ended the session.
func (s *session) progress(members []*bank, deafTo ...string) (complete int, aborted bool) {
	complete = rounds
	end := 0
	for _, b := range members {
		complete = min(complete, s.seat(b.name).heads)
		end = max(end, s.seat(b.name).scoreAt)
	}
	return complete, slices.ContainsFunc(s.aborts, func(a abort) bool {
		member := slices.ContainsFunc(members, func(b *bank) bool { return b.name == a.from })
		return member && !slices.Contains(deafTo, a.from) && (complete < rounds || a.at < end)
	})
}

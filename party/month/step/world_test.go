package step_test

import (
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"slices"

	"riskprop/party/month"
	"riskprop/party/month/step"
	"riskprop/schema"
)

const (
	hour = 60 * 60
	day  = 24 * hour
)

// world is a simulated consortium that runs the real month.Fold and step.Next. Disks, the log and
// sessions are models, which provide the ground truth for the invariant checks.
type world struct {
	*rand.Rand
	defect   defect
	now      int64
	editions []map[*period]agreement // for each edition, the terms of months that have been amended
	banks    []*bank
	open     []*period
	running  []*invocation
	counts   map[string]int
	trace    func(format string, args ...any) // logs each step, if non-nil

	threshold int  // threshold of a template with start_by; 0 without start_by
	deceived  bool // the servers have withheld records of an open month

	skewed  bool  // whether to inject clock faults
	logSkew int64 // seconds by which the log's clock is ahead of now
}

// agreement holds a month's terms in one edition. Bank codes and parameters are modelled as version
// numbers.
type agreement struct {
	manifest
	codes   int
	startBy int64
}

// manifest holds the terms that members compare within a session.
type manifest struct {
	run, maxRuns, parameters int
	without                  string // bank removed from the roster, if any
	deadline                 int64
}

// period is a simulated month with its log entries and sessions.
type period struct {
	name     string
	first    agreement
	log      []entry
	sessions map[string]*session
}

type entry struct {
	month.Record
	manifest manifest // sender's manifest, compared for notes and first heads
	absent   schema.Members
}

type bank struct {
	name      string
	edition   int
	malicious bool
	labels    int
	visible   bool
	months    map[*period]*bankMonth

	dead          bool     // the bank is down and starts no invocations
	busyUntil     int64    // time until which a long round occupies the bank
	hiddenSenders []string // banks whose events and aborts the servers hide from this one

	skew               int64 // seconds by which the bank's clock is ahead of world.now
	runsWithWrongClock bool  // treated as dead, but still running with a wrong clock
}

// bankMonth is a bank's state for one month.
type bankMonth struct {
	export     export
	broken     bool    // the bank's mapping file is unreadable
	disks      [2]disk // disks[1] belongs to a second installation of the bank (its twin)
	accepted   map[string]bool
	released   map[export]bool // exports used in a recorded run
	scored     []string        // sessions in which the bank sent scores
	waited     map[string]bool // sessions announced as "starting" outside a dry run
	lastActive int64           // highest clock reading at any turn in step.Run mode
}

type export struct {
	version                 int
	missing, alarms, misfit bool
}

// disk is the state that persists when an invocation is killed.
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

// data identifies the inputs from which a folder was actually built.
type data struct {
	export        export
	codes, labels int
	visible       bool
}

// violation is the panic value of a failed invariant check.
type violation struct{ invariant, detail string }

func violate(invariant, format string, args ...any) {
	panic(violation{invariant, fmt.Sprintf(format, args...)})
}

func pick[T any](w *world, from []T) T { return from[w.IntN(len(from))] }

func (w *world) agreement(p *period, edition int) agreement {
	if d, found := w.editions[edition-1][p]; found {
		return d
	}
	return p.first
}

func (w *world) latest(p *period) agreement { return w.agreement(p, len(w.editions)) }

func (w *world) members(d agreement) []*bank {
	return slices.DeleteFunc(slices.Clone(w.banks), func(b *bank) bool { return b.name == d.without })
}

func (w *world) terms(p *period, edition int) month.Terms {
	d := w.agreement(p, edition)
	t := month.Terms{
		Month: p.name, Session: fmt.Sprint("run-", p.name, "-", d.run), Deadline: d.deadline,
		Retries: true, Edition: uint32(edition),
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
		return w.withAbsence(t, d)
	}
	return t
}

// apply applies e to fold on behalf of a reader whose manifest is own.
func (e entry) apply(fold *month.Fold, own manifest) {
	absent, _ := fold.Absent(e.Session)
	e.Differs = e.Event == nil && e.Abort == nil && e.Round == 0 && (e.manifest != own || e.absent != absent)
	fold.Apply(e.Record)
}

// status returns the operator's view of month p and the fold that produced it.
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

// Rounds of a simulated session. Each requires every member's head from the previous round.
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
	heads     int // number of heads written, excluding aborts
	slots     int
	agreement agreement
	absent    schema.Members
	data      data
	scoreAt   int // log index of the member's head in scoresRound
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
func (s *session) progress(members []*bank, hiddenSenders ...string) (complete int, aborted bool) {
	complete = rounds
	end := 0
	for _, b := range members {
		complete = min(complete, s.seat(b.name).heads)
		end = max(end, s.seat(b.name).scoreAt)
	}
	return complete, slices.ContainsFunc(s.aborts, func(a abort) bool {
		member := slices.ContainsFunc(members, func(b *bank) bool { return b.name == a.from })
		return member && !slices.Contains(hiddenSenders, a.from) && (complete < rounds || a.at < end)
	})
}

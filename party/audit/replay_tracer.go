package audit

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/party/human"
	"riskprop/party/session"
	"riskprop/schema"
)

// tracer observes a session's replay, collecting the totals for each [Stage] and passing each
// record to a [View]. It does not decide whether records are valid, and does not retain them.
type tracer struct {
	ctx     context.Context
	view    View // receives events, if non-nil; cleared after a missing or altered sealed part
	source  *source
	session *session.Description
	machine *party.Machine

	plan   party.Plan  // plan of the current round
	round  int         // current round number
	state  party.State // latest snapshot of the machine's state
	left   int         // number of members that have left
	last   uint64      // sequence number of the last head
	marked bool        // whether a fault has been sent to the view
	stages []Stage     // stages so far; the last is in progress
}

func newTracer(ctx context.Context, view View, s *source, described *session.Description) *tracer {
	return &tracer{ctx: ctx, view: view, source: s, session: described}
}

// track returns a tracker that runs machine and reports each record to t. The machine must not have
// started.
func (t *tracer) track(log bus.Log, machine *party.Machine, partTimeout time.Duration) *session.Tracker {
	t.machine = machine
	t.state = machine.State()
	t.plan = machine.Round().Plan()
	t.stages = []Stage{newStage(t.session.Roster.Names(), 0, t.plan)}
	if t.view != nil {
		t.view.Begin(t.session)
	}
	tracker := session.NewTracker(log, machine, t.session.Deadline(), partTimeout)
	tracker.Applied = t.applied
	return tracker
}

func (t *tracer) stage() *Stage { return &t.stages[len(t.stages)-1] }

// applied updates the stage totals and the view after a record has been passed to the machine. err
// is the error that the record caused, if any.
func (t *tracer) applied(record bus.Record, event schema.Event, err error) {
	t.last = max(t.last, record.Seq)
	if t.stage().Last < t.round {
		t.stage().extend(t.round, t.plan)
	}
	left := t.machine.LeaveReasons()[t.left:]
	t.left += len(left)
	accepted := event.Head != nil && err == nil && len(left) == 0
	if accepted && event.Head.Kind != schema.Vote {
		t.stage().count(event)
	}
	if event.Head != nil && t.view != nil && (accepted || errors.Is(err, party.ErrStale)) {
		t.showListed(event, accepted)
	}
	completes := t.machine.Number() > t.state.Round
	if t.view != nil || completes {
		t.state = t.machine.State()
	}
	if t.view != nil {
		e := t.describe(record, event)
		e.Completes = completes
		t.show(e, err, left)
	}
	if completes && !t.machine.Done() {
		t.beginRound()
	}
}

// beginRound advances to the machine's current round, starting a new stage if necessary.
func (t *tracer) beginRound() {
	t.round, t.plan = t.machine.Number(), t.machine.Round().Plan()
	if t.stage().continuesWith(t.plan) {
		return
	}
	if t.view != nil {
		t.view.Stage(*t.stage())
	}
	t.stages = append(t.stages, newStage(t.session.Roster.Names(), t.round, t.plan))
}

// finish sends the view any heads written after the session ended, such as surplus votes, and then
// the last stage.
func (t *tracer) finish() error {
	if t.view != nil && t.machine.Done() {
		t.state = t.machine.State()
		err := bus.ReadAll(t.ctx, t.source.log, t.last, t.machine.Filter(), func(record bus.Record) error {
			event, err := schema.Open(record.Subject, record.Data, t.session.Roster)
			if err == nil {
				err = party.ErrStale
			}
			t.applied(record, event, err)
			return nil
		})
		if err != nil {
			return err
		}
	}
	if t.view != nil {
		t.view.Stage(*t.stage())
	}
	return nil
}

// event returns a new Event for the current round.
func (t *tracer) event(kind, subject string) Event {
	e := Event{Session: t.session.ID, Protocol: t.session.Proto, Phase: t.plan.Phase,
		Round: t.round, Name: t.plan.Name, Purpose: t.plan.About.Purpose, Kind: kind, State: t.state}
	return e.withSubject(subject)
}

// showListed sends the view an event for each part that head lists but the auditor's machine does
// not read. If a sealed part is missing or altered in an exported file, it shows the fault and
// detaches the view.
func (t *tracer) showListed(head schema.Event, accepted bool) {
	for slot, ref := range head.Listed() {
		if slot.To == schema.All && accepted {
			continue
		}
		e := t.event(kindSealed, slot.Subject())
		e.Bytes = int(ref.Size)
		if slot.To == schema.All {
			e.Kind = kindPart
		}
		if accepted {
			e.Content = t.plan.About.Content(slot.From, slot.To)
		}
		if x := t.source.index; accepted && x != nil {
			e.Fault = x.flaw(slot, ref, t.source.reader)
		}
		t.view.Event(e)
		if e.Fault != "" {
			t.view.Stage(*t.stage())
			t.view = nil
			return
		}
	}
}

// describe decodes record into an Event.
func (t *tracer) describe(record bus.Record, event schema.Event) Event {
	e := t.event(kindPart, record.Subject)
	e.Bytes = len(record.Data)
	switch {
	case event.Head != nil:
		e.setHead(record, event.Head)
	case bus.Match(bus.Heads, record.Subject):
		e.Kind = kindUnsigned
		e.Sequence, e.Time = record.Seq, record.Time.UTC()
	default:
		e.Content = t.plan.About.Public
		e.Part = decodePart(record.Data)
	}
	if e.Part != nil && t.round == 0 {
		t.addManifest(e.Part, e.From)
	}
	return e
}

// addManifest replaces the raw values in part, a first-round broadcast, with the fields of the
// manifest that member signed. It does nothing if the manifest is unreadable or invalid.
func (t *tracer) addManifest(part *DecodedPart, member string) {
	signed, err := session.SignedBy(t.ctx, t.source.log, t.session.Session, member)
	if err != nil {
		return // validating the manifest is the machine's job
	}
	part.Values = nil
	for _, field := range signed.Fields() {
		part.Manifest = append(part.Manifest, Parameter(field))
	}
	if accounts, announced := signed.Accounts[member]; announced {
		part.Manifest = append(part.Manifest, Parameter{"accounts", fmt.Sprint(accounts)})
	}
}

// show sends e to the view, with a note about any members that left the session because of the
// record. If err ends the session, show marks the faulty record or round, which need not be e.
func (t *tracer) show(e Event, err error, left []error) {
	var reasons []string
	for _, reason := range left {
		reasons = append(reasons, reasonText(reason))
	}
	if absent := t.machine.Excluded(); e.Completes && absent != nil {
		reasons = append(reasons, "the banks voted to complete the round without "+human.List(absent))
	}
	e.Note = strings.Join(reasons, "; ")
	blame, blamed := errors.AsType[*party.Blame](err)
	switch {
	case err == nil, errors.Is(err, party.ErrStale) && e.Kind == "vote": // votes beyond a majority are normal
		t.view.Event(e)
	case errors.Is(err, party.ErrStale):
		e.Note = "not needed: it came after its round was complete, or its sender had left"
		t.view.Event(e)
	case !party.VerdictOf(err).Ended():
		e.Note = fmt.Sprintf("ignored: %v", err)
		t.view.Event(e)
	case blamed && blame.Slot.Subject() != e.Subject:
		t.view.Event(e)
		t.mark(t.event(kindFault, blame.Slot.Subject()), err.Error())
	case concernsAll(err):
		t.view.Event(e)
		t.mark(t.event(kindFault, ""), err.Error())
	case errors.Is(err, party.ErrSplit) && t.plan.Majority: // not marked as a fault: this round tolerates missing heads
		t.view.Event(e)
	case errors.Is(err, party.ErrSplit) && t.markMissingHeads(e):
	default:
		t.mark(e, err.Error())
	}
}

// concernsAll reports whether err concerns a whole round rather than a single record.
func concernsAll(err error) bool {
	verdict := party.VerdictOf(err)
	return verdict == party.VerdictUnfit || verdict == party.VerdictDisagree
}

// markMissingHeads marks the current round's missing heads as faults if e belongs to a later round,
// and reports whether it marked any. The sender of e probably read those heads before advancing, so
// they should be on the log.
func (t *tracer) markMissingHeads(e Event) (found bool) {
	slot, err := schema.ParseSubject(e.Subject)
	if err != nil || slot.Round <= t.round {
		return false
	}
	for _, member := range t.state.Waiting {
		if !slices.Contains(t.state.Heads, member) {
			found = true
			t.mark(t.event(kindFault, t.session.HeadSlot(t.round, member).Subject()),
				"the head is missing or invalid, yet "+e.Subject+" follows")
		}
	}
	return found
}

// markFinding shows a fault at the record that made s fail verification or, if there is none, at
// the round where the replay stopped. It skips unfinished sessions on a live log, where records may
// still arrive.
func (t *tracer) markFinding(s *Session) {
	mayContinue := s.Unfinished && !t.source.isExport()
	if t.view == nil || t.marked || s.Holds || mayContinue {
		return
	}
	for _, f := range s.Findings {
		slot, err := schema.ParseSubject(f.Subject)
		blocksRound := s.Unfinished && slot.Round == t.round && !f.unsigned
		if err != nil || (!f.Serious && !blocksRound) {
			continue
		}
		if f.unsigned { // the part's head is missing from the file
			f.Subject, f.Text = t.session.HeadSlot(slot.Round, slot.From).Subject(), "is missing or changed"
		}
		t.mark(t.event(kindFault, f.Subject), f.Text)
		return
	}
	t.mark(t.event(kindFault, ""), "the replay cannot continue past this point")
}

func (t *tracer) mark(e Event, fault string) {
	e.Fault = fault
	t.marked = true
	t.view.Event(e)
}

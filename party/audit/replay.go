package audit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/human"
	"riskprop/party/keygen"
	"riskprop/party/propagate"
	"riskprop/party/session"
	"riskprop/schema"
)

// replayer replays the public side of sessions, with an auditor's machine. It caches the public
// keys of the key generations in its sources.
type replayer struct {
	sources     *sourceSet
	partTimeout time.Duration
	now         func() time.Time
	hooks       client.Hooks
	trace       Trace
	logger      zerolog.Logger // logs ignored records only with --verbose: the report lists them

	keys   map[string]*keygen.Done // by key generation
	failed map[string]error        // why a key generation led to no key
}

func newReplayer(sources *sourceSet, hooks client.Hooks, trace Trace) *replayer {
	r := replayer{partTimeout: partTimeout, now: time.Now, hooks: warningsOnly(hooks), trace: trace,
		logger: zerolog.Nop()}
	if hooks.Logger.GetLevel() < zerolog.WarnLevel {
		r.logger = r.hooks.Logger
	}
	return r.on(sources)
}

// on returns a replayer with the same settings for other sources. Its cache starts empty, since
// another log may use the same ids for other keys.
func (r *replayer) on(sources *sourceSet) *replayer {
	other := *r
	other.sources = sources
	other.keys = make(map[string]*keygen.Done)
	other.failed = make(map[string]error)
	return &other
}

// verify replays a session, and checks all its records and its terms. agreed and view may be nil.
func (r *replayer) verify(ctx context.Context, s *source, described *session.Description,
	agreed *config.Session, view View,
) (*Session, error) {
	r.hooks.Notify(client.Activity, "replaying %s", described.ID)
	one := newSession(described)
	log, reader := s.log, s.reader
	x := s.index
	if x == nil {
		x, reader = newIndex(), "" // what is sealed is not read
		log = indexed{log, x}
	}
	trace := newTracer(ctx, view, s, described)
	end, err := r.replay(ctx, log, one, trace)
	if errors.Is(err, errNoKey) {
		one.Outcome, one.Problem = "unknown", err.Error()
		return one, nil
	}
	if err != nil {
		return nil, err
	}
	if s.index == nil {
		if err := x.readRest(ctx, s.log, described.Session, r.partTimeout); err != nil {
			return nil, err
		}
	}
	if err := one.inspect(ctx, s.log, described.Session, x, reader); err != nil {
		return nil, err
	}
	r.assess(one, end)
	if r.sources.damage == nil { // otherwise the findings may result from the damage
		trace.markFinding(one)
	}
	return one, one.checkTerms(ctx, s, described, agreed)
}

// outcome is a cheaper verify for lists, which reads only the parts that the replay needs. If a
// session cannot be replayed, its outcome says why. An error means that the log could not be read.
func (r *replayer) outcome(ctx context.Context, log *source, named party.Session) (*Session, error) {
	described, err := session.Describe(ctx, log.log, named)
	if errors.Is(err, bus.ErrNone) {
		return &Session{Session: named.ID, Protocol: named.Proto, Findings: []Finding{},
			Outcome: "cannot be replayed: the log has signed heads, but no valid manifest (riskprop log check)"}, nil
	}
	if err != nil {
		return nil, err
	}
	one := newSession(described)
	end, err := r.replay(ctx, log.log, one, newTracer(ctx, nil, log, described))
	if isUnreplayable(err) {
		return one.withoutReplay(err), nil
	}
	if err == nil {
		err = one.inspect(ctx, log.log, named, nil, "")
	}
	if err != nil {
		return nil, fmt.Errorf("replaying %s: %w", named.ID, err)
	}
	r.assess(one, end)
	return one, one.checkTerms(ctx, log, described, nil)
}

// end is where a replay has come to.
type end struct {
	machine *party.Machine
	failure error // that has ended the session
	alone   bool  // enough is on the log for the result, although the members did not end the session
}

// replay replays a session with an auditor's machine. An error means that the session could not be audited.
func (r *replayer) replay(ctx context.Context, log bus.Log, s *Session, trace *tracer) (*end, error) {
	machine, err := r.auditor(ctx, trace.session)
	if err != nil {
		return nil, err
	}
	t := trace.track(log, machine, r.partTimeout)
	if err := t.Run(ctx, r.logger); err != nil {
		return nil, err
	}
	s.status = t.Status(r.now())
	s.State, s.Rounds = s.status.State, s.status.Rounds
	s.Code = s.status.Code
	plan := machine.Round().Plan()
	s.encrypting = plan.Phase == propagate.Encryption
	s.opening = plan.Phase == propagate.Opening
	s.withholding = !machine.HeadsComplete() &&
		slices.ContainsFunc(plan.Messages, func(m party.Message) bool { return m.Withheld })
	alone, err := finishAlone(ctx, log, machine, trace.applied)
	if err == nil {
		err = trace.finish()
	}
	s.voting = machine.Majority()
	s.stages = trace.stages
	return &end{machine, t.Failure(), alone}, err
}

// unreplayable marks an error that lies in a session, as opposed to a failure to read the log.
type unreplayable struct{ error }

func (e unreplayable) Unwrap() error { return e.error }

func isUnreplayable(err error) bool {
	_, found := errors.AsType[unreplayable](err)
	return found
}

// withoutReplay makes it the session's outcome that it cannot be replayed.
func (s *Session) withoutReplay(reason error) *Session {
	s.Outcome = fmt.Sprintf("cannot be replayed: %v", reason)
	return s
}

// auditor returns the machine of an auditor for a session. For a propagation it first replays the key
// generation.
func (r *replayer) auditor(ctx context.Context, s *session.Description) (*party.Machine, error) {
	if err := s.CheckRoster(); err != nil {
		return nil, unreplayable{err}
	}
	var key *keygen.Done
	if s.Proto == schema.Propagate {
		var err error
		if key, err = r.key(ctx, s.KeySession()); err != nil {
			return nil, err
		}
		if key.ID != s.Propagate.Key {
			return nil, fmt.Errorf("%w: the key generation %s has led to another key here "+
				"than the members of %s name", errNoKey, s.Propagate.KeySession, s.ID)
		}
		if r.trace.Replaying != nil {
			r.trace.Replaying(s)
		}
	}
	machine, err := s.Auditor(key)
	if err != nil {
		return nil, unreplayable{err}
	}
	return machine, nil
}

// errNoKey is wrapped if a propagation cannot be replayed, as its key generation has not led to its
// key.
var errNoKey error = unreplayable{errors.New("without its key, nothing of this session can be replayed")}

// key returns the public key that a session has generated. It is zero for a propagation that has its
// own key, and so names no session.
func (r *replayer) key(ctx context.Context, named party.Session) (*keygen.Done, error) {
	if named.ID == "" {
		return &keygen.Done{}, nil
	}
	if key := r.keys[named.ID]; key != nil {
		return key, nil
	}
	if err := r.failed[named.ID]; err != nil {
		return nil, err
	}
	s, err := r.sources.with(named)
	if err != nil {
		return nil, err
	}
	described, err := session.Describe(ctx, s.log, named)
	if errors.Is(err, bus.ErrNone) {
		return nil, unreplayable{fmt.Errorf("the key generation %s is not in %s: export the session with --alone, "+
			"and audit that file together with an earlier one that has the key generation", named.ID, s.name)}
	}
	if err != nil {
		return nil, err
	}
	one := newSession(described)
	end, err := r.replay(ctx, s.log, one, newTracer(ctx, nil, s, described))
	if err != nil {
		return nil, err
	}
	key, ok := end.machine.Round().(*keygen.Done)
	if !ok {
		reason := "has no result"
		if one.status.State == session.Running {
			reason = "has not ended, and waits for " + one.awaited()
		}
		r.failed[named.ID] = fmt.Errorf("%w: the key generation %s %s", errNoKey, named.ID, reason)
		return nil, r.failed[named.ID]
	}
	r.keys[named.ID] = key
	return key, nil
}

// finishAlone lets a machine go on at the end of the log as a party does that has read enough for its
// result and whose session the others do not end. It reports whether there is a result. applied gets
// the parts that count, and may be nil.
func finishAlone(ctx context.Context, log bus.Log, machine *party.Machine,
	applied func(bus.Record, schema.Event, error)) (bool, error) {
	if machine.Done() || !machine.Majority() {
		return false, nil
	}
	slots := slices.Values(machine.Prefetch())
	err := bus.GetEach(ctx, log, slots, func(slot schema.Slot, data []byte, err error) error {
		if errors.Is(err, bus.ErrNone) {
			return nil
		}
		if err != nil {
			return err
		}
		event, err := schema.Open(slot.Subject(), data, machine.Session().Roster)
		if err == nil {
			err = machine.Apply(event)
		}
		if err == nil && applied != nil { // a part that is wrong is not counted
			applied(bus.Record{Subject: slot.Subject(), Data: data}, event, nil)
		}
		return nil
	})
	if err != nil {
		return false, err
	}
	return machine.Done() || machine.Hold(), nil
}

// assess completes a session that was replayed and inspected: its timeline, whether it holds, its
// key, and how the scores were opened.
func (r *replayer) assess(s *Session, e *end) {
	s.timeline()
	s.judge(e, r.now())
	key := r.keys[s.manifest.KeySession]
	s.KeyBits, s.Threshold = int(s.manifest.KeyBits), int(s.manifest.Threshold) // of a session with its own key
	switch done := e.machine.Round().(type) {
	case *keygen.Done:
		key = done
		r.keys[s.Session] = done
	case *propagate.Done:
		key = cmp.Or(done.Key, key)
		if s.Outcome == unknownOutcome {
			break // whoever seems absent may only lack its records
		}
		s.Alerts = done.Report.Alerts
		s.Without = done.Report.Excluded
		if len(s.Without) > 0 {
			s.Outcome += " without " + human.List(s.Without)
			s.accusation = "" // the outcome no longer ends with it
		}
		for _, reason := range done.Report.Left {
			s.Left = append(s.Left, reasonText(reason))
		}
	}
	if key != nil {
		s.Key = fmt.Sprintf("%x", key.ID)
		s.KeyBits = key.Key.N.BitLen()
		s.Threshold = key.Key.Threshold
	}
}

// reasonText returns why a member has left. What it said itself is in quotes.
func reasonText(reason error) string {
	var aborted *party.Aborted
	if errors.As(reason, &aborted) {
		return fmt.Sprintf("%s aborted with the reason %q", aborted.By, aborted.Reason)
	}
	return reason.Error()
}

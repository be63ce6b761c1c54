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

// replayer replays the public records of sessions through an auditor's state machine. It caches the
// public keys produced by key generations.
type replayer struct {
	sources     *sourceSet
	partTimeout time.Duration
	now         func() time.Time
	hooks       client.Hooks
	trace       Trace
	logger      zerolog.Logger // silent without --verbose, since the report already lists ignored records

	keys   map[string]*keygen.Done // public keys, by the ID of the session that generated them
	failed map[string]error        // errors of key generations that produced no key, by session ID
}

func newReplayer(sources *sourceSet, hooks client.Hooks, trace Trace) *replayer {
	r := replayer{partTimeout: partTimeout, now: time.Now, hooks: warningsOnly(hooks), trace: trace,
		logger: zerolog.Nop()}
	if hooks.Logger.GetLevel() < zerolog.WarnLevel {
		r.logger = r.hooks.Logger
	}
	return r.withSources(sources)
}

// withSources returns a copy of r that reads from sources. Its cache starts empty, since another
// log may use the same session IDs for different keys.
func (r *replayer) withSources(sources *sourceSet) *replayer {
	other := *r
	other.sources = sources
	other.keys = make(map[string]*keygen.Done)
	other.failed = make(map[string]error)
	return &other
}

// verify replays a session, checks its records, and checks that it complies with its terms. The
// agreed parameter is the session file. Both agreed and view may be nil.
func (r *replayer) verify(ctx context.Context, s *source, described *session.Description,
	agreed *config.Session, view View,
) (*Session, error) {
	r.hooks.Notify(client.Activity, "replaying %s", described.ID)
	one := newSession(described)
	log, reader := s.log, s.reader
	x := s.index
	if x == nil {
		x, reader = newIndex(), "" // read public records only, skipping sealed parts
		log = indexingLog{log, x}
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
	if r.sources.damage == nil { // in a damaged file, findings may just reflect the damage
		trace.markFinding(one)
	}
	return one, one.checkTerms(ctx, s, described, agreed)
}

// outcome is a cheaper variant of verify that reads only the parts needed for the replay. If the
// session cannot be replayed, the returned Session's Outcome says why. An error means that the log
// could not be read.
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
		return one.markUnreplayable(err), nil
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

// replayEnd is the final state of a replay.
type replayEnd struct {
	machine *party.Machine
	failure error // error that ended the session, if any
	alone   bool  // the log suffices to compute the result, although the members did not finish the session
}

// replay runs an auditor's state machine over log and records its status in s. An error means that
// the session could not be audited.
func (r *replayer) replay(ctx context.Context, log bus.Log, s *Session, trace *tracer) (*replayEnd, error) {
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
	s.NextAttempt = s.status.NextAttempt
	plan := machine.Round().Plan()
	s.encrypting = plan.Phase == propagate.Encryption
	isRanking := plan.Phase == propagate.Comparison && plan.Search
	s.opening = plan.Phase == propagate.Opening || isRanking
	s.withholding = !machine.HeadsComplete() &&
		slices.ContainsFunc(plan.Messages, func(m party.Message) bool { return m.Withheld })
	alone, err := finishAlone(ctx, log, machine, trace.applied)
	if err == nil {
		err = trace.finish()
	}
	s.voting = machine.UsesVotes()
	s.stages = trace.stages
	return &replayEnd{machine, t.Failure(), alone}, err
}

// unreplayable wraps an error caused by the session itself rather than by a failure to read the
// log.
type unreplayable struct{ error }

func (e unreplayable) Unwrap() error { return e.error }

func isUnreplayable(err error) bool {
	_, found := errors.AsType[unreplayable](err)
	return found
}

// markUnreplayable records in s.Outcome why the session cannot be replayed, and returns s.
func (s *Session) markUnreplayable(reason error) *Session {
	s.Outcome = fmt.Sprintf("cannot be replayed: %v", reason)
	return s
}

// auditor returns an auditor's state machine for s. If s uses the key of a separate key generation,
// that session is replayed first.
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
			return nil, fmt.Errorf("%w: the key generation %s produced a different key from the one that %s uses",
				errNoKey, s.Propagate.KeySession, s.ID)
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

// errNoKey indicates that a propagation cannot be replayed because its key generation did not
// produce the expected key.
var errNoKey error = unreplayable{errors.New("without its key, nothing of this session can be replayed")}

// key returns the public key generated by the named session, replaying the session unless the
// result is cached. It returns an empty keygen.Done if named.ID is empty, as it is when a
// propagation generates its own key.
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
	s, err := r.sources.sourceOf(named)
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

// finishAlone tries to compute the result from the parts already on the log, as a party does when
// its peers never finish the session. It reports whether it succeeded. The optional callback,
// applied, is called for each accepted part.
func finishAlone(ctx context.Context, log bus.Log, machine *party.Machine,
	applied func(bus.Record, schema.Event, error)) (bool, error) {
	if machine.Done() || !machine.UsesVotes() {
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
		if err == nil && applied != nil { // invalid parts are ignored
			applied(bus.Record{Subject: slot.Subject(), Data: data}, event, nil)
		}
		return nil
	})
	if err != nil {
		return false, err
	}
	return machine.Done() || machine.FinishAlone(), nil
}

// assess fills in the timeline, verdict, key and score release details of s after it has been
// replayed and inspected.
func (r *replayer) assess(s *Session, e *replayEnd) {
	s.timeline()
	s.judge(e, r.now())
	s.KeyVerification = s.keyVerification(e)
	key := r.keys[s.manifest.KeySession]
	// If the session generates its own key, the manifest gives the key size and threshold.
	s.KeyBits, s.Threshold = int(s.manifest.KeyBits), int(s.manifest.Threshold)
	switch done := e.machine.Round().(type) {
	case *keygen.Done:
		key = done
		r.keys[s.Session] = done
	case *propagate.Done:
		key = cmp.Or(done.Key, key)
		if s.Outcome == unknownOutcome {
			break // a member may appear absent only because its records are missing
		}
		s.Alerts = done.Report.Alerts
		s.Without = done.Report.Excluded
		if len(s.Without) > 0 {
			s.Outcome += " without " + human.List(s.Without)
			s.accusation = "" // stop examineAccusation from overwriting the new Outcome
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

// reasonText formats why a member left, quoting any text that the member supplied.
func reasonText(reason error) string {
	var aborted *party.Aborted
	if errors.As(reason, &aborted) {
		return fmt.Sprintf("%s aborted with the reason %q", aborted.By, aborted.Reason)
	}
	return reason.Error()
}

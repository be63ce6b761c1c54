// Package status shows the progress of all open months, one month or one session.
//
// For a month, it prints one line per bank with that bank's next step.
//
// It reads sessions as an auditor and writes nothing to the log. A table lists each round's
// duration and senders, followed by the members that the session is waiting for, or its outcome.
// With [Options].JSON, the output is a single JSON object.
//
// The remaining time is estimated from completed rounds of the same kind. Rounds of a kind that has
// not been measured yet have no estimate.
//
// A stored propagation of version 1 or 2 used the key of a separate key generation. That session is
// read first, because reading the propagation requires the public key.
package status

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"riskprop/bus"
	"riskprop/bus/jet"
	"riskprop/cmd/riskprop/internal/cli/flags"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/cmd/riskprop/internal/consortium/status/watch"
	"riskprop/cmd/riskprop/internal/engine/monitor"
	"riskprop/party"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/human"
	"riskprop/party/keygen"
	"riskprop/party/month"
	"riskprop/party/propagate"
	"riskprop/party/session"
	"riskprop/schema"
)

// Options holds the flags of riskprop status.
type Options struct {
	Config  string        `required:"" placeholder:"FILE" help:"Configuration file of a bank, the auditor or the operator."`
	Month   flags.Month   `xor:"session" placeholder:"MONTH" help:"Show this month, such as 2026-11 or last, with its attempts and rounds (default: all open months)."`
	Session flags.Session `xor:"session" placeholder:"FILE|ID" help:"Show this session: its file, or its id once it has begun."`
	All     bool          `help:"List every round, even for a finished month."`
	Watch   bool          `xor:"json" help:"Keep updating until interrupted, or until the given month or session ends."`
	ui.Format
	flags.Lag
}

// Run shows the selected month or session, or all open months by default.
func (o Options) Run(ctx context.Context, u *ui.UI, logger zerolog.Logger) error {
	id, file, err := o.Session.Resolve()
	if err != nil {
		return err
	}
	c, err := client.Load(ctx, o.Config, u.Hooks(logger))
	if err != nil {
		return err
	}
	defer c.Wipe()
	if o.Session == "" && c.Consortium.Invitation == nil {
		return fmt.Errorf("%s %w: pass --session, or accept an invitation with riskprop join",
			o.Config, monitor.ErrNoInvitation)
	}
	log, closeLog, err := client.Dial(ctx, c.Config, c.Identity, logger)
	if err != nil {
		return err
	}
	defer closeLog()
	r := &run{Options: o, client: c, party: c.Config, known: c.Consortium, partTimeout: monitor.PartTimeout}
	r.screen = watch.Screen{UI: u, Logger: logger, All: o.All, Outage: r.outage, Now: time.Now}
	r.useLog(log)
	// A live session table shows outages itself. In other modes, report them separately.
	if !o.Watch || !u.Live() || id == "" || o.Session.Terms() != nil {
		defer c.ReportOutages(ctx, r.outage)()
	}
	if cause, remedy := client.UpgradeNotice(c.Consortium.Invitation, time.Now()); cause != "" && o.Session == "" {
		u.Warn("%s: %s", cause, remedy)
	}
	if o.Session == "" && o.Month == "" {
		return r.showMonths(ctx)
	}
	terms, err := r.terms(string(o.Month))
	if err != nil {
		return err
	}
	if terms != nil {
		return r.showMonth(ctx, *terms)
	}
	if err := r.useSession(ctx, id, file); err != nil {
		return err
	}
	if file != nil && file.Kind == schema.Propagate {
		return r.showLastAttempt(ctx, file)
	}
	return r.showNamed(ctx, id, file)
}

// showLastAttempt shows the last attempt that the members have begun from a session file. With
// --watch, it continues with each attempt that replaces that one.
func (r *run) showLastAttempt(ctx context.Context, file *config.Session) error {
	id, err := client.LastAttempt(ctx, r.log, r.known, file.ID)
	for err == nil && slices.Contains(schema.Attempts(file.ID), id) {
		if err := r.showNamed(ctx, id, file.Renamed(id)); err != nil || !r.Watch {
			return err
		}
		named := party.Session{Proto: file.Kind, ID: id, Roster: r.client.Consortium.Roster()}
		id, err = session.Successor(ctx, r.log, named)
	}
	return err
}

// showNamed shows the session with the given id. The session file is optional.
func (r *run) showNamed(ctx context.Context, id string, file *config.Session) (err error) {
	r.client.Consortium, err = client.ConsortiumOf(ctx, r.log, r.known, id)
	if err != nil {
		return err
	}
	var s *session.Description
	if file != nil {
		r.notice = file.Notice()
		s, err = r.reconcile(ctx, file)
	} else {
		s, err = r.find(ctx, id)
	}
	if err != nil {
		// The session may appear to be missing because its heads have not reached readers yet, so
		// report any lag first.
		return cmp.Or(r.checkLag(ctx, id), err)
	}
	sessions := []string{id}
	if s.Propagate.KeySession != "" {
		sessions = append(sessions, s.Propagate.KeySession)
	}
	// While a month waits to start, its status comes from the banks' month events. These are stored
	// outside the attempts' sessions, so check the whole log for lag.
	if r.month != nil && r.month.Phase == month.PhaseWaiting && r.Session == "" {
		sessions = []string{client.AnySession}
	}
	lag := r.checkLag(ctx, sessions...)
	if lag != nil && !errors.Is(lag, client.ErrLagging) {
		return lag
	}
	if err := r.showSession(ctx, s); err != nil || !r.Watch {
		return cmp.Or(err, lag)
	}
	latest, err := client.ConsortiumOf(ctx, r.log, r.known, id)
	if err != nil || latest.Roster().Digest() == s.Roster.Digest() {
		return err
	}
	r.screen.UI.Say("%s continues with different members.", id)
	return r.showNamed(ctx, id, file)
}

// run holds the state of one invocation of [Options.Run].
type run struct {
	Options
	client      *client.Client
	party       *config.Party // most recently loaded configuration
	screen      watch.Screen
	log         bus.Log
	live        atomic.Pointer[jet.Log] // JetStream handle underlying the log field
	known       *config.Consortium      // consortium with all its known rosters
	month       *month.View             // month being shown, or nil
	notice      string                  // why the session file being shown can no longer start, or ""
	partTimeout time.Duration
}

func (r *run) checkLag(ctx context.Context, sessions ...string) error {
	return r.client.CheckLag(ctx, r.live.Load(), r.IgnoreLag, sessions...)
}

// describe builds a session description from file. For a propagation, the key id is left zero.
func describe(file *config.Session, c *config.Consortium) (s *session.Description, err error) {
	s = &session.Description{Session: party.Session{Proto: file.Kind, ID: file.ID, Roster: c.Roster()}}
	if file.Kind == schema.Keygen {
		s.Keygen, err = file.KeygenManifest(c)
	} else {
		s.Propagate, err = file.PropagateManifest(c, [32]byte{})
	}
	return s, err
}

// reconcile returns the session described by file. If the members signed different terms, it warns
// and returns the session as they signed it.
func (r *run) reconcile(ctx context.Context, file *config.Session) (*session.Description, error) {
	s, err := describe(file, r.client.Consortium)
	if err != nil {
		return nil, err
	}
	signed, err := session.Describe(ctx, r.log, s.Session)
	if errors.Is(err, bus.ErrNone) {
		return s, nil
	}
	if err != nil {
		return nil, err
	}
	names := file.Differences(r.client.Consortium, signed.Fields())
	if names == nil {
		return s, nil
	}
	r.screen.UI.Warn("%s differs in %s from the terms that the members signed; showing the signed terms",
		cmp.Or(string(r.Session), "the invitation"), human.List(names))
	return signed, nil
}

// find reads the description of session id from the log.
func (r *run) find(ctx context.Context, id string) (*session.Description, error) {
	found, err := session.Find(ctx, r.log, r.client.Consortium.Roster(), id)
	switch {
	case err != nil:
		return nil, err
	case len(found) == 0:
		return nil, fmt.Errorf("no file or started session named %s: pass the session file, "+
			"or list the ids with riskprop audit sessions", id)
	case len(found) > 1:
		return nil, fmt.Errorf("both a key generation and a propagation have the id %s: pass the session file", id)
	}
	return found[0], nil
}

// showSession shows a key generation or a propagation.
func (r *run) showSession(ctx context.Context, s *session.Description) error {
	var key *keygen.Done
	if s.Propagate.KeySession != "" {
		var reason string
		var err error
		if key, reason, err = r.readKey(ctx, s.KeySession()); err != nil {
			return err
		}
		if key == nil {
			return r.showWithoutKey(ctx, s, reason)
		}
		s.Propagate.Key = key.ID
	}
	t, _, err := r.track(ctx, s, key, r.Watch)
	if err != nil || r.Watch {
		return err
	}
	return r.write(t.Status(r.screen.Now()))
}

// track reads s as an auditor. If follow is set, it displays progress until the session ends.
func (r *run) track(
	ctx context.Context, s *session.Description, key *keygen.Done, follow bool,
) (*session.Tracker, *party.Machine, error) {
	machine, err := s.Auditor(key)
	if err != nil {
		return nil, nil, err
	}
	t := session.NewTracker(r.log, machine, s.Deadline(), r.partTimeout)
	t.Settings = s.Settings()
	if follow {
		return t, machine, r.screen.Follow(ctx, t)
	}
	return t, machine, t.Run(ctx, r.screen.Logger)
}

// readKey returns the public key from the named key generation, or nil and the reason why there is
// none. With --watch, it waits for a running key generation to end. If the key generation is not on
// the log, readKey tries the local key share backup, which includes the public key.
func (r *run) readKey(ctx context.Context, named party.Session) (*keygen.Done, string, error) {
	described, err := session.Describe(ctx, r.log, named)
	if errors.Is(err, bus.ErrNone) {
		share, err := r.client.Backup(ctx, named.ID)
		if errors.Is(err, client.ErrNoBackup) {
			return nil, fmt.Sprintf("the key generation %s is not on the log", named.ID), nil
		}
		return &keygen.Done{Key: share.Key, ID: share.ID}, "", err
	}
	if err != nil {
		return nil, "", err
	}
	r.screen.UI.Show("  reading the key generation %s …", named.ID)
	t, machine, err := r.track(ctx, described, nil, false)
	if err == nil && r.Watch && !machine.Done() && t.Failure() == nil {
		r.screen.UI.Say("The key for this propagation is still being generated.")
		t, machine, err = r.track(ctx, described, nil, true)
	}
	if err != nil {
		return nil, "", fmt.Errorf("the key generation %s: %w", named.ID, err)
	}
	if key, ok := machine.Round().(*keygen.Done); ok {
		return key, "", nil
	}
	if t.Failure() != nil {
		return nil, fmt.Sprintf("the key generation %s ended without a key: %v", named.ID, t.Failure()), nil
	}
	return nil, fmt.Sprintf("the key generation %s has not ended", named.ID), nil
}

// showWithoutKey shows a propagation whose key is unavailable for the given reason. It returns an
// error if the propagation already has a valid head. Sending a head requires a key, so the sender's
// key must come from another key generation or log.
func (r *run) showWithoutKey(ctx context.Context, d *session.Description, reason string) error {
	err := bus.ReadAll(ctx, r.log, 0, schema.HeadFilter(d.ID, schema.Propagate), func(record bus.Record) error {
		if event, err := schema.Open(record.Subject, record.Data, d.Roster); err == nil {
			return fmt.Errorf("%s has sent messages in %s, but %s: check key_session in the session file; "+
				"if the key is from another log, run this command at a bank that has imported it",
				event.Slot.From, d.ID, reason)
		}
		return nil
	})
	if err != nil {
		return err
	}
	s := session.NewStatus(d.Session, d.Deadline(), r.screen.Now())
	s.State = session.Silent
	s.Name = "agree"
	s.Reason = reason
	return r.write(s)
}

// ErrNoResult is returned if a session has ended without a result.
var ErrNoResult = errors.New("the session has ended without a result")

// write prints s as JSON or text, together with its month if one is being shown.
func (r *run) write(s session.Status) error {
	if r.month != nil {
		return r.writeMonth(s)
	}
	if r.notice != "" && s.State != session.Ended && s.Senders(propagate.Encryption) < len(s.Members) {
		r.screen.UI.Warn("%s", r.notice)
	}
	if !r.JSON {
		r.screen.UI.Text(s.Text(r.All))
	} else if err := r.screen.UI.JSON(s); err != nil {
		return err
	}
	return outcome(s)
}

// outcome returns ErrNoResult if the session was aborted or failed, and nil otherwise.
func outcome(s session.Status) error {
	if s.State == session.Aborted || s.State == session.Failed {
		return ErrNoResult
	}
	return nil
}

// Package status shows where a session stands.
//
// It reads the log as an auditor does, and writes nothing to it. It prints a table of the rounds,
// which shows what each took and who has sent in it. Below the table it says for whom the session
// is waiting, or how it ended. With [Options].JSON all of this is one JSON object.
//
// The time that is left is estimated from completed rounds of the same kind. Rounds of a kind that
// has not been measured yet have no estimate.
//
// A propagation can only be read with its public key. That is read from the log first, from the key
// generation that the session's file names.
package status

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/rs/zerolog"

	"riskprop/bus"
	"riskprop/bus/jet"
	"riskprop/cmd/riskprop/internal/config"
	"riskprop/cmd/riskprop/internal/member"
	"riskprop/cmd/riskprop/internal/passphrase"
	"riskprop/cmd/riskprop/internal/ui"
	"riskprop/party"
	"riskprop/party/keygen"
	"riskprop/party/propagate"
	"riskprop/party/session"
	"riskprop/schema"
)

const (
	// redrawEvery is how often [Options].Watch updates the table, so that durations grow.
	redrawEvery = time.Second
	// partTimeout is how long to wait for a part that a head lists and the log does not hold.
	partTimeout = 5 * time.Second
)

// Options name a session and say how to show it.
type Options struct {
	Config  string `required:"" placeholder:"FILE" help:"Configuration of a member or of the auditor."`
	Session string `required:"" placeholder:"FILE" help:"File that describes the session."`
	All     bool   `help:"A line for every round, also where many of a kind have ended."`
	Watch   bool   `xor:"watch" help:"Go on until the session has ended."`
	JSON    bool   `xor:"watch" name:"json" help:"Write one JSON object to standard output, and all text to standard error."`
	member.LagOptions
}

// Run shows where a session stands.
func (o Options) Run(ctx context.Context, u *ui.UI, logger zerolog.Logger) error {
	if o.JSON {
		u.OnlyJSON()
	}
	p, err := config.Load(o.Config, config.ParseParty)
	if err != nil {
		return err
	}
	consortium, err := config.Load(p.Consortium, config.ParseConsortium)
	if err != nil {
		return err
	}
	session, err := config.LoadSession(o.Session)
	if err != nil {
		return err
	}
	id, err := passphrase.ReadIdentity(ctx, u, p)
	if err != nil {
		return err
	}
	defer id.Wipe()
	log, closeLog, err := member.Dial(ctx, p, id, logger)
	if err != nil {
		return err
	}
	defer closeLog()
	ticker := time.NewTicker(redrawEvery)
	defer ticker.Stop()
	r := &run{Options: o, ui: u, logger: logger, log: log, party: p, roster: consortium.Roster(),
		now: time.Now, ticks: ticker.C, partTimeout: partTimeout, outage: log.Outage}
	if !o.Watch || !u.Live() { // on a terminal the table reports outages
		defer member.ReportOutages(ctx, u, logger, log.Outage)()
	}
	sessions := []string{session.ID}
	if session.Kind == schema.Propagate {
		sessions = append(sessions, session.KeySession())
	}
	lag := o.CheckLag(ctx, u, log, r.roster, sessions...)
	if lag != nil && !errors.Is(lag, member.ErrLagging) {
		return lag
	}
	if err := r.showSession(ctx, session, consortium); err != nil || o.Watch { // Watch has seen the end
		return err
	}
	return lag
}

// run is one call of [Options.Run], connected to the log.
type run struct {
	Options
	ui          *ui.UI
	logger      zerolog.Logger
	log         bus.Log
	party       *config.Party
	roster      *schema.Roster
	now         func() time.Time
	ticks       <-chan time.Time // when to update the table of Watch
	partTimeout time.Duration
	outage      func() (jet.Outage, bool) // the present outage of the log; may be nil
}

// showSession shows a session of either kind.
func (r *run) showSession(ctx context.Context, session *config.Session, consortium *config.Consortium) error {
	if session.Kind == schema.Keygen {
		manifest, err := session.KeygenManifest(consortium)
		if err != nil {
			return err
		}
		t, err := r.trackKeygen(manifest)
		if err != nil {
			return err
		}
		return r.show(ctx, t)
	}
	// Errors in the file are reported before anything is read from the log.
	manifest, err := session.PropagateManifest(consortium, [32]byte{})
	if err != nil {
		return err
	}
	key, reason, err := r.readKey(ctx, session.KeySession())
	if err != nil {
		return err
	}
	if key == nil {
		return r.showWithoutKey(ctx, manifest, reason)
	}
	if manifest, err = session.PropagateManifest(consortium, key.ID); err != nil {
		return err
	}
	t, err := r.trackPropagation(manifest, key)
	if err != nil {
		return err
	}
	return r.show(ctx, t)
}

// trackKeygen returns a Tracker for a key generation.
func (r *run) trackKeygen(manifest schema.KeygenManifest) (*Tracker, error) {
	machine, err := keygen.NewMachine(manifest, r.roster, nil, [32]byte{})
	if err != nil {
		return nil, err
	}
	return r.track(machine, manifest.Deadline), nil
}

// trackPropagation returns a Tracker for a propagation.
func (r *run) trackPropagation(manifest schema.PropagateManifest, key *keygen.Done) (*Tracker, error) {
	c := propagate.Config{Manifest: manifest, Roster: r.roster, Key: key.Key, KeyID: manifest.Key}
	machine, err := propagate.NewMachine(c, nil)
	if err != nil {
		return nil, err
	}
	return r.track(machine, manifest.Deadline), nil
}

// track returns a Tracker with a machine that has not begun.
func (r *run) track(machine *party.Machine, deadline uint64) *Tracker {
	return NewTracker(r.log, machine, deadline, r.partTimeout)
}

// readKey returns the public key that a session has generated. If there is none, the key is nil,
// and the text says why. With Watch it waits for the end of a key generation that has begun. If
// that is not on the log, a member can have a backup of its share, which has the public key as
// well.
func (r *run) readKey(ctx context.Context, named string) (*keygen.Done, string, error) {
	described, err := session.Describe(ctx, r.log, party.Session{Proto: schema.Keygen, ID: named, Roster: r.roster})
	if errors.Is(err, bus.ErrNone) {
		share, err := member.Backup(ctx, r.ui, r.party, r.roster, named)
		if errors.Is(err, member.ErrNoBackup) {
			return nil, fmt.Sprintf("the key generation %s is not on the log", named), nil
		}
		return &keygen.Done{Key: share.Key, ID: share.ID}, "", err
	}
	if err != nil {
		return nil, "", err
	}
	t, err := r.trackKeygen(described.Keygen)
	if err != nil {
		return nil, "", fmt.Errorf("the key generation %s: %w", named, err)
	}
	r.ui.Show("  reading the key generation %s …", named)
	if err := t.Run(ctx, r.logger); err != nil {
		return nil, "", err
	}
	if r.Watch && !t.plan.Final && t.failure == nil {
		r.ui.Say("The key for this propagation is still being generated.")
		if t, err = r.trackKeygen(described.Keygen); err != nil {
			return nil, "", err
		}
		if err := r.watch(ctx, t); err != nil {
			return nil, "", err
		}
	}
	if key, ok := t.machine.Round().(*keygen.Done); ok {
		return key, "", nil
	}
	if t.failure != nil {
		return nil, fmt.Sprintf("the key generation %s ended without a key: %v", named, t.failure), nil
	}
	return nil, fmt.Sprintf("the key generation %s has not ended", named), nil
}

// showWithoutKey shows a propagation that has no key for the given reason. No member can have sent
// anything in it, so a head on the log means that the session's file names the wrong key
// generation.
func (r *run) showWithoutKey(ctx context.Context, manifest schema.PropagateManifest, reason string) error {
	err := bus.ReadAll(ctx, r.log, 0, schema.HeadFilter(manifest.Session, schema.Propagate), func(record bus.Record) error {
		if event, err := schema.Open(record.Subject, record.Data, r.roster); err == nil {
			return fmt.Errorf("%s has sent messages in %s, but %s: check key_session in the session's file, "+
				"then the key generation (riskprop status); if the key is from another log, members that have imported it can see more", event.Slot.From, manifest.Session, reason)
		}
		return nil
	})
	if err != nil {
		return err
	}
	session := party.Session{Proto: schema.Propagate, ID: manifest.Session, Roster: r.roster}
	s := newReport(session, manifest.Deadline, r.now())
	s.State, s.Name, s.Reason = Silent, "agree", reason
	return r.write(s)
}

// show writes where a session stands: once, or with Watch until it has ended.
func (r *run) show(ctx context.Context, t *Tracker) error {
	if r.Watch {
		return r.watch(ctx, t)
	}
	if err := t.Run(ctx, r.logger); err != nil {
		return err
	}
	return r.write(t.Report(r.now()))
}

// ErrNoResult is returned if a session has ended without a result.
var ErrNoResult = errors.New("the session has ended without a result")

// write writes a report as JSON or as text.
func (r *run) write(s Report) error {
	if !r.JSON {
		r.ui.Text(s.text(r.All))
	} else if err := r.ui.JSON(s); err != nil {
		return err
	}
	if s.State == Aborted || s.State == Failed {
		return ErrNoResult
	}
	return nil
}

package riskprop

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"riskprop/bus"
	"riskprop/bus/disk"
	"riskprop/party"
	"riskprop/party/analysis"
	"riskprop/party/cache"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/internal/store"
	"riskprop/party/keygen"
	"riskprop/party/ledger"
	"riskprop/party/node"
	"riskprop/party/propagate"
	"riskprop/party/riskprop/internal/datadir"
	"riskprop/party/riskprop/internal/notify"
	"riskprop/party/riskprop/internal/outcomes"
	"riskprop/schema"
)

// run is a member's part in one session.
type run struct {
	*member
	*client.Client // the member's, with the consortium of this session
	session        *config.Session
	source
	loaded

	patience time.Duration // see sent.OpenWatermark
	start    time.Time
	phases   *phaseLog // of the node that runs
	outcome  Outcome
	outcomes *outcomes.Snapshot // from labels, as the report has them

	// guard may be nil. It is called before this process's first write in each round, up to the first
	// score, but not for an abort. Its error ends the run, and nothing more is written.
	guard   func(scores bool) error
	sending func() error // may be nil; called between the run's record and its first score
}

// source says where a run finds the bank's data and labels.
type source struct {
	data   Data             // nil: the configuration's folder
	cache  cache.Reader     // of monthly, for data that are a Dir
	labels *outcomes.Reader // of monthly; nil: the labels of the data
}

// loaded is what [run.load] has read and checked for a propagation.
type loaded struct {
	ledger *ledger.Ledger
	covers string      // what its data are to cover
	output disk.Output // for its scores
}

// newRun returns the member's run of a session among the banks of a consortium.
func (m *member) newRun(consortium *config.Consortium, session *config.Session, from source) *run {
	c := *m.client
	c.Consortium = consortium
	return &run{member: m, Client: &c, session: session, source: from,
		outcome: Outcome{Party: c.Config.Name, Session: session.ID, Protocol: session.Kind}}
}

// successor returns the run of another attempt at the same month. It inherits the loaded data if it
// has the same banks: a ledger distinguishes members from outside banks.
func (r *run) successor(consortium *config.Consortium, session *config.Session, from source) *run {
	next := r.newRun(consortium, session, from)
	if next.roster().Digest() == r.roster().Digest() {
		next.loaded = r.loaded
	}
	return next
}

// unload frees the data. A session needs another [run.load] after that.
func (r *run) unload() { r.ledger = nil }

// conclude completes the outcome.
func (o *Outcome) conclude(hooks Hooks, begun time.Time, err error) {
	o.Seconds = time.Since(begun).Seconds()
	o.Verdict = party.VerdictOf(err)
	o.Culprit = party.Culprit(err)
	if err != nil {
		o.Reason = err.Error()
	}
	if errors.Is(err, schema.ErrDisagree) && o.Verdict != party.VerdictInput {
		hooks.Notify(Info, "This session has ended for all parties. Resolve the differences, "+
			"then start again with a new session id.")
	}
	if o.Verdict == party.VerdictUnfit {
		hooks.Notify(Info, "This session has ended without a result for all parties. To find the cause, "+
			"replay each bank's side: see docs/troubleshooting.md.")
	}
}

// connectAndRun connects to the log and runs the session.
func (r *run) connectAndRun(ctx context.Context) error {
	if err := r.setDefaultState(); err != nil {
		return err
	}
	if err := r.load(ctx); err != nil {
		return err
	}
	stop, err := r.useWorkers(ctx, &r.outcome)
	if err != nil {
		return err
	}
	defer stop()
	disconnect, err := r.connect(ctx, r.retryFor())
	if err != nil {
		return err
	}
	defer disconnect()
	r.start = time.Now()
	if r.dry {
		return r.dryRun(ctx, r.log)
	}
	return r.runSession(ctx, r.log)
}

// load reads the data, and makes all checks that need no log.
func (r *run) load(ctx context.Context) error {
	if err := r.prepare(); err != nil {
		return err
	}
	if err := r.checkFresh(); err != nil && !r.hasBegun(ctx) {
		return err
	}
	if err := r.prepareScores(); err != nil {
		return err
	}
	if r.trace.Loaded != nil {
		r.trace.Loaded(r.ledger)
	}
	if notice := r.session.Notice(); notice != "" {
		r.Notify(Info, "%s", notice)
	}
	return nil
}

// checkState checks that the session's watermark can be written.
func (r *run) checkState() error {
	state := disk.Output{Dir: r.Config.State, Private: true, Shared: true}
	if err := state.Check(filepath.Base(r.watermarkFile().Path)); err != nil {
		return fmt.Errorf("%w: set state in the configuration to a writable folder", err)
	}
	return nil
}

// prepare checks the session and the folder for the state, and reads the data.
func (r *run) prepare() error {
	if r.session.Kind == schema.Keygen {
		if _, err := r.session.KeygenManifest(r.Consortium); err != nil {
			return err
		}
		return r.checkState()
	}
	manifest, err := r.session.PropagateManifest(r.Consortium, [32]byte{})
	if err != nil {
		return err
	}
	if err := r.checkState(); err != nil {
		return err
	}
	if err := datadir.CheckKept(r.Config, store.MonthOf(manifest.Session, manifest.Covers)); err != nil {
		return err
	}
	if err := r.session.CheckCeilings(r.Consortium); err != nil {
		return err
	}
	l, err := r.readLedger(propagate.Rules(manifest).WithHubLimit(r.Config.HubLimit))
	if err != nil {
		return err
	}
	nearCeiling, err := r.session.CheckAccounts(r.Config.Name, len(l.Accounts))
	if err != nil {
		return err
	}
	r.ledger = l
	if manifest.OwnKey() {
		warnOfShortKey(r.Hooks, manifest.Keygen())
	}
	r.covers = manifest.Covers
	warnings := slices.Concat(r.ledger.SessionWarnings(r.covers), r.session.Warnings, nearCeiling,
		r.session.ScaleWarnings(l))
	if l.Len() > 0 && l.Periods() == 1 && manifest.Periods > 1 && !manifest.OwnFunds {
		warnings = append(warnings, fmt.Sprintf("the session has %d periods, but all payments of %s are in period 0: "+
			"under the reference rules, each empty period lowers the scores", manifest.Periods, r.Config.Name))
	}
	if dir, ok := r.data.(Dir); ok {
		warnings = append(warnings, config.FolderWarnings(string(dir))...)
	}
	for _, warning := range warnings {
		r.Notify(Warning, "%s", warning)
	}
	if r.dry {
		if err := analysis.CheckMembers(r.ledger, r.roster().Names()); err != nil {
			r.Notify(Warning, "%v", err)
		}
		labels, err := r.readLabels(r.ledger)
		if err != nil {
			r.Notify(Warning, "there will be no report: %v", err)
		}
		for _, warning := range analysis.DisclosureWarnings(r.ledger, labels.ByID, manifest) {
			r.Notify(Warning, "%s", warning)
		}
	}
	return nil
}

// prepareScores checks that the results of a propagation can be written.
func (r *run) prepareScores() error {
	if r.session.Kind == schema.Keygen || r.Config.Scores == "" {
		return nil
	}
	if err := disk.MakeFolder(r.Config.Scores); err != nil { // stays, since other parties may write beside it
		return fmt.Errorf("cannot create the scores folder: %w", err)
	}
	if err := r.Config.Store().CheckRunOwner(r.session.ID); err != nil {
		return err
	}
	r.output = disk.Output{Dir: r.Config.Scores, Private: true, Shared: true}
	return r.output.Check(analysis.JointPaths(r.session.ID)...)
}

// runSession runs the session on a log.
func (r *run) runSession(ctx context.Context, log bus.Log) error {
	if r.session.Kind == schema.Keygen {
		return r.generateKey(ctx, log)
	}
	return r.propagate(ctx, log)
}

// runWithGuard runs the session on the member's log. The gate asks guard before each round that
// leads to the scores, and once more between the run's record and its first score.
func (r *run) runWithGuard(ctx context.Context, guard func(scores bool) error) error {
	r.start = time.Now()
	r.guard = guard
	r.sending = func() error { return guard(true) }
	return r.runSession(ctx, r.log)
}

// generateKey takes part in a key generation.
func (r *run) generateKey(ctx context.Context, log bus.Log) error {
	manifest, err := r.session.KeygenManifest(r.Consortium)
	if err != nil {
		return err
	}
	if err := r.CheckKeySession(ctx, log, r.session.ID); err != nil {
		return err
	}
	var fresh [32]byte
	rand.Read(fresh[:]) // never fails
	machine, err := keygen.NewMachine(manifest, r.roster(), r.identity, fresh)
	if err != nil {
		return err
	}
	warnOfShortKey(r.Hooks, manifest)
	if err := r.runNode(ctx, log, machine); err != nil {
		return err
	}
	done := machine.Round().(*keygen.Done) // the session has ended with a result
	r.outcome.setKey(done)
	r.Notify(Info, "Key generation %s is complete: %d bits, id %s. Any %d of the %d members can decrypt.",
		r.session.ID, r.outcome.KeyBits, r.outcome.Key, done.Key.Threshold+1, r.roster().Len())
	r.Notify(Info, "Export the share of %s now (riskprop key export), "+
		"and keep the file with the backup of its identity: if the log is lost, the key is lost with it.",
		r.Config.Name)
	return nil
}

// setKey describes the key that the session has generated.
func (o *Outcome) setKey(done *keygen.Done) {
	o.Key, o.KeyBits = fmt.Sprintf("%x", done.ID), done.Key.N.BitLen()
	o.Keygen = &done.Stats
}

// setup returns what this member brings to a propagation.
func (r *run) setup(ctx context.Context, log bus.Log) (propagate.Config, error) {
	var key config.KeyShare
	if id := r.session.KeySession(); id != "" {
		var err error
		if key, err = r.KeyShare(ctx, log, id); err != nil {
			return propagate.Config{}, err
		}
	}
	manifest, err := r.session.PropagateManifest(r.Consortium, key.ID)
	if err != nil {
		return propagate.Config{}, err
	}
	setup := propagate.Config{Manifest: manifest, Roster: r.roster(), Key: key.Key, KeyID: key.ID, Share: key.Share,
		Ledger: r.ledger, Workers: r.workers, Ceilings: r.session.Ceilings}
	return setup, r.limit().CheckEarly(ctx, log, manifest)
}

// runNode runs the session's machine to its end, and shows what happens.
func (r *run) runNode(ctx context.Context, log bus.Log, machine *party.Machine) error {
	guarded, err := r.newGatedLog(log, machine)
	if err != nil {
		return err
	}
	machine.Software = config.Build()
	r.Logger.Info().Str("version", machine.Software).Str("consortium", r.Consortium.Fingerprint()).Msg("start")
	r.Notify(Info, "%s is taking part in the session %s with %s.",
		r.Config.Name, r.session.ID, strings.Join(r.others(), ", "))
	if guarded.watermark.StartRound() >= 0 {
		r.Notify(Info, "Resuming the session from the log.")
	}
	r.phases = newPhaseLog(r.Hooks, 1)
	c := node.Config{
		Log: guarded, Roster: r.roster(), Machine: machine, Logger: r.Logger, Observe: guarded.gate.observe,
		Ticks: r.ticks, Start: r.start, Deadline: r.session.Deadline, Grace: r.session.Grace, Now: r.logTime,
	}
	if r.log != nil {
		c.Connected, c.Current = r.log.Connected, r.log.Current
	}
	stats, err := node.Run(ctx, c)
	r.outcome.Records = stats.Records
	r.outcome.Bytes = stats.Bytes
	r.outcome.Noise = stats.Noise
	if machine.Done() {
		_, transcript := machine.Position()
		r.outcome.Transcript = fmt.Sprintf("%x", transcript)
	}
	if guarded.refused != nil {
		// The node wraps this error with "run the same command to resume", which is wrong here.
		return guarded.refused
	}
	if errors.Is(err, party.ErrInput) && errors.Is(err, schema.ErrDisagree) { // with its own earlier manifest
		return fmt.Errorf("%w (in its earlier run); to change the terms, all banks must use a new session id", err)
	}
	var aborted *party.Aborted
	early := time.Until(r.session.Deadline)
	if errors.As(err, &aborted) && aborted.Code == schema.AbortDeadline &&
		!r.session.Deadline.IsZero() && early > client.MaxSkew {
		r.Notify(Warning, "by this machine's clock the deadline is still %v away: "+
			"if %s aborted the session because of the deadline, one of the two clocks is wrong",
			early.Round(time.Second), aborted.By)
	}
	if err != nil && ctx.Err() != nil && !party.VerdictOf(err).Ended() {
		where := fmt.Sprintf("round %d (%s) of %s", machine.Number(), machine.Name(), r.session.ID)
		return &Paused{r.Config.Name, where, context.Cause(ctx)}
	}
	return err
}

// others returns the names of the other members.
func (r *run) others() []string {
	return slices.DeleteFunc(r.roster().Names(), func(name string) bool { return name == r.Config.Name })
}

// show shows an event: the current round in place, a line for every finished phase and every wait.
func (r *run) show(e node.Event) {
	if r.trace.Observe != nil {
		r.trace.Observe(e)
	}
	r.phases.observe(e)
	switch e.Kind {
	case node.Began:
		if !e.Plan.Final {
			text := fmt.Sprintf("round %d: %s, %s", e.Round, e.Name, e.Plan.About.Summary)
			notify.Steps(r.Hooks, text, e.Round, e.Plan.Rounds(e.Round))
		}
	case node.Voted:
		if len(e.Awaited) > 0 {
			r.Notify(Info, "  %s votes to continue without %s in round %d (%s)",
				e.Party, strings.Join(e.Awaited, ", "), e.Round, e.Name)
		}
	case node.Waiting:
		r.Notify(Info, "  waiting for %s in round %d (%s) for %v",
			strings.Join(e.Awaited, ", "), e.Round, e.Name, e.Duration.Round(time.Second))
	}
}

func (r *run) roster() *schema.Roster { return r.Consortium.Roster() }

// named returns the session as the log names it.
func (r *run) named() party.Session {
	return party.Session{Proto: r.session.Kind, ID: r.session.ID, Roster: r.roster()}
}

package member

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"strings"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"riskprop/bus"
	"riskprop/bus/jet"
	"riskprop/cmd/riskprop/internal/answers"
	"riskprop/cmd/riskprop/internal/config"
	"riskprop/cmd/riskprop/internal/files"
	"riskprop/cmd/riskprop/internal/folders"
	"riskprop/cmd/riskprop/internal/matching"
	"riskprop/cmd/riskprop/internal/ui"
	"riskprop/cmd/riskprop/internal/usage"
	"riskprop/party"
	"riskprop/party/keygen"
	"riskprop/party/ledger"
	"riskprop/party/node"
	"riskprop/party/propagate"
	"riskprop/schema"
)

// ErrLate is wrapped when a party comes after the session's deadline.
var ErrLate = node.ErrLate

// The difference between a party's clock and the log's from which it is worth a warning, and from
// which deadlines cannot be relied on.
const (
	SkewWarning = 2 * time.Second
	SkewFailure = 30 * time.Second
)

// Paused is the error of a party that was stopped in the middle of its session.
type Paused struct {
	Name, Where string
	Cause       error
}

func (p *Paused) Error() string {
	return fmt.Sprintf("stopped in %s: %v (nothing is lost: started again, %s goes on)", p.Where, p.Cause, p.Name)
}

func (p *Paused) Unwrap() error { return p.Cause }

// Options are those of the command party.
type Options struct {
	Config  string `required:"" placeholder:"FILE" help:"Configuration of the member."`
	Session string `required:"" placeholder:"FILE" help:"File that describes the session: the same at all members. FILE@2026-11 and FILE@last name the month of one that is repeated."`
	DryRun  bool   `help:"Check everything that the session needs, and whether the other members have the same file, and do not begin it."`
	Metrics string `placeholder:"HOST:PORT" help:"Serve /metrics, /livez and /readyz there, in place of the address in the configuration."`
	JSON    bool   `name:"json" help:"Write one JSON object to standard output, and all text to standard error."`
	ui.LogOptions
}

// Run takes part in a session until it has ended. Started again after a crash, it goes on where it
// was.
func (c Options) Run(ctx context.Context, u *ui.UI, logger zerolog.Logger) error {
	if c.JSON {
		u.OnlyJSON()
	}
	logger = u.LogWith(logger, c.LogOptions)
	m, err := loadSession(u, logger, c.Config, c.Session)
	if err != nil {
		return err
	}
	u.LogWith(logger.With().Str("party", m.config.Name).Str("session", m.session.ID).Logger(), c.LogOptions) // a node adds them to its own lines
	if c.Metrics != "" {
		m.config.Metrics = c.Metrics
	}
	if c.DryRun {
		m.config.Metrics, m.config.MetricsFolder = "", ""
	}
	run := &run{Member: m, dry: c.DryRun, outcome: Outcome{Party: m.config.Name, Session: m.session.ID, Protocol: m.session.Kind}}
	warn := func(err error) { u.Warn("cannot write to the folder for metrics: %v", err) }
	stopHeartbeat := startHeartbeat(m.config.MetricsFolder, run.outcome, warn)
	err = m.loadIdentity(ctx)
	begun, loaded := time.Now(), err == nil
	if loaded {
		defer m.Wipe()
		err = run.connectAndRun(ctx)
	}
	run.conclude(begun, err)
	if err := writeEnd(m.config.MetricsFolder, run.outcome, time.Now()); err != nil {
		warn(err)
	}
	stopHeartbeat() // not deferred: a panic must leave the file behind
	if !c.JSON || !loaded {
		return err
	}
	return errors.Join(err, u.JSON(run.outcome))
}

// run is one run of a member's party.
type run struct {
	*Member
	dry     bool
	ledger  *ledger.Ledger // for a propagation
	output  files.Output   // for its scores
	start   time.Time
	ticks   <-chan time.Time
	metrics *metrics
	log     atomic.Pointer[jet.Log] // nil before there is a connection, and in tests without one
	outcome Outcome
}

// conclude completes the outcome.
func (r *run) conclude(begun time.Time, err error) {
	r.outcome.Seconds, r.outcome.Verdict, r.outcome.Culprit = time.Since(begun).Seconds(), party.VerdictOf(err), party.Culprit(err)
	r.outcome.CPU, r.outcome.Peak = usage.CPU(), usage.Peak()
	if err != nil {
		r.outcome.Reason = err.Error()
	}
	if errors.Is(err, schema.ErrDisagree) {
		r.ui.Say("This session has ended for all parties. Agree on what differs, and begin a session with another name.")
	}
}

// connectAndRun connects to the log and runs the session.
func (r *run) connectAndRun(ctx context.Context) error {
	stop, err := r.serveMetrics()
	if err != nil {
		return err
	}
	defer stop()
	if err := r.prepare(); err != nil {
		return err
	}
	r.metrics.preparing.Store(false)
	if notice := r.session.Notice(); notice != "" {
		r.ui.Say("%s", notice)
	}
	timeout := jet.Forever
	if r.dry {
		timeout = KeyTimeout
	}
	log, done, err := r.Connect(ctx, timeout)
	if err != nil {
		return err
	}
	defer done()
	for _, problem := range log.CheckServer(schema.MaxRecord) {
		r.ui.Warn("%v", problem)
	}
	r.metrics.addLog(log)
	r.log.Store(log)
	defer ReportOutages(ctx, r.ui, r.logger, log.Outage)()
	ticker := time.NewTicker(time.Second)
	defer ticker.Stop()
	r.start, r.ticks = time.Now(), ticker.C
	if r.dry {
		return r.rehearse(ctx, log)
	}
	return r.runSession(ctx, log)
}

// serveMetrics serves /metrics, /livez and /readyz if an address is configured, until stop is called.
func (r *run) serveMetrics() (stop func(), err error) {
	r.metrics = newMetrics(r.session.ID, r.session.Kind, r.config.Name)
	r.metrics.preparing.Store(true)
	r.metrics.deadline = r.session.Deadline
	r.metrics.connected = func() bool { return r.log.Load() != nil && r.connected() }
	if r.config.Metrics == "" {
		return func() {}, nil
	}
	return r.metrics.serve(r.config.Metrics)
}

// prepare checks everything that can be checked before anything is sent.
func (r *run) prepare() error {
	if err := prepareOutput(r.watermarkFile()); err != nil {
		return fmt.Errorf("%w: name a folder that this user can write to in the configuration, under state", err)
	}
	if r.session.Kind == schema.Keygen {
		_, err := r.session.KeygenManifest(r.consortium)
		return err
	}
	manifest, err := r.session.PropagateManifest(r.consortium, [32]byte{})
	if err != nil {
		return err
	}
	if r.ledger, err = r.readLedger(propagate.Rules(manifest)); err != nil {
		return err
	}
	if r.dry {
		matching.WarnIdle(r.ui, r.ledger, r.roster().Names())
	}
	if err := r.checkFresh(manifest.Covers); err != nil {
		return err
	}
	if err := os.MkdirAll(r.config.Scores, 0o700); err != nil { // stays, since other parties may write beside it
		return fmt.Errorf("cannot make the folder for the scores: %w", err)
	}
	r.output = files.Output{Dir: r.config.Scores, Private: true, Shared: true}
	return prepareOutput(r.output, answers.JointPaths(r.session.ID)...)
}

// prepareOutput removes what killed copies of the party have left behind, and checks that files can
// be written.
func prepareOutput(output files.Output, paths ...string) error {
	for _, path := range paths {
		if err := output.RemoveStale(path); err != nil {
			return err
		}
	}
	return output.Check(paths...)
}

// scoresPath returns the path of the results in the folder for scores.
func (r *run) scoresPath() string { return filepath.Join(r.session.ID, folders.ScoresFile) }

// runSession runs the session on a log.
func (r *run) runSession(ctx context.Context, log bus.Log) error {
	r.metrics.started()
	var err error
	if r.session.Kind == schema.Keygen {
		err = r.generateKey(ctx, log)
	} else {
		err = r.propagate(ctx, log)
	}
	r.metrics.ended(err)
	return err
}

// generateKey takes part in a key generation.
func (r *run) generateKey(ctx context.Context, log bus.Log) error {
	manifest, err := r.session.KeygenManifest(r.consortium)
	if err != nil {
		return err
	}
	if _, err := r.manifestOfKey(ctx, log, r.session.ID); errors.Is(err, errOtherRoster) {
		return err
	}
	var fresh [32]byte
	rand.Read(fresh[:]) // never fails
	machine, err := keygen.NewMachine(manifest, r.roster(), r.identity, fresh)
	if err != nil {
		return err
	}
	if manifest.KeyBits < config.SecureKeyBits {
		r.ui.Warn("a key of %d bits is not secure: use %d or more for anything but a test", manifest.KeyBits, config.SecureKeyBits)
	}
	if err := r.runNode(ctx, log, machine); err != nil {
		return err
	}
	done := machine.Round().(*keygen.Done) // the session has ended with a result
	r.outcome.Key, r.outcome.KeyBits = fmt.Sprintf("%x", done.ID), done.Key.N.BitLen()
	r.outcome.Keygen = &done.Stats
	r.ui.Say("Key generation %s is complete: %d bits, id %s. Any %d of the %d members can decrypt.",
		r.session.ID, r.outcome.KeyBits, r.outcome.Key, done.Key.Threshold+1, r.roster().Len())
	r.ui.Say("Export the share of %s now (riskprop key export), and keep the file with the backup of its identity: if the log is lost, the key is lost with it.", r.config.Name)
	return nil
}

// setup returns what this member brings to a propagation.
func (r *run) setup(ctx context.Context, log bus.Log) (propagate.Config, error) {
	key, err := r.KeyShare(ctx, log, r.session.KeySession())
	if err != nil {
		return propagate.Config{}, err
	}
	manifest, err := r.session.PropagateManifest(r.consortium, key.ID)
	if err != nil {
		return propagate.Config{}, err
	}
	setup := propagate.Config{Manifest: manifest, Roster: r.roster(), Key: key.Key, KeyID: key.ID, Share: key.Share, Ledger: r.ledger}
	return setup, r.checkRuns(ctx, log, manifest)
}

// propagate takes part in a propagation.
func (r *run) propagate(ctx context.Context, log bus.Log) error {
	setup, err := r.setup(ctx, log)
	if err != nil {
		return err
	}
	digest := r.ledger.Digest()
	r.ledger = nil // so that its memory is freed as soon as the rounds do not need it
	limitHeap(len(setup.Ledger.Accounts))
	machine, err := propagate.NewMachine(setup, r.identity)
	if err != nil {
		return err
	}
	r.outcome.Key = fmt.Sprintf("%x", setup.KeyID)
	if err := r.runNode(ctx, log, machine); err != nil {
		if m, ok := propagate.Unaccepted(machine); ok && party.VerdictOf(err).Ended() {
			r.reportMatching(setup.Manifest, m)
			r.writeUnmatched(setup.Manifest, digest, m)
		}
		return err
	}
	done := machine.Round().(*propagate.Done)
	r.reportMatching(setup.Manifest, done.Report.Matching)
	return r.finish(ctx, done, r.results(setup.Manifest, digest, done))
}

// From manyAccounts accounts on, most of a party's memory is ciphertexts that live for a whole
// round and hold no pointers. Collecting garbage more often then costs next to no time.
const (
	manyAccounts   = 10_000
	garbagePerCent = 20 // of the live heap, in place of Go's 100
)

// limitHeap makes the garbage collector run earlier for large banks.
func limitHeap(accounts int) {
	if accounts >= manyAccounts {
		debug.SetGCPercent(garbagePerCent)
	}
}

// connected reports whether the log answers.
func (r *run) connected() bool {
	log := r.log.Load()
	return log == nil || log.Connected()
}

// current reports whether the party has seen every head.
func (r *run) current() bool {
	log := r.log.Load()
	return log == nil || log.Current()
}

// logTime returns the time by the log's clock.
func (r *run) logTime(ctx context.Context) (time.Time, error) {
	log := r.log.Load()
	if log == nil {
		return time.Time{}, errors.New("there is no log yet")
	}
	return log.Now(ctx)
}

// runNode runs the session's machine to its end, and shows what happens.
func (r *run) runNode(ctx context.Context, log bus.Log, machine *party.Machine) error {
	guarded, err := r.newWatermark(log, machine)
	if err != nil {
		return err
	}
	machine.Software = ui.Build()
	r.logger.Info().Str("version", machine.Software).Str("consortium", r.consortium.Fingerprint()).Msg("start")
	r.ui.Say("%s takes part in %s %s with %s.", r.config.Name, r.session.Kind, r.session.ID, strings.Join(r.others(), ", "))
	stats, err := node.Run(ctx, node.Config{
		Log: guarded, Roster: r.roster(), Machine: machine, Logger: withCPU(r.logger),
		Ticks: r.ticks, Start: r.start, Deadline: r.session.Deadline, Grace: r.session.Grace,
		Connected: r.connected, Current: r.current, Now: r.logTime,
		Observe: func(e node.Event) {
			r.metrics.observe(e)
			r.show(e)
		},
	})
	r.outcome.Records, r.outcome.Bytes, r.outcome.Noise = stats.Records, stats.Bytes, stats.Noise
	if guarded.refused != nil {
		// The node wraps this error with "started again, the party goes on", which is wrong here.
		return guarded.refused
	}
	var aborted *party.Aborted
	if early := time.Until(r.session.Deadline); errors.As(err, &aborted) && !r.session.Deadline.IsZero() && early > SkewFailure &&
		strings.Contains(aborted.Reason, "deadline") {
		r.ui.Warn("by the clock of this machine the deadline is still %v away: if %s ended the session because of the deadline, one of the two clocks is wrong", early.Round(time.Second), aborted.By)
	}
	if err != nil && ctx.Err() != nil && !party.VerdictOf(err).Ended() {
		return &Paused{r.config.Name, fmt.Sprintf("round %d (%s) of %s", machine.Number(), machine.Name(), r.session.ID), context.Cause(ctx)}
	}
	return err
}

// others returns the names of the other members.
func (r *run) others() []string {
	var names []string
	for _, name := range r.roster().Names() {
		if name != r.config.Name {
			names = append(names, name)
		}
	}
	return names
}

// show shows an event: the current round in place, a line for every wait.
func (r *run) show(e node.Event) {
	switch e.Kind {
	case node.Began:
		if !e.Plan.Final {
			r.ui.Show("  round %d: %s  %s", e.Round, e.Name, ui.Bar(e.Round, e.Plan.Rounds(e.Round)))
		}
	case node.Voted:
		if len(e.Awaited) > 0 {
			r.ui.Say("  %s votes to go on without %s in round %d (%s)", e.Party, strings.Join(e.Awaited, ", "), e.Round, e.Name)
		}
	case node.Waiting:
		r.ui.Say("  waiting for %s in round %d (%s) for %v", strings.Join(e.Awaited, ", "), e.Round, e.Name, e.Duration.Round(time.Second))
	}
}

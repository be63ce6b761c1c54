// Package logadmin implements the commands that create, watch, check, back up, restore and delete
// logs.
package logadmin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/rs/zerolog"

	"riskprop/bus"
	"riskprop/bus/jet"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/human"
	"riskprop/party/logspec"
	"riskprop/schema"
)

// Operator holds the --config flag of the operator's commands.
type Operator struct {
	Config string `required:"" placeholder:"FILE" help:"Configuration of the operator."`
}

// Settings holds the flags shared by "log create" and "log watch".
type Settings struct {
	Operator
	Quota    gigabytes     `placeholder:"GB" help:"Storage per member on each open log, in GB, such as 10 or 0.25 (default: unchanged; a new log inherits the quota of the invitation's latest log, or gets 1 GB)."`
	Patience time.Duration `default:"30s" help:"How long to wait for servers that are starting."`
}

// gigabytes is a numeric flag whose parse error explains that it expects a plain number of GB.
type gigabytes float64

func (g *gigabytes) UnmarshalText(text []byte) error {
	n, err := strconv.ParseFloat(string(text), 64)
	if err != nil {
		return fmt.Errorf("%q is not a number of GB, such as 10 or 0.25", text)
	}
	*g = gigabytes(n)
	return nil
}

// Validate returns an error for a quota that is out of range.
func (c *Settings) Validate() error {
	const least, most = 0.01, 1_000_000
	if c.Quota != 0 && !(c.Quota >= least && c.Quota <= most) {
		return fmt.Errorf("--quota must be between %g and %d GB, got %g", least, most, c.Quota)
	}
	return nil
}

// CreateOptions holds the flags of the "log create" command.
type CreateOptions struct {
	Settings
	Earlier
	ui.Format
}

// WatchOptions holds the flags of the "log watch" command.
type WatchOptions struct {
	Settings
	ui.LogOptions
}

// Run creates missing logs and streams, and updates their settings to match the operator's
// configuration and the consortium.
func (c CreateOptions) Run(ctx context.Context, u *ui.UI, logger zerolog.Logger) error {
	return withState(u, logger, c.Config, func(s *commandState) error {
		if err := c.Earlier.load(s); err != nil {
			return err
		}
		if err := c.connect(ctx, s); err != nil {
			return err
		}
		plan, err := s.plan(ctx)
		if err != nil {
			return err
		}
		s.warnOfSkipped(slices.DeleteFunc(slices.Clone(plan), func(log logspec.Log) bool { return log.Open == nil }))
		logs, retired := s.live(plan)
		return errors.Join(retired, s.each(ctx, inApplyOrder(logs), func(s *commandState, log logspec.Log) error {
			return s.apply(ctx, log, true)
		}))
	})
}

// Run creates or updates the logs, then watches them until ctx is done.
func (c WatchOptions) Run(ctx context.Context, u *ui.UI, logger zerolog.Logger) error {
	return withState(u, u.LogWith(logger, c.LogOptions), c.Config, func(s *commandState) error {
		if err := c.connect(ctx, s); err != nil {
			return err
		}
		return s.watch(ctx)
	})
}

// connect connects to the servers with these settings.
func (c *Settings) connect(ctx context.Context, s *commandState) error {
	s.log.Quota, s.log.RetryFor = int64(math.Round(float64(c.Quota)*1e9)), c.Patience
	if err := s.dial(ctx, c.Patience); err != nil {
		return err
	}
	s.checkServer()
	return nil
}

func (s *commandState) checkServer() {
	for _, problem := range jet.CheckServer(s.connection, schema.MaxRecord) {
		s.Warn("%v", problem)
	}
}

// commandState holds the state of one invocation: the party's configuration, consortium and log,
// the server connection, and the output.
type commandState struct {
	*ui.UI
	logger zerolog.Logger

	file       string // configuration file path
	party      *config.Party
	consortium *config.Consortium
	earlier    []*config.Consortium // previous consortia, given with --earlier
	log        jet.LogConfig
	report     report

	connection  *jet.Conn // operator's connection, opened by dial and closed by done
	handle      *jet.Log  // log client that uses connection
	planner     *logspec.Planner
	credentials jet.Credentials
	done        func()
}

// report is the --json output.
type report struct {
	Log      string       `json:"log"`
	Result   string       `json:"result"` // action taken, such as "created"; on error, "damaged" or "failed"
	Error    string       `json:"error,omitempty"`
	Held     string       `json:"held,omitempty"`   // month whose hold prevented deleting the log or its backups
	Backup   string       `json:"backup,omitempty"` // the folder that was written or read
	Streams  []streamSize `json:"streams,omitempty"`
	Problems []string     `json:"problems,omitempty"` // at most maxProblems entries

	Finished bool `json:"finished,omitempty"`
	overall
}

// overall holds the report fields that span all logs.
type overall struct {
	// If several logs are configured, Logs has a report for each, and the enclosing report
	// describes the current log.
	Logs     []report `json:"logs,omitempty"`
	Missing  []string `json:"missing_logs,omitempty"`
	NoBackup []string `json:"logs_without_backup,omitempty"`
	Orphans  []string `json:"backups_without_log,omitempty"`
}

// fail records an error, unless it is nil.
func (r *report) fail(err error) {
	if errors.Is(err, ErrDamaged) {
		r.Result, r.Error = "damaged", err.Error()
	} else if err != nil {
		r.Result, r.Error = "failed", err.Error()
	}
}

// streamSize is a stream's message count and size.
type streamSize struct {
	Name     string `json:"name"`
	Messages uint64 `json:"messages"`
	Bytes    int64  `json:"bytes"`
}

// loadState reads a party's configuration and its consortium.
func loadState(u *ui.UI, logger zerolog.Logger, file string) (*commandState, error) {
	p, err := config.Load(file, config.ParseParty)
	if err != nil {
		return nil, err
	}
	consortium, err := config.Load(p.Consortium, config.ParseConsortium)
	if err != nil {
		return nil, err
	}
	return &commandState{UI: u, logger: logger, file: file, party: p, consortium: consortium,
		log: logspec.Describe(p, consortium), report: report{Log: p.Log}, done: func() {}}, nil
}

// withState loads the configuration in file, runs command and reports the result.
func withState(u *ui.UI, logger zerolog.Logger, file string, command func(*commandState) error) error {
	s, err := loadState(u, logger, file)
	if err != nil {
		return err
	}
	defer func() { s.done() }()
	err = command(s)
	s.report.fail(err)
	return cmp.Or(err, u.Report(s.report))
}

// dial connects as the operator, retrying unreachable servers for up to timeout. It rejects any
// other party's configuration. Call s.done to disconnect.
func (s *commandState) dial(ctx context.Context, timeout time.Duration) error {
	p := s.party
	if p.Name != s.consortium.Operator.Name {
		return fmt.Errorf("%s is the configuration of %s: only the operator can do this", s.file, p.Name)
	}
	id, err := s.Hooks(zerolog.Nop()).ReadIdentity(ctx, p)
	if err != nil {
		return err
	}
	s.credentials, err = client.Credentials(p, id)
	if err == nil {
		s.connection, err = logspec.Dial(ctx, p.Servers, s.credentials, timeout, s.logger)
	}
	if err != nil {
		id.Wipe()
		return err
	}
	s.done = func() {
		s.connection.Close()
		id.Wipe() // the identity was needed until now for reconnecting
	}
	return s.openHandle(ctx)
}

// openHandle creates s.handle and s.planner for the current consortium.
func (s *commandState) openHandle(ctx context.Context) error {
	handle, err := jet.New(ctx, s.connection, jet.Config{
		Stream: s.party.Log, Party: s.party.Name, Operator: true, Owner: s.owner(), RetryFor: s.log.RetryFor,
	})
	if err != nil {
		return err
	}
	s.handle, s.planner = handle, logspec.NewPlanner(handle)
	return nil
}

// prepare creates or updates the log and prints the outcome. If repair is false, a lost stream is
// an error. If it is true, prepare recreates the stream and checks the whole log, because the
// records may not have survived on disk. A repair also detects records that an earlier repair
// failed to recover.
func (s *commandState) prepare(ctx context.Context, repair bool) error {
	log := s.log
	states, err := jet.Check(ctx, s.connection, log)
	var differs *jet.ConfigError
	action := "Found"
	switch {
	case errors.Is(err, bus.ErrNone) && len(states) == 0:
		action = "Created"
	case errors.Is(err, bus.ErrNone):
		action = "Completed"
	case errors.As(err, &differs):
		action = "Corrected"
	case err != nil:
		return err
	}
	lost := false
	if errors.Is(err, bus.ErrNone) {
		_, err := jet.SavedStreams(ctx, s.connection, log)
		lost = errors.Is(err, jet.ErrIncomplete)
		if (lost && !repair) || (err != nil && !errors.Is(err, bus.ErrNone)) {
			return err
		}
	}
	for _, s := range states {
		if s.Name == jet.PartsStream(log.Name, s.Member) && log.Quota > 0 && int64(s.Bytes) > log.Quota {
			return fmt.Errorf("%s has already written %s: --quota must be larger", s.Member, human.Size(int64(s.Bytes)))
		}
	}
	// On a standalone server, even a working stream may have damaged metadata, which Prepare
	// rewrites.
	mayBeStandalone := !jet.InCluster(s.connection) || jet.MayForward(s.connection)
	if action != "Found" || (repair && mayBeStandalone) {
		log.NewQuota = quotaOf(log, states)
		if err := jet.Prepare(ctx, s.connection, log); err != nil {
			return s.addStorageLimits(ctx, err)
		}
	}
	states, err = jet.Check(ctx, s.connection, log)
	behind := func(state jet.StreamState) bool { return state.Behind > 0 }
	for try := 0; action != "Found" && err == nil && slices.ContainsFunc(states, behind) && try < 10; try++ {
		time.Sleep(200 * time.Millisecond) // let new replicas catch up, to avoid a spurious warning
		states, err = jet.Check(ctx, s.connection, log)
	}
	warnOfStreams(s.UI, states)
	if s.Verbose() {
		describe(s.UI, log, states)
	}
	if err != nil {
		return err
	}
	if lost || (repair && partsReplaced(log, states)) {
		refill, cancel := context.WithTimeout(ctx, serverTimeout)
		defer cancel()
		_ = jet.Settle(refill, s.connection, log) // s.check below reports heads that are still missing
		x := s.inspector()
		err := s.check(ctx, x)
		_, hasRemedy := errors.AsType[*jet.Problem](err)
		if errors.Is(err, ErrDamaged) && !hasRemedy && x.problems == 0 {
			err = fmt.Errorf("%w: %s", err, jet.RestoreAdvice())
		}
		if (lost && err != nil) || errors.Is(err, ErrDamaged) {
			return fmt.Errorf("lost streams were recreated, but their records could not be verified: %w", err)
		}
	}
	if repair && !lost { // an earlier invocation may have recreated a stream without its records
		if _, err := jet.Follow(ctx, s.connection, log); errors.Is(err, jet.ErrIncomplete) {
			return fmt.Errorf("%w: the settings are correct, but %w", ErrDamaged, err)
		}
	}
	s.claim(ctx)
	s.Say("%s the log %s; its settings are correct.", action, log.Name)
	if action != "Found" {
		sayCapacity(s.UI, log, states)
	}
	s.report.Result, s.report.Streams = cmp.Or(s.report.Result, strings.ToLower(action)), sizesOf(states)
	return nil
}

func sizesOf(states []jet.StreamState) (sizes []streamSize) {
	for _, state := range states {
		sizes = append(sizes, streamSize{state.Name, state.Messages, int64(state.Bytes)})
	}
	return sizes
}

// partsReplaced reports whether a member's parts stream is newer than the member's first head and
// has no records from before it was recreated.
func partsReplaced(log jet.LogConfig, states []jet.StreamState) bool {
	for i := 1; i < len(states); i++ {
		heads, parts := states[i-1], states[i]
		recreated := heads.Messages > 0 && heads.First.Before(parts.Created)
		recovered := parts.Messages > 0 && parts.First.Before(parts.Created)
		if parts.Name == jet.PartsStream(log.Name, heads.Member) && recreated && !recovered {
			return true
		}
	}
	return false
}

// quotaOf returns the largest member quota in states. A result of 0 means unlimited. If states has
// no parts stream, as for a new log, quotaOf returns log.NewQuota.
func quotaOf(log jet.LogConfig, states []jet.StreamState) int64 {
	if quota, known := logspec.Quota(log.Name, states); known {
		return quota
	}
	return log.NewQuota
}

// Package participate implements the monthly and party commands, which a bank uses to take part in
// sessions, and their metrics. It also implements the key command, which manages the bank's key
// share.
package participate

import (
	"context"
	"errors"

	"github.com/rs/zerolog"

	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/cmd/riskprop/internal/engine/usage"
	"riskprop/party/riskprop"
)

// Options holds the flags of the party command.
type Options struct {
	Config  string `required:"" placeholder:"FILE" help:"The bank's configuration file."`
	Session string `required:"" placeholder:"FILE" help:"Session file, identical at all banks (default: from --config). For a recurring session, select the month with FILE@2026-11 or FILE@last."`
	DryRun  bool   `help:"Check the setup and compare session files with the other banks, without starting the session."`
	Metrics string `placeholder:"HOST:PORT" help:"Serve /metrics, /livez and /readyz at this address (default: from --config)."`
	ui.Format
	ui.LogOptions
}

// report is the JSON output of the party command.
type report struct {
	*riskprop.Outcome
	CPU  float64 `json:"cpu_seconds"` // CPU time used by the process
	Peak int64   `json:"peak_bytes"`  // peak resident set size of the process
}

// Run takes part in a session until it ends, exporting metrics along the way.
func (o Options) Run(ctx context.Context, u *ui.UI, logger zerolog.Logger) error {
	logger = u.LogWith(logger, o.LogOptions)
	p, err := riskprop.LoadParty(o.Config, o.Session)
	if err != nil {
		return err
	}
	p.DryRun = o.DryRun
	// Add the party and session fields only to the UI's logger. Package node adds them to its own
	// log lines.
	u.LogWith(logger.With().Str("party", p.Config.Name).Str("session", p.Session.ID).Logger(), o.LogOptions)
	s := newSupervisor(p, u, logger, o.Metrics)
	s.startHeartbeat()
	var outcome *riskprop.Outcome
	err = s.monitor(func() (err error) {
		outcome, err = p.Run(ctx)
		return err
	})
	s.end(err)
	if outcome == nil {
		outcome = new(s.outcome(err))
		outcome.Reason = err.Error()
	}
	outcome.Reason = u.Complete(outcome.Reason)
	return errors.Join(err, u.Report(report{outcome, usage.CPU(), usage.Peak()}))
}

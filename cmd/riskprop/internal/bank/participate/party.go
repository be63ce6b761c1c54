// Package participate has the commands with which a bank takes part in sessions, monthly and party,
// and their metrics. It also has the command key, which manages the bank's key share.
package participate

import (
	"context"
	"errors"

	"github.com/rs/zerolog"

	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/cmd/riskprop/internal/engine/usage"
	"riskprop/party/riskprop"
)

// Options are those of the command party.
type Options struct {
	Config  string `required:"" placeholder:"FILE" help:"The bank's configuration file."`
	Session string `required:"" placeholder:"FILE" help:"Session file, identical at all banks (default: from --config). For a recurring session, select the month with FILE@2026-11 or FILE@last."`
	DryRun  bool   `help:"Check the setup and compare session files with the other banks, without starting the session."`
	Metrics string `placeholder:"HOST:PORT" help:"Serve /metrics, /livez and /readyz at this address (default: from --config)."`
	ui.Format
	ui.LogOptions
}

// report is the JSON object of party.
type report struct {
	*riskprop.Outcome
	CPU  float64 `json:"cpu_seconds"` // of the process
	Peak int64   `json:"peak_bytes"`  // largest resident set of the process
}

// Run takes part in a session until it has ended, with metrics for the operator.
func (o Options) Run(ctx context.Context, u *ui.UI, logger zerolog.Logger) error {
	logger = u.LogWith(logger, o.LogOptions)
	p, err := riskprop.LoadParty(o.Config, o.Session)
	if err != nil {
		return err
	}
	p.DryRun = o.DryRun
	// A node adds the party and the session to its own lines.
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
	return errors.Join(err, u.Report(report{outcome, usage.CPU(), usage.Peak()}))
}

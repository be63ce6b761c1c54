package member

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"

	"riskprop/cmd/riskprop/internal/ui"
	"riskprop/party/ledger"
	"riskprop/party/riskprop"
)

// MonthlyOptions are those of the command monthly.
type MonthlyOptions struct {
	Config  string `default:"config.yaml" placeholder:"FILE" help:"Configuration of the member (default: ${default})."`
	Month   string `default:"last" placeholder:"2026-11" help:"The month (default: the one before this, in UTC)."`
	DryRun  bool   `xor:"accept" help:"Try every step before the session on a temporary copy, and send no data."`
	Accept  bool   `xor:"accept" help:"Accept the alarms that the last call has shown, and do nothing else."`
	Metrics string `placeholder:"HOST:PORT" help:"Serve /metrics, /livez and /readyz there, as party does."`
	ui.Format
	ui.LogOptions
}

// Run does what is left of a month, with metrics for the operator.
func (o MonthlyOptions) Run(ctx context.Context, u *ui.UI, logger zerolog.Logger) error {
	logger = u.LogWith(logger, o.LogOptions)
	m, err := riskprop.LoadMonth(o.Config, o.Month)
	if err != nil {
		return err
	}
	if m.Program, err = os.Executable(); err != nil {
		return err
	}
	m.DryRun = o.DryRun
	m.Accept = o.Accept
	m.Detailed = !o.JSONLogs
	s := newSupervisor(&m.Party, u, logger, o.LogOptions, o.Metrics)
	s.sharesAddress = true
	m.Trace.Loaded = func(*ledger.Ledger) { s.startHeartbeat() } // a call that skips the session is no party
	var outcome *riskprop.MonthOutcome
	if !o.Accept {
		s.writeState(m.Name(), "running")
	}
	err = s.monitor(func() (err error) {
		outcome, err = m.Run(ctx)
		return err
	})
	if outcome.Run != nil {
		s.end(err)
	} else if outcome.State == "done" { // a call that was killed at its end has left a heartbeat
		s.startHeartbeat()
		s.stopHeartbeat()
	}
	if !o.Accept || err == nil {
		s.writeState(m.Name(), outcome.State)
	}
	return errors.Join(err, u.Report(outcome))
}

// writeState tells node_exporter where a month stands.
func (s *supervisor) writeState(month, state string) {
	if s.folder == "" {
		return
	}
	name, registry := s.party.Config.Name, prometheus.NewRegistry()
	register(registry, "riskprop_monthly_state_timestamp_seconds", "When monthly last started or ended.",
		prometheus.Labels{"party": name, "month": month, "state": state}, time.Now())
	register(registry, "riskprop_monthly_deadline_timestamp_seconds", "The deadline of the month's session; 0: none.",
		prometheus.Labels{"party": name, "month": month}, s.party.Session.Deadline)
	path := filepath.Join(s.folder, "riskprop-"+name+"-monthly.prom")
	if err := prometheus.WriteToTextfile(path, registry); err != nil {
		s.warn(err)
	}
}

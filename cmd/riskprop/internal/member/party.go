// Package member has the commands that a member runs with its identity: party and key.
package member

import (
	"cmp"
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"riskprop/bus/jet"
	"riskprop/cmd/riskprop/internal/ui"
	"riskprop/cmd/riskprop/internal/usage"
	"riskprop/party"
	"riskprop/party/ledger"
	"riskprop/party/node"
	"riskprop/party/riskprop"
)

// Options are those of the command party.
type Options struct {
	Config  string `required:"" placeholder:"FILE" help:"Configuration of the member."`
	Session string `required:"" placeholder:"FILE" help:"File that describes the session: the same at all members. FILE@2026-11 and FILE@last name the month of one that is repeated."`
	DryRun  bool   `help:"Check everything that the session needs, and whether the other members have the same file, and do not begin it."`
	Metrics string `placeholder:"HOST:PORT" help:"Serve /metrics, /livez and /readyz there, in place of the address in the configuration."`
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
	u.LogWith(logger.With().Str("party", p.Config.Name).Str("session", p.Session.ID).Logger(), o.LogOptions) // a node adds them to its own lines
	p.DryRun, p.Hooks = o.DryRun, u.Hooks(logger)
	address, folder := cmp.Or(o.Metrics, p.Config.Metrics), p.Config.MetricsFolder
	if o.DryRun {
		address, folder = "", ""
	}
	end := riskprop.Outcome{Party: p.Config.Name, Session: p.Session.ID, Protocol: p.Session.Kind}
	warn := func(err error) { u.Warn("cannot write to the folder for metrics: %v", err) }
	stopHeartbeat := startHeartbeat(folder, end, warn)
	outcome, err := runMonitored(ctx, p, address)
	end.Verdict = party.VerdictOf(err)
	if err := writeEnd(folder, end, time.Now()); err != nil {
		warn(err)
	}
	stopHeartbeat() // not deferred: a panic must leave the file behind
	if outcome == nil {
		end.Reason, outcome = err.Error(), &end
	}
	return errors.Join(err, u.Report(report{outcome, usage.CPU(), usage.Peak()}))
}

// runMonitored runs a party, and serves /metrics, /livez and /readyz unless address is empty.
func runMonitored(ctx context.Context, p *riskprop.Party, address string) (*riskprop.Outcome, error) {
	var log atomic.Pointer[jet.Log]
	m := newMetrics(p.Session.ID, p.Session.Kind, p.Config.Name)
	m.preparing.Store(true)
	m.deadline = p.Session.Deadline
	m.connected = func() bool { return log.Load() != nil && log.Load().Connected() }
	if address != "" {
		stop, err := m.serve(address)
		if err != nil {
			return nil, err
		}
		defer stop()
	}
	defer limitGarbage()()
	var cpu cpuHook
	p.Hooks.Logger = p.Hooks.Logger.Hook(&cpu)
	p.Trace = riskprop.Trace{
		Loaded: func(*ledger.Ledger) { m.preparing.Store(false) },
		Connected: func(connected *jet.Log) {
			m.addLog(connected)
			log.Store(connected)
			m.started()
		},
		Jobs: m.addJobs,
		Observe: func(e node.Event) {
			cpu.start()
			m.observe(e)
		},
	}
	outcome, err := p.Run(ctx)
	m.ended(err)
	return outcome, err
}

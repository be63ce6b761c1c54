package participate

import (
	"cmp"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"riskprop/bus/jet"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party"
	"riskprop/party/ledger"
	"riskprop/party/node"
	"riskprop/party/riskprop"
)

// supervisor sets up logging and metrics for a party.
type supervisor struct {
	party         *riskprop.Party
	ui            *ui.UI
	address       string // listen address for /metrics, /livez and /readyz, or empty if disabled
	folder        string // node_exporter textfile directory, or empty if disabled
	stopHeartbeat func()
}

// newSupervisor installs p's hooks and returns its supervisor. A dry run exports no metrics.
func newSupervisor(p *riskprop.Party, u *ui.UI, logger zerolog.Logger, address string) *supervisor {
	p.Hooks = u.Hooks(logger)
	s := &supervisor{party: p, ui: u, stopHeartbeat: func() {}}
	if !p.DryRun {
		s.address, s.folder = cmp.Or(address, p.Config.Metrics), p.Config.MetricsFolder
	}
	return s
}

func (s *supervisor) warn(err error) { s.ui.Warn("cannot write to the metrics folder: %v", err) }

// outcome returns a minimal Outcome that identifies the session and gives the verdict for err.
func (s *supervisor) outcome(err error) riskprop.Outcome {
	p := s.party
	return riskprop.Outcome{
		Party: p.Config.Name, Session: p.Session.ID, Attempt: p.Session.ID, Protocol: p.Session.Kind,
		Verdict: party.VerdictOf(err),
	}
}

func (s *supervisor) startHeartbeat() {
	s.stopHeartbeat = startHeartbeat(s.folder, s.outcome(nil), s.warn)
}

// end records how the session ended, and removes the heartbeat file. Do not defer the call: after a
// panic, the file must remain to indicate the crash.
func (s *supervisor) end(result error) {
	if err := writeEnd(s.folder, s.outcome(result), time.Now()); err != nil {
		s.warn(err)
	}
	s.stopHeartbeat()
}

// monitor calls run, and serves the party's metrics until it returns.
func (s *supervisor) monitor(run func() error) error {
	m := s.instrument()
	if s.address != "" {
		stop, err := m.serve(s.address)
		if err != nil {
			return err
		}
		defer stop()
	}
	defer limitGarbage()()
	err := run()
	m.ended(err)
	return err
}

// instrument installs trace hooks on the party and returns the metrics that its next run will
// update.
func (s *supervisor) instrument() *metrics {
	p := s.party
	var log atomic.Pointer[jet.Log]
	m := newMetrics(p.Session.ID, p.Session.Kind, p.Config.Name)
	m.preparing.Store(true)
	m.deadline = p.Session.Deadline
	m.connected = func() bool { return log.Load() != nil && log.Load().Connected() }
	var cpu cpuHook
	p.Hooks.Logger = p.Hooks.Logger.Hook(&cpu)
	loaded := p.Trace.Loaded
	p.Trace = riskprop.Trace{
		Loaded: func(l *ledger.Ledger) {
			m.preparing.Store(false)
			if loaded != nil {
				loaded(l)
			}
		},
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
	return m
}

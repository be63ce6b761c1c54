package logadmin

import (
	"context"
	"errors"
	"net/http"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"riskprop/bus/jet"
	"riskprop/cmd/riskprop/internal/cli/service"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/cmd/riskprop/internal/engine/monitor"
	"riskprop/party/human"
	"riskprop/party/logspec"
)

// lagThreshold is how long heads may be missing from the common stream before the watcher warns.
const lagThreshold = 3 * time.Second

// watcher turns jet.Watch results into messages and metrics.
type watcher struct {
	ui      *ui.UI
	missing *prometheus.GaugeVec
	mended  prometheus.Counter
	answers prometheus.Gauge
	refuses *prometheus.GaugeVec

	mu   sync.Mutex
	logs map[string]*watched
}

// watched is a watcher's per-log state, used to avoid repeating messages.
type watched struct {
	prefix   string               // prepended to messages about this log
	since    map[string]time.Time // when each member's heads were first found missing
	reported map[string]bool
	failed   bool
	lost     bool // data loss was reported since the last successful check
}

func newWatcher(u *ui.UI) *watcher {
	return &watcher{ui: u, logs: make(map[string]*watched),
		missing: gauges("riskprop_missing_heads",
			"Heads that a member has written and that the common stream does not have.", "log", "member"),
		mended: prometheus.NewCounter(prometheus.CounterOpts{Name: "riskprop_log_mended_total",
			Help: "Times that the common stream had to be made to take heads."}),
		answers: prometheus.NewGauge(prometheus.GaugeOpts{Name: "riskprop_log_answers",
			Help: "1 if the streams of all members answer, otherwise 0."}),
		refuses: gauges("riskprop_server_refuses_writes",
			"1 if a server's monitoring shows that it cannot store records, otherwise 0.", "monitor"),
	}
}

// watch prepares and watches the logs until ctx is done, then returns nil. It serves metrics if an
// address is configured.
func (s *commandState) watch(ctx context.Context) error {
	r := newReconciler(s)
	failed := r.pass(ctx)
	ownsNone := errors.Is(failed, jet.ErrOtherOwner) && len(r.applied) == 0
	if failed != nil && (!s.several() || r.latest.Load() == nil || ownsNone) {
		return failed
	}
	s.report = r.report
	w := r.watcher
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()
	if s.party.Metrics != "" {
		scan, months := newHealthScan(), new(openMonths)
		scan.refresh(ctx, s, r.logs())
		registry := registryOf(w, scan)
		registry.MustRegister(monitor.Months(s.party.Name, months.views))
		mux := http.NewServeMux()
		mux.Handle("/metrics", promhttp.HandlerFor(registry, promhttp.HandlerOpts{}))
		stop, err := service.Serve(s.party.Metrics, mux)
		if err != nil {
			return err
		}
		defer stop()
		running.Go(func() { scan.repeat(ctx, s, r.logs) })
		running.Go(func() { months.follow(ctx, s, time.Tick(monthsInterval)) })
	}
	if len(s.party.Monitor) == 0 {
		s.Warn("%s does not set monitor, so a server that refuses writes will go unnoticed", s.file)
	}
	s.Say("Watching the log. Press Ctrl-C to stop.")
	for _, address := range s.party.Monitor {
		running.Go(func() { w.watchWrites(ctx, address) })
	}
	running.Go(func() { s.patrol(ctx, r.logs) })
	r.run(ctx, failed)
	return nil
}

const patrolInterval = 5 * time.Minute

// patrol periodically warns about two conditions that block all members: a full NATS account and a
// damaged replica of the common stream. It ignores outages, which the watcher already reports.
func (s *commandState) patrol(ctx context.Context, plan func() []logspec.Log) {
	for {
		var full error
		for _, log := range plan() {
			if log.State != logspec.Due {
				continue
			}
			if err := jet.CheckAccount(ctx, s.connection, log.LogConfig); errors.Is(err, jet.ErrLimit) {
				full = err
			}
			if err := jet.Verify(ctx, s.connection, log.LogConfig, log.Name); errors.Is(err, jet.ErrDamaged) {
				s.Warn("%v (first run riskprop log check, which covers all streams)", err)
			}
		}
		if full != nil {
			s.Warn("%s", human.OneLine(full))
		}
		select {
		case <-time.After(patrolInterval):
		case <-ctx.Done():
			return
		}
	}
}

// registryOf returns a registry containing the metrics of w and s.
func registryOf(w *watcher, s *healthScan) *prometheus.Registry {
	registry := service.NewRegistry()
	registry.MustRegister(w.missing, w.mended, w.answers, w.refuses, s.stored, s.quota, s.behind, s.certExpiry)
	return registry
}

// add starts tracking log. If several is set, messages are prefixed with the log's name.
func (w *watcher) add(log string, several bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.logs[log] = &watched{since: make(map[string]time.Time), reported: make(map[string]bool)}
	if several {
		w.logs[log].prefix = log + ": "
	}
}

// forget removes the watcher's state and metrics for log.
func (w *watcher) forget(log string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.logs, log)
	w.missing.DeletePartialMatch(prometheus.Labels{"log": log})
}

// report updates the metrics and prints changes since the previous call. If err is non-nil,
// progress may be incomplete.
func (w *watcher) report(now time.Time, log string, progress map[string]jet.Progress, mended bool, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	l := w.logs[log]
	lost := errors.Is(err, jet.ErrIncomplete)
	switch {
	case err != nil && !l.failed, lost && !l.lost:
		w.ui.Warn("%scannot check the whole log: %s", l.prefix, human.OneLine(err))
	case err == nil && l.failed:
		w.ui.Say("%sThe log answers again.", l.prefix)
	}
	l.failed, l.lost = err != nil, err != nil && (lost || l.lost)
	answers := 1.0
	for _, other := range w.logs {
		if other.failed {
			answers = 0
		}
	}
	w.answers.Set(answers)
	for name, p := range progress {
		w.missing.WithLabelValues(log, name).Set(float64(p.Missing()))
		w.reportLag(l, now, name, p.Missing())
	}
	if mended {
		w.mended.Inc()
		w.ui.Say("%sRepaired the common stream: the missing heads should arrive in a few seconds.", l.prefix)
	}
}

// reportLag warns once a member's heads have been missing for lagThreshold, and reports when they
// arrive.
func (w *watcher) reportLag(l *watched, now time.Time, name string, missing uint64) {
	since, known := l.since[name]
	switch {
	case missing == 0:
		if l.reported[name] {
			w.ui.Say("%sHeads from %s are reaching the common stream again, after %s.",
				l.prefix, name, human.Duration(now.Sub(since).Seconds()))
		}
		delete(l.since, name)
		delete(l.reported, name)
	case !known:
		l.since[name] = now
	case !l.reported[name] && now.Sub(since) >= lagThreshold:
		l.reported[name] = true
		w.ui.Warn("%sheads from %s are not reaching the common stream (%d missing)", l.prefix, name, missing)
	}
}

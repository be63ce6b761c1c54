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
	"riskprop/cmd/riskprop/internal/monitor"
	"riskprop/cmd/riskprop/internal/service"
	"riskprop/cmd/riskprop/internal/ui"
	"riskprop/party/human"
)

// late is how long heads may be missing before that is reported.
const late = 3 * time.Second

// watcher reports what jet.Watch finds.
type watcher struct {
	ui      *ui.UI
	missing *prometheus.GaugeVec
	mended  prometheus.Counter
	answers prometheus.Gauge
	refuses *prometheus.GaugeVec

	since    map[string]time.Time // by member: when heads were first found missing
	reported map[string]bool
	failed   bool
	lost     bool // a loss was reported since the log last answered
}

func newWatcher(u *ui.UI) *watcher {
	return &watcher{ui: u, since: make(map[string]time.Time), reported: make(map[string]bool),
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

// watch watches a log until ctx ends, which is not an error. If the configuration has an address for
// metrics, it serves them.
func (s *site) watch(ctx context.Context) error {
	w := newWatcher(s.UI)
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()
	if s.party.Metrics != "" {
		log, err := jet.New(ctx, s.connection, jet.Config{Stream: s.log.Name, Party: s.party.Name, Operator: true})
		if err != nil {
			return err
		}
		surveys, months := newSurvey(), new(openMonths)
		surveys.take(ctx, s)
		registry := registryOf(w, surveys)
		registry.MustRegister(monitor.Months(s.party.Name, months.views))
		mux := http.NewServeMux()
		mux.Handle("/metrics", promhttp.HandlerFor(registry, promhttp.HandlerOpts{}))
		stop, err := service.Serve(s.party.Metrics, mux)
		if err != nil {
			return err
		}
		defer stop()
		running.Go(func() { surveys.repeat(ctx, s) })
		running.Go(func() { months.follow(ctx, s, log, time.Tick(monthsEvery)) })
	}
	if len(s.party.Monitor) == 0 {
		s.Warn("%s has no monitor, so a server that refuses writes goes unnoticed", s.file)
	}
	s.Say("Watching the log. Interrupt this to stop.")
	for _, address := range s.party.Monitor {
		running.Go(func() { w.watchWrites(ctx, address) })
	}
	running.Go(func() { s.patrol(ctx) })
	err := jet.Watch(ctx, s.connection, s.log, func(all map[string]jet.Progress, mended bool, err error) {
		w.report(time.Now(), s.log.Name, all, mended, err)
	})
	if errors.Is(err, context.Canceled) {
		return nil
	}
	return err
}

// patrolEvery is the time between two rounds of patrol.
const patrolEvery = 5 * time.Minute

// patrol warns of what stops all members: a full account, or a damaged replica of the common
// stream. Outages are left to the watcher.
func (s *site) patrol(ctx context.Context) {
	for {
		if err := jet.CheckAccount(ctx, s.connection, s.log); errors.Is(err, jet.ErrLimit) {
			s.Warn("%s", human.OneLine(err))
		}
		if err := jet.Verify(ctx, s.connection, s.log, s.log.Name); errors.Is(err, jet.ErrDamaged) {
			s.Warn("%v (first run riskprop log check, which covers all streams)", err)
		}
		select {
		case <-time.After(patrolEvery):
		case <-ctx.Done():
			return
		}
	}
}

// registryOf returns the series of a watch and its surveys.
func registryOf(w *watcher, s *survey) *prometheus.Registry {
	registry := service.NewRegistry()
	registry.MustRegister(w.missing, w.mended, w.answers, w.refuses, s.stored, s.quota, s.behind, s.ends)
	return registry
}

// report says what has changed since the last report. With an error, it has what could be seen.
func (w *watcher) report(now time.Time, log string, all map[string]jet.Progress, mended bool, err error) {
	lost := errors.Is(err, jet.ErrIncomplete)
	switch {
	case err != nil && !w.failed, lost && !w.lost:
		w.ui.Warn("cannot look at the whole log: %s", human.OneLine(err))
	case err == nil && w.failed:
		w.ui.Say("The log answers again.")
	}
	w.failed, w.lost = err != nil, err != nil && (lost || w.lost)
	w.answers.Set(0)
	if err == nil {
		w.answers.Set(1)
	}
	for name, p := range all {
		w.missing.WithLabelValues(log, name).Set(float64(p.Missing()))
		w.compare(now, name, p.Missing())
	}
	if mended {
		w.mended.Inc()
		w.ui.Say("The common stream was made to take the missing heads: they are there in a few seconds.")
	}
}

// compare reports that heads of a member are missing for some time, or that they are there.
func (w *watcher) compare(now time.Time, name string, missing uint64) {
	since, known := w.since[name]
	switch {
	case missing == 0:
		if w.reported[name] {
			w.ui.Say("Everybody gets what %s writes again, after %s.", name, human.Duration(now.Sub(since).Seconds()))
		}
		delete(w.since, name)
		delete(w.reported, name)
	case !known:
		w.since[name] = now
	case !w.reported[name] && now.Sub(since) >= late:
		w.reported[name] = true
		w.ui.Warn("the log does not pass on what %s writes (heads that are missing: %d)", name, missing)
	}
}

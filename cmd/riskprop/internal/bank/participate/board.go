package participate

import (
	"maps"
	"net/http"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"riskprop/cmd/riskprop/internal/engine/monitor"
	"riskprop/party/month"
	"riskprop/party/riskprop"
)

// board holds the metrics of all months processed by one invocation of the monthly command.
type board struct {
	party  string
	folder string // node_exporter textfile directory, or empty if disabled
	warn   func(error)

	mu     sync.Mutex
	months map[string]monthMetrics
	labels *riskprop.LabelState // problems in the bank's labels; nil until the labels have been read
	warned bool
}

type monthMetrics struct {
	state           string
	since, deadline time.Time
	startBy         time.Time // when the month may proceed without absent banks; zero if never
	// view is the month's status as last read from the log, or nil. It is cleared when a run ends,
	// unless the status shows that the bank gets no result.
	view    *month.View
	session *metrics // metrics of the running session, or nil
}

func newBoard(party, folder string, warn func(error)) *board {
	return &board{party: party, folder: folder, warn: warn, months: make(map[string]monthMetrics)}
}

// setState records that m's run has started or ended. The session argument holds the run's metrics,
// and is nil once the run has ended.
func (b *board) setState(m *riskprop.Month, state string, session *metrics) {
	b.mu.Lock()
	defer b.mu.Unlock()
	next := monthMetrics{state: state, since: time.Now(), deadline: m.Session.Deadline, session: session}
	if terms, err := m.Config.Invitation.Terms(m.Name()); err == nil && terms.Spare() > 0 {
		next.startBy = m.Session.StartBy
	}
	view := b.months[m.Name()].view
	if state == "failed" && view != nil && (view.Phase.NeedsRepeat() || view.StandingOf(b.party) == month.Absent) {
		next.view = view
	}
	b.months[m.Name()] = next
	b.write()
}

func (b *board) setView(view month.View) {
	b.mu.Lock()
	defer b.mu.Unlock()
	m := b.months[view.Month]
	m.view = &view
	m.deadline = time.Unix(view.Deadline, 0)
	m.startBy = time.Unix(view.StartBy, 0)
	b.months[view.Month] = m
	b.write()
}

func (b *board) setLabels(state riskprop.LabelState) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.labels = &state
	// A failed --accept records no month, and must leave the existing metrics file unchanged.
	if len(b.months) > 0 {
		b.write()
	}
}

// registry returns a snapshot of the per-month and label metrics. b.mu must be held.
func (b *board) registry() *prometheus.Registry {
	registry := prometheus.NewRegistry()
	var views []month.View
	for name, m := range b.months {
		registerTimestamp(registry, "riskprop_monthly_state_timestamp_seconds", "When monthly last started or ended.",
			prometheus.Labels{"party": b.party, "month": name, "state": m.state}, m.since)
		registerTimestamp(registry, "riskprop_monthly_deadline_timestamp_seconds",
			"The deadline of the month's session; 0: none.",
			prometheus.Labels{"party": b.party, "month": name}, m.deadline)
		registerTimestamp(registry, "riskprop_monthly_start_by_timestamp_seconds",
			"From when the month can go on without a bank; 0: never.",
			prometheus.Labels{"party": b.party, "month": name}, m.startBy)
		if m.view != nil {
			views = append(views, *m.view)
		}
	}
	if state := b.labels; state != nil {
		counts := prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "riskprop_monthly_label_problems", Help: "Unreadable lines, unknown words and lost reports.",
			ConstLabels: prometheus.Labels{"party": b.party},
		}, []string{"kind"})
		counts.WithLabelValues("unreadable").Set(float64(state.Unreadable))
		counts.WithLabelValues("unknown").Set(float64(state.Unknown))
		counts.WithLabelValues("lost").Set(float64(state.Lost))
		registry.MustRegister(counts)
	}
	registry.MustRegister(monitor.Months(b.party, func() []month.View { return views }))
	return registry
}

// write updates the metrics file for node_exporter, if enabled. b.mu must be held.
func (b *board) write() {
	if b.folder == "" {
		return
	}
	err := prometheus.WriteToTextfile(filepath.Join(b.folder, "riskprop-"+b.party+"-monthly.prom"), b.registry())
	if err != nil && !b.warned {
		b.warned = true
		b.warn(err)
	}
}

// current returns the per-month metrics and the metrics of each running session, newest first.
func (b *board) current() (months *prometheus.Registry, sessions []*metrics) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, name := range slices.Backward(slices.Sorted(maps.Keys(b.months))) {
		if session := b.months[name].session; session != nil {
			sessions = append(sessions, session)
		}
	}
	return b.registry(), sessions
}

// serve serves /metrics for all months, and /readyz for the newest running month. If no month is
// running, /readyz reports that the party is neither running nor connected.
func (b *board) serve(address string) (stop func(), err error) {
	return serve(address, func(w http.ResponseWriter, r *http.Request) {
		months, sessions := b.current()
		all := prometheus.Gatherers{months}
		for _, session := range sessions {
			all = append(all, session.registry)
		}
		// Each session's registry duplicates the process metrics. ContinueOnError serves the first
		// copy.
		promhttp.HandlerFor(all, promhttp.HandlerOpts{ErrorHandling: promhttp.ContinueOnError}).ServeHTTP(w, r)
	}, func(w http.ResponseWriter, r *http.Request) {
		_, sessions := b.current()
		idle := &metrics{connected: func() bool { return false }}
		append(sessions, idle)[0].readyz(w, r)
	})
}
